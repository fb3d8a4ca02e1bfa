#include "core/chain/note.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/common/coding.h"
#include "base/common/printable.h"
#include "base/common/return_if_error.h"
#include "base/text/input_error.h"
#include "base/text/text.h"
#include "core/chain/sha256.h"

namespace cairn::chain {
namespace {

constexpr std::string_view kDash = "\xe2\x80\x94 ";

Status MalformedNoteError(const std::string& why) {
  return Status::Integrity("this is not a signed note: " + why);
}

std::optional<NoteSignature> ParseSignature(std::string_view line) {
  if (!line.starts_with(kDash) || !text::IsUtf8(line)) {
    return std::nullopt;
  }
  line.remove_prefix(kDash.size());
  const std::size_t space = line.find(' ');
  if (space == std::string_view::npos) {
    return std::nullopt;
  }
  std::optional<std::string> payload = text::FromBase64(line.substr(space + 1));
  return payload
             ? std::optional(NoteSignature{std::string(line.substr(0, space)), std::move(*payload)})
             : std::nullopt;
}

}  // namespace

std::string FormatNote(const Note& note) {
  std::string bytes = note.text + "\n";
  for (const NoteSignature& signature : note.signatures) {
    bytes.append(kDash).append(signature.name).append(" ");
    bytes.append(text::Base64(signature.payload)).append("\n");
  }
  return bytes;
}

Result<Note> ParseNote(std::string_view bytes) {
  const std::size_t end = bytes.find("\n\n");
  if (end == std::string_view::npos) {
    return MalformedNoteError("it has no empty line before its signatures");
  }
  Result<std::vector<NoteSignature>> signatures = ParseSignatures(bytes, end + 2);
  CAIRN_RETURN_IF_ERROR(signatures.status());
  return Note{std::string(bytes.substr(0, end + 1)), std::move(signatures).value()};
}

Result<std::vector<NoteSignature>> ParseSignatures(std::string_view text, std::size_t begin) {
  std::string_view lines = text.substr(begin);
  if (lines.size() >= kMaxSignatureBytes) {
    return Status::Integrity("the signatures have " + text::CountText(lines.size()) +
                             " bytes, and a head has room for " +
                             std::to_string(kMaxSignatureBytes / 1024) + " KiB");
  }
  std::vector<NoteSignature> signatures;
  while (!lines.empty()) {
    const std::size_t end = lines.find('\n');
    std::optional<NoteSignature> signature = ParseSignature(lines.substr(0, end));
    if (end == std::string_view::npos || !signature) {
      return Status::Integrity(
          text::FormatTextError(text, text.size() - lines.size(),
                                "this is not a signature: expected one line in "
                                "UTF-8 with a long dash, a name and base64"));
    }
    signatures.push_back(std::move(*signature));
    lines.remove_prefix(end + 1);
  }
  return signatures;
}

Status CheckSignatureForm(const NoteSignature& signature) {
  // The plus sign, and all characters from U+0020 on with the Unicode property White_Space.
  static constexpr std::array<std::string_view, 21> kForbidden = {
      "+",      " ",      "\xc2\x85", "\u00a0", "\u1680", "\u2000", "\u2001",
      "\u2002", "\u2003", "\u2004",   "\u2005", "\u2006", "\u2007", "\u2008",
      "\u2009", "\u200a", "\u2028",   "\u2029", "\u202f", "\u205f", "\u3000"};
  const std::string& name = signature.name;
  const auto is_in_name = [&name](std::string_view each) {
    return name.find(each) != std::string::npos;
  };
  const auto is_control = [](char byte) { return static_cast<std::uint8_t>(byte) < 0x20; };
  if (name.empty() || std::ranges::any_of(kForbidden, is_in_name) ||
      std::ranges::any_of(name, is_control)) {
    return Status::Integrity("C2SP forbids the key name " + text::Quote(name, 80) +
                             ": a name is not empty, and has no space, plus sign or control "
                             "character");
  }
  return signature.payload.size() > kKeyIdBytes
             ? Status::Ok()
             : Status::Integrity(
                   "the line of " + text::Quote(name, 80) +
                   " is too short: C2SP requires a key id of 4 bytes and a signature");
}

std::string Verifier::KeyId() const {
  const std::array<std::uint8_t, 2> mark{'\n', static_cast<std::uint8_t>(type)};
  const Hash hash = Sha256({name, ViewOf(mark), ViewOf(key.bytes)});
  return std::string(ViewOf(hash.bytes).substr(0, kKeyIdBytes));
}

std::string Verifier::Format() const {
  const std::array<std::uint8_t, 1> mark{static_cast<std::uint8_t>(type)};
  std::string typed(ViewOf(mark));
  return name + "+" + HexEncode(KeyId()) + "+" + text::Base64(typed.append(ViewOf(key.bytes)));
}

std::optional<Verifier> ParseVerifier(std::string_view text) {
  const std::size_t first = text.find('+');
  const std::size_t second = first == std::string_view::npos ? first : text.find('+', first + 1);
  if (second == std::string_view::npos) {
    return std::nullopt;
  }
  Verifier verifier;
  verifier.name = text.substr(0, first);
  const std::optional<std::string> typed = text::FromBase64(text.substr(second + 1));
  if (!typed || typed->size() != 1 + verifier.key.bytes.size()) {
    return std::nullopt;
  }
  verifier.type = static_cast<SignatureType>(typed->front());
  std::copy(typed->begin() + 1, typed->end(), verifier.key.bytes.begin());
  const bool known =
      verifier.type == SignatureType::kPlain || verifier.type == SignatureType::kCosignature;
  return known && verifier.Format() == text ? std::optional(std::move(verifier)) : std::nullopt;
}

}  // namespace cairn::chain
