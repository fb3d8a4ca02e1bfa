#pragma once
// The server side of CurveZMQ (rfc.zeromq.org/spec/26) for the client port. It authenticates both
// sides' keys, and encrypts and authenticates every message. It handles only command bodies; the
// caller does the framing and the I/O.
//
//   client   HELLO      proves that the client knows this node's public key
//   server   WELCOME    carries a key for this connection only, which prevents replays
//   client   INITIATE   proves the client's own key
//   server   READY      all later messages are sealed (encrypted) and numbered

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/keys/key.h"

namespace cairn::net {

/// The bytes that precede the content of a sealed message: name, nonce, authenticator and flags.
inline constexpr std::size_t kSealBytes = 8 + 8 + 16 + 1;

class CurveServer {
 public:
  explicit CurveServer(const keys::LinkKeys& own) : own_(own) {}

  /// Returns the WELCOME for a HELLO, or "" if the HELLO is invalid or meant for another key.
  [[nodiscard]] std::string Welcome(std::string_view hello);
  /// Returns the client key that an INITIATE proves, or nullopt. Requires: Welcome succeeded.
  [[nodiscard]] std::optional<keys::PublicKey> Identify(std::string_view initiate);
  /// Returns the READY command with this metadata. Requires: Identify succeeded.
  [[nodiscard]] std::string Ready(std::string_view metadata);

  /// Encrypts a message in place. `message` has kSealBytes, the last of which holds the flags, and
  /// then `bytes` of content. Like Open, requires a completed handshake.
  void Seal(std::uint8_t* message, std::size_t bytes);
  /// Decrypts a message in place. Returns its flags and content, or "" if it is forged or replayed.
  [[nodiscard]] std::string_view Open(char* message, std::size_t size);

 private:
  // Each secret is a SecretKey, so that it is wiped when the connection ends.
  keys::LinkKeys own_;
  keys::LinkKeys session_;  // this side's ephemeral keys
  std::array<std::uint8_t, 32> client_ephemeral_key_{};
  keys::SecretKey shared_;  // derived from both ephemeral keys
  std::uint64_t sent_ = 0;
  std::uint64_t received_ = 0;
};

}  // namespace cairn::net
