#pragma once
// How gRPC writes messages, texts and times into an HTTP/2 stream
// (https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md). A message follows a byte that says
// whether it is compressed, and its length in four bytes, the highest first.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "base/common/types.h"

namespace cairn::net::grpc {

inline constexpr std::size_t kPrefixBytes = 5;

/// What precedes a message of so many bytes.
[[nodiscard]] std::string Prefix(std::size_t bytes);
/// The message with its prefix.
[[nodiscard]] std::string Frame(std::string_view message);
/// A text as the value of the header `grpc-message`: printable ASCII, everything else as %XX.
[[nodiscard]] std::string EncodeText(std::string_view text);
/// Parses the value of the header `grpc-timeout`, and rounds it up. Nothing: it is malformed.
[[nodiscard]] std::optional<Micros> ParseTimeout(std::string_view value);

/// Finds the messages in the bytes of a stream.
class Reader {
 public:
  enum class Found { kNothing, kMessage, kCompressed, kTooLarge };

  explicit Reader(std::size_t most_message_bytes) : most_message_bytes_(most_message_bytes) {}

  void Add(std::string_view bytes) { bytes_ += bytes; }
  /// Takes the next message. kNothing: more bytes must come. After a refusal the stream is of no use.
  Found Next(std::string* message);
  /// Bytes that Next has not taken.
  [[nodiscard]] std::size_t held() const { return bytes_.size() - taken_; }

 private:
  std::size_t most_message_bytes_;
  std::string bytes_;
  std::size_t taken_ = 0;
};

}  // namespace cairn::net::grpc
