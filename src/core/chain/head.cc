#include "core/chain/head.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <vector>

#include "base/common/check.h"
#include "base/common/coding.h"
#include "base/common/return_if_error.h"
#include "base/text/text.h"

namespace cairn::chain {
namespace {

constexpr std::string_view kOriginPrefix = "cairn/";
constexpr std::size_t kTimeBytes = 8;

std::string CosignedText(const Head& head, std::uint64_t seconds) {
  return "cosignature/v1\ntime " + std::to_string(seconds) + "\n" + FormatHead(head);
}

std::optional<Cosignature> ReadCosignature(std::string_view payload) {
  Cosignature cosignature;
  if (payload.size() != kKeyIdBytes + kTimeBytes + cosignature.signature.size()) {
    return std::nullopt;
  }
  payload.remove_prefix(kKeyIdBytes);
  cosignature.seconds = ParseOrderedU64(payload.substr(0, kTimeBytes));
  std::ranges::copy(payload.substr(kTimeBytes), cosignature.signature.begin());
  return cosignature;
}

}  // namespace

std::string FormatHead(const Head& head) {
  return head.origin + "\n" + std::to_string(head.size) + "\n" +
         text::Base64(ViewOf(head.root.bytes)) + "\n";
}

Result<Head> ParseHead(std::string_view text) {
  Head head;
  const std::size_t first = text.find('\n');
  const std::size_t second = first == std::string_view::npos ? first : text.find('\n', first + 1);
  if (second == std::string_view::npos || !text.ends_with('\n')) {
    return Status::Integrity("a head has three lines: cluster key, size and root");
  }
  head.origin = text.substr(0, first);
  std::from_chars(text.data() + first + 1, text.data() + second, head.size);
  const std::optional<std::string> root =
      text::FromBase64(text.substr(second + 1, text.size() - second - 2));
  if (root && root->size() == head.root.bytes.size()) {
    std::ranges::copy(*root, head.root.bytes.begin());
  }
  // Signatures cover the exact bytes, so only the canonical form is valid.
  return FormatHead(head) == text ? Result<Head>(std::move(head))
                                  : Status::Integrity("a line of the head is malformed");
}

std::string MakeOrigin(const Hash& block) { return std::string(kOriginPrefix) + block.Hex(); }

bool IsOrigin(std::string_view text) {
  return text.starts_with(kOriginPrefix) && text.size() == MakeOrigin({}).size() &&
         text.find_first_not_of("0123456789abcdef", kOriginPrefix.size()) == std::string_view::npos;
}

Cosignature Cosign(const Head& head, const SignerSeed& seed, std::uint64_t seconds) {
  return {seconds, Sign(seed, CosignedText(head, seconds))};
}

bool IsCosignedBy(const SignerKey& key, const Head& head, const Cosignature& cosignature) {
  return IsSignedBy(key, CosignedText(head, cosignature.seconds), ViewOf(cosignature.signature));
}

Verifier MakeVerifier(std::string_view origin, NodeId node, const SignerKey& key) {
  return {std::string(origin) + "/" + std::to_string(node), SignatureType::kCosignature, key};
}

NoteSignature MakeCosignatureLine(const Verifier& signer, const Cosignature& cosignature) {
  return {signer.name, signer.KeyId() + OrderedU64(cosignature.seconds) +
                           std::string(ViewOf(cosignature.signature))};
}

NoteSignature MakeLogSignatureLine(const Head& head, const SignerSeed& seed) {
  const Verifier log{head.origin, SignatureType::kPlain, DerivePublicKey(seed)};
  return {log.name, log.KeyId() + std::string(ViewOf(Sign(seed, FormatHead(head))))};
}

std::uint64_t SignedHead::MedianTime() const {
  CAIRN_CHECK(!signed_at.empty(), "a head without signatures has no time");
  std::vector<std::uint64_t> times;
  times.reserve(signed_at.size());
  for (const auto& [node, seconds] : signed_at) {
    times.push_back(seconds);
  }
  std::ranges::sort(times);
  return times[(times.size() - 1) / 2];
}

Result<SignedHead> VerifyHeadSignatures(std::string_view note, std::string_view origin,
                                        const Signers& signers) {
  const Result<Note> parsed = ParseNote(note);
  CAIRN_RETURN_IF_ERROR(parsed.status());
  Result<Head> head = ParseHead(parsed->text);
  CAIRN_RETURN_IF_ERROR(head.status());
  if (head->origin != origin) {
    return Status::Integrity("the head belongs to another cluster: " +
                             text::Quote(head->origin, 80));
  }
  SignedHead signed_head{std::move(head).value(), {}};
  for (const auto& [node, signer] : signers) {
    const Verifier verifier = MakeVerifier(origin, node, signer.key);
    const std::string id = verifier.KeyId();
    for (const NoteSignature& line : parsed->signatures) {
      if (line.name != verifier.name || !line.payload.starts_with(id)) {
        continue;
      }
      const std::optional<Cosignature> cosignature = ReadCosignature(line.payload);
      if (!cosignature || !IsCosignedBy(signer.key, signed_head.head, *cosignature)) {
        return Status::Integrity("the signature of node " + std::to_string(node) +
                                 " under the head of " + std::to_string(signed_head.head.size) +
                                 " blocks is wrong");
      }
      signed_head.signed_at[node] = cosignature->seconds;
    }
  }
  return signed_head;
}

Status CheckQuorum(const SignedHead& head, const Signers& signers) {
  if (head.signed_at.size() >= QuorumOf(signers.size())) {
    return Status::Ok();
  }
  return Status::Integrity(std::to_string(head.signed_at.size()) + " of " +
                           std::to_string(signers.size()) + " members signed the head of " +
                           std::to_string(head.head.size) + " blocks, and " +
                           std::to_string(QuorumOf(signers.size())) + " must");
}

bool HasSignature(std::string_view note, const Verifier& signer) {
  const Result<Note> parsed = ParseNote(note);
  const Result<Head> head = parsed.ok() ? ParseHead(parsed->text) : Result<Head>(parsed.status());
  return head.ok() && std::ranges::any_of(parsed->signatures, [&](const NoteSignature& line) {
           if (line.name != signer.name || !line.payload.starts_with(signer.KeyId())) {
             return false;
           }
           const std::optional<Cosignature> timed = ReadCosignature(line.payload);
           return signer.type == SignatureType::kPlain
                      ? IsSignedBy(signer.key, parsed->text, line.payload.substr(kKeyIdBytes))
                      : timed && IsCosignedBy(signer.key, head.value(), *timed);
         });
}

}  // namespace cairn::chain
