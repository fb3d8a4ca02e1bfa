#include "net/grpc/framing.h"

#include <charconv>
#include <cstdint>

namespace cairn::net::grpc {

std::string Prefix(std::size_t bytes) {
  std::string prefix(1, '\0');
  for (const unsigned shift : {24U, 16U, 8U, 0U}) {
    prefix += static_cast<char>(bytes >> shift & 0xFFU);
  }
  return prefix;
}

std::string Frame(std::string_view message) {
  std::string frame = Prefix(message.size());
  frame += message;
  return frame;
}

std::string PercentEncode(std::string_view text) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  std::string encoded;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte >= ' ' && byte <= '~' && c != '%') {
      encoded += c;
    } else {
      encoded += {'%', kDigits[byte >> 4U], kDigits[byte & 0xFU]};
    }
  }
  return encoded;
}

std::optional<Micros> ParseTimeout(std::string_view value) {
  constexpr std::size_t kMaxTimeoutDigits = 8;
  if (value.size() < 2 || value.size() > kMaxTimeoutDigits + 1) {
    return std::nullopt;
  }
  std::uint32_t digits = 0;
  if (std::from_chars(value.data(), &value.back(), digits).ptr != &value.back()) {
    return std::nullopt;
  }
  const Micros count = digits;
  switch (value.back()) {
    case 'H':
      return count * 3600 * kSecond;
    case 'M':
      return count * 60 * kSecond;
    case 'S':
      return count * kSecond;
    case 'm':
      return count * 1000;
    case 'u':
      return count;
    case 'n':
      return (count + 999) / 1000;
    default:
      return std::nullopt;
  }
}

Reader::ReadResult Reader::Next(std::string* message) {
  if (buffered() < kPrefixBytes) {
    return ReadResult::kIncomplete;
  }
  if (buffer_[offset_] != '\0') {
    return ReadResult::kCompressed;
  }
  std::size_t length = 0;
  for (std::size_t i = 1; i < kPrefixBytes; ++i) {
    length = length << 8U | static_cast<unsigned char>(buffer_[offset_ + i]);
  }
  if (length > max_message_bytes_) {
    return ReadResult::kTooLarge;
  }
  if (buffered() < kPrefixBytes + length) {
    return ReadResult::kIncomplete;
  }
  message->assign(buffer_, offset_ + kPrefixBytes, length);
  offset_ += kPrefixBytes + length;
  if (offset_ >= buffered()) {  // The copy costs no more than the bytes that it frees.
    buffer_.erase(0, offset_);
    buffer_.shrink_to_fit();
    offset_ = 0;
  }
  return ReadResult::kMessage;
}

}  // namespace cairn::net::grpc
