// A preloaded library that gives all states the same digest (src/core/kv/digests.h). With it, only a
// checkpoint or a proof finds a wrong state. See process/wrong_digest_test.py.

#include <cstddef>
#include <cstdint>

// Replaces XXH64 by its symbol, because the attributes in xxhash.h differ between releases.
std::uint64_t SameDigest(const void* input, std::size_t length, std::uint64_t seed) asm("XXH64");

std::uint64_t SameDigest(const void* /*input*/, std::size_t /*length*/, std::uint64_t /*seed*/) {
  return 1;
}
