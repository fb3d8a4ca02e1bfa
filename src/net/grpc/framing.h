#pragma once
// gRPC's encoding of messages, status texts and timeouts in an HTTP/2 stream
// (https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md). Each message has a prefix: one
// byte that flags compression, and the length in four big-endian bytes.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "base/common/types.h"

namespace cairn::net::grpc {

inline constexpr std::size_t kPrefixBytes = 5;

/// Returns the prefix for an uncompressed message of `bytes` bytes.
[[nodiscard]] std::string Prefix(std::size_t bytes);
/// Returns the message with its prefix.
[[nodiscard]] std::string Frame(std::string_view message);
/// Encodes text for the `grpc-message` header: '%' and all but printable ASCII become %XX.
[[nodiscard]] std::string EncodeText(std::string_view text);
/// Parses a `grpc-timeout` header, rounding up. Returns nullopt if the value is malformed.
[[nodiscard]] std::optional<Micros> ParseTimeout(std::string_view value);

/// Splits the bytes of a stream into messages.
class Reader {
 public:
  enum class Found { kNothing, kMessage, kCompressed, kTooLarge };

  explicit Reader(std::size_t most_message_bytes) : most_message_bytes_(most_message_bytes) {}

  void Add(std::string_view bytes) { bytes_ += bytes; }
  /// Extracts the next message. After kCompressed or kTooLarge the stream is unusable.
  Found Next(std::string* message);
  /// Returns the number of bytes that Next has not consumed.
  [[nodiscard]] std::size_t held() const { return bytes_.size() - taken_; }

 private:
  std::size_t most_message_bytes_;
  std::string bytes_;
  std::size_t taken_ = 0;
};

}  // namespace cairn::net::grpc
