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
[[nodiscard]] std::string PercentEncode(std::string_view text);
/// Parses a `grpc-timeout` header, rounding up. Returns nullopt if the value is malformed.
[[nodiscard]] std::optional<Micros> ParseTimeout(std::string_view value);

/// Splits the bytes of a stream into messages.
class Reader {
 public:
  enum class ReadResult { kIncomplete, kMessage, kCompressed, kTooLarge };

  explicit Reader(std::size_t max_message_bytes) : max_message_bytes_(max_message_bytes) {}

  void Add(std::string_view bytes) { buffer_ += bytes; }
  /// Extracts the next message. After kCompressed or kTooLarge the stream is unusable.
  ReadResult Next(std::string* message);
  /// Returns the number of bytes that Next has not consumed.
  [[nodiscard]] std::size_t buffered() const { return buffer_.size() - offset_; }

 private:
  std::size_t max_message_bytes_;
  std::string buffer_;
  std::size_t offset_ = 0;
};

}  // namespace cairn::net::grpc
