#pragma once
// Generates the operations of a benchmark. Keys are a prefix and ten digits, and are drawn
// uniformly from a key space (kFill uses each once, in order). Values have a fixed size and begin
// with their key, so that a read can check its result.

#include <cstdint>
#include <cstring>
#include <random>
#include <string>
#include <string_view>

namespace cairn::load {

/// Fills `bytes` with `size` incompressible bytes from SplitMix64. Give each call a random seed.
/// The load generators in tests/bench use this too.
inline void SetRandomBytes(std::uint64_t seed, std::size_t size, std::string* bytes) {
  bytes->resize((size + 7) / 8 * 8);
  char* const data = bytes->data();
  for (std::size_t offset = 0; offset < size; offset += 8) {
    std::uint64_t word = seed += 0x9e3779b97f4a7c15;
    word = (word ^ (word >> 30)) * 0xbf58476d1ce4e5b9;
    word = (word ^ (word >> 27)) * 0x94d049bb133111eb;
    word ^= word >> 31;
    std::memcpy(data + offset, &word, 8);
  }
  bytes->resize(size);
}

enum class LoadOp : std::uint8_t {
  kPut,
  kGet,     ///< Linearizable.
  kMix,     ///< Half puts, half gets, at random.
  kFill,    ///< Puts every key of the key space once.
  kRecord,  ///< Like kFill, but for a given time.
};

struct LoadOperation {
  bool is_write = false;
  std::uint64_t key_index = 0;
};

/// The prefix of the keys that stay after a benchmark, for later ones to read.
inline constexpr char kKeptKeyPrefix[] = "bench-";

struct KeyPrefixes {
  std::string read = kKeptKeyPrefix;
  std::string write = kKeptKeyPrefix;
};

class Workload {
 public:
  /// Requires: keys > 0.
  Workload(LoadOp op, std::uint64_t keys, std::size_t value_size, std::uint64_t seed,
           KeyPrefixes prefixes = {});

  LoadOperation Next();

  /// Sets `key` to a name such as "bench-0000000042".
  void SetKey(const LoadOperation& operation, std::string* key) const;
  /// Sets `value` to the key followed by new, incompressible bytes.
  void SetValue(std::string_view key, std::string* value);
  /// Returns true if SetValue could have made this value for this key, with any value size.
  [[nodiscard]] static bool ValueMatchesKey(std::string_view key, std::string_view value);

 private:
  LoadOp op_;
  std::uint64_t keys_;
  std::size_t value_size_;
  KeyPrefixes prefixes_;
  std::uint64_t filled_ = 0;
  std::mt19937_64 random_;
};

}  // namespace cairn::load
