#include "core/chain/key_history.h"

#include <algorithm>
#include <iterator>

#include "base/common/return_if_error.h"

namespace cairn::chain {

bool CheckedHead::IsSignedByMajority(const SignerList& list) const {
  const auto count = std::ranges::count_if(list.signers, [this](const auto& signer) {
    return cosigners.contains({signer.first, signer.second.key});
  });
  return static_cast<std::size_t>(count) >= QuorumOf(list.signers.size());
}

bool CheckedHead::IsSignedByAnyOf(std::span<const SignerList> lists) const {
  const auto has_signed = [this](const SignerList& list) { return IsSignedByMajority(list); };
  // The search starts at the list that was current at the head, which nearly always matches.
  const auto later = std::ranges::lower_bound(lists, head.size, {}, &SignerList::last_slot);
  return std::any_of(std::make_reverse_iterator(later), lists.rend(), has_signed) ||
         std::any_of(later, lists.end(), has_signed);
}

void KeyHistory::Add(const std::string& origin, const SignerList& list) {
  for (const auto& [node, signer] : list.signers) {
    if (!known_keys_.emplace(node, signer.key).second) {
      continue;
    }
    for (const Verifier& verifier : {MakeVerifier(origin, node, signer.key),
                                     Verifier{origin, SignatureType::kPlain, signer.key}}) {
      by_key_id_.emplace(verifier.KeyId(), std::pair(node, verifier));
    }
  }
}

Result<CheckedHead> KeyHistory::Check(std::string_view bytes) const {
  const Result<Note> note = ParseNote(bytes);
  const Result<Head> head = note.ok() ? ParseHead(note->text) : note.status();
  CAIRN_RETURN_IF_ERROR(head.status());
  CheckedHead checked{head.value(), {}, {}};
  Note valid{note->text, {}};
  for (const NoteSignature& line : note->signatures) {
    const std::string single_line_note = FormatNote({note->text, {line}});
    const auto [first, end] = by_key_id_.equal_range(line.payload.substr(0, kKeyIdBytes));
    const auto match = std::find_if(first, end, [&single_line_note](const auto& each) {
      return HasSignature(single_line_note, each.second.second);
    });
    if (match == end) {
      continue;
    }
    valid.signatures.push_back(line);
    if (const auto& [node, verifier] = match->second; verifier.type != SignatureType::kPlain) {
      checked.cosigners.emplace(node, verifier.key);
    }
  }
  checked.note = FormatNote(valid);
  return checked;
}

}  // namespace cairn::chain
