#include "storage/files/checksum.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <string>

// RocksDB has no public header for it.
namespace rocksdb::crc32c {
std::uint32_t Extend(std::uint32_t crc, const char* data, std::size_t size);
}  // namespace rocksdb::crc32c

namespace cairn::storage {
namespace {

std::uint32_t Crc32c(const std::string& bytes, std::uint32_t crc = 0) {
  return rocksdb::crc32c::Extend(crc, bytes.data(), bytes.size());
}

// RFC 3720, appendix B.4, and the usual check value.
TEST(ChecksumTest, IsThatOfTheStandard) {
  EXPECT_EQ(Crc32c(""), 0U);
  EXPECT_EQ(Crc32c("123456789"), 0xe3069283U);
  EXPECT_EQ(Crc32c(std::string(32, '\0')), 0x8a9136aaU);
  EXPECT_EQ(Crc32c(std::string(32, '\xff')), 0x62a8ab43U);
  EXPECT_EQ(Crc32c("3456789", Crc32c("12")), 0xe3069283U);
}

TEST(ChecksumTest, TheWrapGivesWhatRocksDbItselfWould) {
#ifdef CAIRN_WRAP_CRC32C
  const volatile auto called = &rocksdb::crc32c::Extend;
  ASSERT_TRUE(called == &__wrap__ZN7rocksdb6crc32c6ExtendEjPKcm);
  std::mt19937 random(1);
  std::string bytes(70'000, '\0');
  std::ranges::generate(bytes, [&] { return static_cast<char>(random()); });
  for (std::size_t size = 0; size < 65'000; size += 1 + size / 64) {
    for (std::size_t from = 0; from < 8; ++from) {
      const auto before = static_cast<std::uint32_t>(random());
      ASSERT_EQ(called(before, &bytes[from], size),
                __real__ZN7rocksdb6crc32c6ExtendEjPKcm(before, &bytes[from], size))
          << size << " bytes from " << from;
    }
  }
#else
  GTEST_SKIP() << "this build has the shared RocksDB";
#endif
}

}  // namespace
}  // namespace cairn::storage
