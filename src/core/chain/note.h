#pragma once
// Signed notes (C2SP, signed-note): a text, an empty line, and a line for each signature:
//
//   — <name> <base64 of the payload>       payload   4 bytes, key id | signature
//
// The key id is the beginning of SHA-256(name || 0x0A || type || key). A verifier key is one line
// that names a signer to other programs: <name>+<key id in hexadecimal>+<base64 of type || key>.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/signers.h"
#include "base/common/status.h"

namespace cairn::chain {

inline constexpr std::size_t kKeyIdBytes = 4;
/// The signature lines of a note. C2SP demands room for 16 signatures, and one may have 5 kB.
inline constexpr std::size_t kMaxSignatureBytes = 256 * 1024;

/// What is signed, and how: a part of the key id.
enum class SignatureType : std::uint8_t {
  kPlain = 1,        ///< Ed25519 over the text.
  kCosignature = 4,  ///< Ed25519 over the text and a time (C2SP, tlog-cosignature).
};

struct NoteSignature {
  std::string name;
  std::string payload;

  friend bool operator==(const NoteSignature&, const NoteSignature&) = default;
};

struct Note {
  std::string text;  ///< Each line ends with a newline.
  std::vector<NoteSignature> signatures;

  friend bool operator==(const Note&, const Note&) = default;
};

[[nodiscard]] std::string FormatNote(const Note& note);
/// Integrity with a sentence if the bytes are no signed note, or its signatures are too long.
[[nodiscard]] Result<Note> ParseNote(std::string_view bytes);
/// The signature lines alone, as witnesses send them: all lines of the text from `begin` on.
[[nodiscard]] Result<std::vector<NoteSignature>> ParseSignatures(std::string_view text,
                                                                 std::size_t begin = 0);

/// Returns kIntegrity if C2SP forbids the line. The parser accepts such lines, because older releases wrote
/// them into proofs.
[[nodiscard]] Status CheckSignatureForm(const NoteSignature& signature);

/// Who signs under which name.
struct Verifier {
  std::string name;
  SignatureType type = SignatureType::kPlain;
  SignerKey key;

  /// kKeyIdBytes long.
  [[nodiscard]] std::string KeyId() const;
  [[nodiscard]] std::string Text() const;
};
/// Nothing if the text is not what Verifier::Text returns for some signer.
[[nodiscard]] std::optional<Verifier> ParseVerifier(std::string_view text);

}  // namespace cairn::chain
