#include "storage/state/state_files.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/common/limits.h"

namespace cairn::storage {
namespace {

constexpr std::uint64_t kGiB = std::uint64_t{1} << 30;

TEST(StateFilesTest, LargeValuesAreCollectedWhenMostOfThemAreGarbage) {
  EXPECT_EQ(BlobGcCutoff({.total = 0, .garbage = 0, .free = kGiB}), 0);
  EXPECT_EQ(BlobGcCutoff({.total = 3 * kGiB, .garbage = 2 * kGiB, .free = 9 * kGiB}), 0);
  EXPECT_EQ(BlobGcCutoff({.total = 3 * kGiB, .garbage = 2 * kGiB + 1, .free = 9 * kGiB}), 0.25);
}

// A merge writes what it keeps before it deletes the old files.
TEST(StateFilesTest, ACollectionNeedsNoMoreRoomThanThereIs) {
  for (std::uint64_t all = 1; all < 1000 * kGiB; all = all * 3 + 1) {
    for (std::uint64_t free = 0; free < 100 * kGiB; free = free * 2 + 1) {
      const double needed =
          BlobGcCutoff({.total = all, .garbage = all, .free = free}) * static_cast<double>(all);
      const std::uint64_t room = free - std::min(free, kDiskFloorBytes);
      EXPECT_LE(needed, static_cast<double>(room)) << all << " " << free;
    }
  }
  EXPECT_GT(BlobGcCutoff({.total = kGiB, .garbage = kGiB, .free = 2 * kDiskFloorBytes}), 0.1);
}

}  // namespace
}  // namespace cairn::storage
