#pragma once
// The operations of a load. Keys have 16 bytes; they are drawn uniformly from a key space, or each
// is used once in turn. Values have one size and begin with their key, so that a read can tell
// whether it got the right one.

#include <cstdint>
#include <optional>
#include <random>
#include <string>
#include <string_view>

namespace cairn::load {

enum class LoadOp : std::uint8_t {
  kPut,
  kGet,   ///< Linearizable.
  kMix,   ///< Half puts, half gets, at random.
  kFill,  ///< Puts every key of the key space once.
};

struct LoadOperation {
  bool is_write = false;
  std::uint64_t number = 0;  ///< Of the key.
};

class LoadWork {
 public:
  /// Requires: keys above 0.
  LoadWork(LoadOp op, std::uint64_t keys, std::size_t value_size, std::uint64_t seed);

  /// Nothing if all work is done, which happens only for kFill.
  std::optional<LoadOperation> Next();

  /// "bench-0000000042".
  static void SetKey(std::uint64_t number, std::string* key);
  /// Makes a different value each time, of bytes that can't be compressed.
  void SetValue(std::string_view key, std::string* value);
  /// True if SetValue made the value for this key, whatever its size.
  [[nodiscard]] static bool Belongs(std::string_view key, std::string_view value);

 private:
  LoadOp op_;
  std::uint64_t keys_;
  std::size_t value_size_;
  std::uint64_t filled_ = 0;
  std::mt19937_64 random_;
};

}  // namespace cairn::load
