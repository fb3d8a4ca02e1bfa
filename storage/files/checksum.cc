#include "storage/files/checksum.h"

#ifdef CAIRN_WRAP_CRC32C

#include <cstring>

// The linker prescribes these names.
// NOLINTBEGIN(bugprone-reserved-identifier)
#ifdef __x86_64__
namespace {

__attribute__((target("sse4.2"))) std::uint32_t HardwareCrc32c(std::uint32_t crc, const char* data,
                                                               std::size_t size) {
  std::uint64_t wide = ~crc;
  std::size_t offset = 0;
  for (; offset + sizeof(std::uint64_t) <= size; offset += sizeof(std::uint64_t)) {
    std::uint64_t word = 0;
    std::memcpy(&word, data + offset, sizeof(word));
    wide = __builtin_ia32_crc32di(wide, word);
  }
  auto narrow = static_cast<std::uint32_t>(wide);
  for (; offset < size; ++offset) {
    narrow = __builtin_ia32_crc32qi(narrow, static_cast<unsigned char>(data[offset]));
  }
  return ~narrow;
}

}  // namespace
#endif

std::uint32_t __wrap__ZN7rocksdb6crc32c6ExtendEjPKcm(std::uint32_t crc, const char* data,
                                                     std::size_t size) {
#ifdef __x86_64__
  if (__builtin_cpu_supports("sse4.2")) {
    return HardwareCrc32c(crc, data, size);
  }
#endif
  return __real__ZN7rocksdb6crc32c6ExtendEjPKcm(crc, data, size);
}
// NOLINTEND(bugprone-reserved-identifier)

#endif
