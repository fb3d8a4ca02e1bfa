#pragma once
// The server's side of CurveZMQ (rfc.zeromq.org/spec/26), for the client port: it proves the keys of
// both sides, and encrypts and authenticates every message.
// It has no socket and knows no frames: commands go in and out.
//
//   client   HELLO      proves that it knows this node's public key
//   server   WELCOME    a key for this connection alone, so that nothing recorded can be replayed
//   client   INITIATE   proves the client's own key
//   server   READY      from here on, each message is sealed and numbered

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/keys/key.h"

namespace cairn::net {

/// A sealed message has this much before its content: name, number, authenticator, flags.
inline constexpr std::size_t kSealBytes = 8 + 8 + 16 + 1;

class CurveServer {
 public:
  explicit CurveServer(const keys::LinkKeys& own) : own_(own) {}

  /// The WELCOME for a HELLO; empty if the client does not know this node's key.
  [[nodiscard]] std::string Welcome(std::string_view hello);
  /// The key that an INITIATE proves; nothing if it proves none. Requires: Welcome succeeded.
  [[nodiscard]] std::optional<keys::PublicKey> Identify(std::string_view initiate);
  /// The READY with this metadata. Requires: Identify succeeded.
  [[nodiscard]] std::string Ready(std::string_view metadata);

  /// Seals a message in place: kSealBytes, of which the last one holds the flags, and `bytes` of
  /// content. Requires, as Open: the introduction has succeeded.
  void Seal(std::uint8_t* message, std::size_t bytes);
  /// Opens a message in place. Returns its flags and content; empty if it is false, or old.
  [[nodiscard]] std::string_view Open(char* message, std::size_t size);

 private:
  // Each secret is a SecretKey, so that it is wiped when the connection ends.
  keys::LinkKeys own_;
  keys::LinkKeys session_;                 // of this connection
  std::array<std::uint8_t, 32> client_{};  // the client's key of this connection
  keys::SecretKey shared_;                 // derived from the keys of this connection
  std::uint64_t sent_ = 0;
  std::uint64_t received_ = 0;
};

}  // namespace cairn::net
