#pragma once
// Generates the values that benchmarks write. The load generators in tests/bench use it too.

#include <cstdint>
#include <cstring>
#include <string>

namespace cairn::load {

/// Fills `bytes` with `size` incompressible bytes from SplitMix64. Give each call a random seed.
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

}  // namespace cairn::load
