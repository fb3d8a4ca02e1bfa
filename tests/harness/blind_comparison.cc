// A preloaded library that gives all states the same digest (src/core/kv/digests.h). With it, only a
// checkpoint or a proof finds a wrong state. See process/wrong_digest_test.py.

#include <xxhash.h>

#include <cstddef>

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
XXH64_hash_t XXH64(const void* /*input*/, std::size_t /*length*/, XXH64_hash_t /*seed*/) {
  return 1;
}
