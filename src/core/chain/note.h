#pragma once
// Formats and parses signed notes (c2sp.org): a text, an empty line, and one line per signature:
//
//   — <name> <base64 of the payload>       payload   4 bytes, key id | signature
//
// The key id is a prefix of SHA-256(name || 0x0A || type || key). A verifier key identifies a
// signer to C2SP tools in one line: <name>+<key id in hexadecimal>+<base64 of type || key>.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/signers.h"
#include "base/common/status.h"

namespace cairn::chain {

inline constexpr std::size_t kKeyIdBytes = 4;
/// Limit for all signature lines of a note. C2SP requires space for 16 signatures of up to 5 kB.
inline constexpr std::size_t kMaxSignatureBytes = 256 * 1024;

/// The signature scheme, which is an input of the key id.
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
/// Returns kIntegrity if `bytes` is not a signed note or its signatures reach kMaxSignatureBytes.
[[nodiscard]] Result<Note> ParseNote(std::string_view bytes);
/// Parses bare signature lines, as witnesses send them, from offset `begin` to the end of `text`.
[[nodiscard]] Result<std::vector<NoteSignature>> ParseSignatures(std::string_view text,
                                                                 std::size_t begin = 0);

/// Returns kIntegrity if C2SP forbids the line. The parser accepts such lines, because older
/// releases wrote them into proofs.
[[nodiscard]] Status CheckSignatureForm(const NoteSignature& signature);

/// A signer's name and public key.
struct Verifier {
  std::string name;
  SignatureType type = SignatureType::kPlain;
  SignerKey key;

  /// Returns kKeyIdBytes raw bytes.
  [[nodiscard]] std::string KeyId() const;
  /// Returns the verifier key.
  [[nodiscard]] std::string Format() const;
};
/// Parses the output of Verifier::Format. Returns nullopt for any other input.
[[nodiscard]] std::optional<Verifier> ParseVerifier(std::string_view text);

}  // namespace cairn::chain
