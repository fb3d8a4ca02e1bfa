#pragma once
// Byte encodings that outlive the code: fixed-width little-endian integers and length-prefixed
// strings. Everything that is hashed or stored goes through here, never through Protobuf,
// whose bytes are not canonical.
//
//   Writer w;  w.U32(1).U64(slot).String(key);     Reader r(w.bytes());  r.U32(); …  r.AtEnd()

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <utility>

#include "base/common/check.h"
#include "base/common/types.h"

namespace cairn {
namespace internal {

template <typename T>
constexpr T SwapUnlessLittle(T value) {
  if constexpr (std::endian::native == std::endian::little) {
    return value;
  }
  T swapped = 0;
  for (std::size_t i = 0; i < sizeof(T); ++i) {
    swapped = static_cast<T>(swapped << 8 | (value >> (8 * i) & 0xff));
  }
  return swapped;
}

}  // namespace internal

/// The bytes of a digest or a key, as the functions below take them.
template <std::size_t kLength>
[[nodiscard]] std::string_view ViewOf(const std::array<std::uint8_t, kLength>& bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), kLength};
}

/// Writes a number in groups of seven bits, lowest first; bit 7 says that another group follows
/// (LEB128). A small number takes one byte, the largest kMaxVarintBytes. Returns the end.
char* PutVarint(std::uint64_t value, char* to);
inline constexpr std::size_t kMaxVarintBytes = 10;

/// Appends fields to a string.
class Writer {
 public:
  Writer& U8(std::uint8_t value) { return Number(value); }
  Writer& U16(std::uint16_t value) { return Number(value); }
  Writer& U32(std::uint32_t value) { return Number(value); }
  Writer& U64(std::uint64_t value) { return Number(value); }
  Writer& Digest(const Hash& hash);
  /// A 32-bit length, then the bytes.
  Writer& String(std::string_view bytes);
  /// The bytes alone.
  Writer& Raw(std::string_view bytes);

  [[nodiscard]] const std::string& bytes() const { return bytes_; }
  /// Discards the content but keeps the memory for later use.
  void Clear() { bytes_.clear(); }
  void Reserve(std::size_t bytes) { bytes_.reserve(bytes); }
  [[nodiscard]] std::string Take() { return std::move(bytes_); }

 private:
  template <typename T>
  Writer& Number(T value) {
    const T little = internal::SwapUnlessLittle(value);
    bytes_.append(reinterpret_cast<const char*>(&little), sizeof(T));
    return *this;
  }

  std::string bytes_;
};

/// Fills a string with fields of known length, for records that are written often. Appending the
/// fields one by one takes several times as long.
class FixedWriter {
 public:
  /// Discards the content of the string but reuses its memory. Requires: the string outlives this
  /// object, and exactly `length` bytes are written.
  FixedWriter(std::string* bytes, std::size_t length) : left_(length) {
    bytes->resize(length);
    at_ = bytes->data();
  }
  FixedWriter& U8(std::uint8_t value) { return Number(value); }
  FixedWriter& U32(std::uint32_t value) { return Number(value); }
  FixedWriter& U64(std::uint64_t value) { return Number(value); }
  FixedWriter& Raw(std::string_view bytes) {
    char* const to = Take(bytes.size());
    std::copy(bytes.begin(), bytes.end(), to);
    return *this;
  }
  [[nodiscard]] bool full() const { return left_ == 0; }

 private:
  template <typename T>
  FixedWriter& Number(T value) {
    const T little = internal::SwapUnlessLittle(value);
    std::memcpy(Take(sizeof(T)), &little, sizeof(T));
    return *this;
  }
  char* Take(std::size_t length) {
    CAIRN_CHECK(length <= left_, "no more is filled in than there is room for");
    left_ -= length;
    return std::exchange(at_, at_ + length);
  }

  char* at_;
  std::size_t left_;
};

/// Takes fields off the front of a byte string that it does not own. A read past the end sets
/// ok() to false for good and yields zeros, so that a decoder checks once, at its end.
class Reader {
 public:
  explicit Reader(std::string_view bytes) : rest_(bytes) {}

  std::uint8_t U8() { return Number<std::uint8_t>(); }
  std::uint16_t U16() { return Number<std::uint16_t>(); }
  std::uint32_t U32() { return Number<std::uint32_t>(); }
  std::uint64_t U64() { return Number<std::uint64_t>(); }
  Hash Digest();
  Author Who();
  /// What PutVarint wrote.
  std::uint64_t Varint();
  /// A view into the bytes given at construction.
  std::string_view String() { return Raw(U32()); }
  std::string_view Raw(std::size_t length) {
    if (!ok_ || length > rest_.size()) {
      ok_ = false;
      return {};
    }
    const std::string_view field = rest_.substr(0, length);
    rest_.remove_prefix(length);
    return field;
  }

  [[nodiscard]] bool ok() const { return ok_; }
  /// Whether all fields were present and nothing is left over.
  [[nodiscard]] bool AtEnd() const { return ok_ && rest_.empty(); }
  [[nodiscard]] std::size_t left() const { return rest_.size(); }

 private:
  template <typename T>
  T Number() {
    const std::string_view field = Raw(sizeof(T));
    T little = 0;
    if (field.size() == sizeof(T)) {
      std::memcpy(&little, field.data(), sizeof(T));
    }
    return internal::SwapUnlessLittle(little);
  }

  std::string_view rest_;
  bool ok_ = true;
};

/// Big-endian, so that byte order is number order: for keys of a sorted table.
[[nodiscard]] std::string OrderedU64(std::uint64_t value);
/// Requires: eight bytes.
[[nodiscard]] std::uint64_t ParseOrderedU64(std::string_view bytes);

}  // namespace cairn
