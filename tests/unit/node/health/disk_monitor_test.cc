#include "node/health/disk_monitor.h"

#include <gtest/gtest.h>

#include "tests/unit/base/common/contains.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::node {
namespace {

constexpr Micros kMillisecond = 1000;

/// Notes `count` syncs of the same duration.
void Note(DiskMonitor* watch, int count, Micros took) {
  for (int i = 0; i < count; ++i) {
    watch->RecordSync(took);
  }
}

TEST(DiskWatchTest, ASlowDiskIsNamedWithWhatItsSyncsTook) {
  const storage::TempDirectory dir;
  DiskMonitor watch(dir.path());
  EXPECT_EQ(watch.CheckLatency(10 * kSecond), std::nullopt);
  Note(&watch, 3, 120 * kMillisecond);
  Note(&watch, 1, 900 * kMillisecond);
  const auto complaint = watch.CheckLatency(20 * kSecond);
  ASSERT_TRUE(complaint.has_value());
  EXPECT_TRUE(Contains(*complaint, "the disk of " + dir.path() + " (device ")) << *complaint;
  EXPECT_TRUE(
      Contains(*complaint, "of the last 4 syncs the median took 120.0 ms and the worst 900.0 ms"))
      << *complaint;
}

TEST(DiskWatchTest, OneSyncAmongManyIsSlowWhenItTakesASecond) {
  DiskMonitor watch("/");
  Note(&watch, 99, kMillisecond);
  watch.RecordSync(kSecond - 1);
  EXPECT_EQ(watch.CheckLatency(10 * kSecond), std::nullopt);
  Note(&watch, 99, kMillisecond);
  watch.RecordSync(kSecond);
  EXPECT_TRUE(watch.CheckLatency(20 * kSecond).has_value());
}

TEST(DiskWatchTest, ItComplainsAtMostOnceAMinuteAndOfWhatIsNew) {
  DiskMonitor watch("/");
  watch.RecordSync(2 * kSecond);
  EXPECT_TRUE(watch.CheckLatency(10 * kSecond).has_value());
  watch.RecordSync(2 * kSecond);
  EXPECT_EQ(watch.CheckLatency(69 * kSecond), std::nullopt);
  watch.RecordSync(kMillisecond);
  EXPECT_EQ(watch.CheckLatency(80 * kSecond), std::nullopt) << "the disk is quick again";
  watch.RecordSync(2 * kSecond);
  EXPECT_TRUE(watch.CheckLatency(90 * kSecond).has_value());
}

TEST(DiskWatchTest, RoomThatIsKeptEnlargesTheReserveButNotTheFloor) {
  const storage::TempDirectory dir;
  DiskMonitor watch(dir.Sub(""));
  ASSERT_EQ(watch.CheckFreeSpace(kSecond), replica::DiskSpace::kAvailable);
  EXPECT_EQ(watch.CheckFreeSpace(2 * kSecond, 2 * watch.free_bytes()),
            replica::DiskSpace::kReserveOnly);
  EXPECT_EQ(watch.CheckFreeSpace(3 * kSecond, 0), replica::DiskSpace::kAvailable);
}

TEST(DiskWatchTest, ADiskThatCannotBeAskedHasRoomAndIsAskedAgainAfterASecond) {
  const storage::TempDirectory dir;
  DiskMonitor watch(dir.Sub("later"));
  EXPECT_EQ(watch.CheckFreeSpace(kSecond), replica::DiskSpace::kAvailable);
  EXPECT_EQ(watch.free_bytes(), 0U);
  std::filesystem::create_directory(dir.Sub("later"));
  (void)watch.CheckFreeSpace(2 * kSecond - 1);
  EXPECT_EQ(watch.free_bytes(), 0U);
  (void)watch.CheckFreeSpace(2 * kSecond);
  EXPECT_GT(watch.free_bytes(), 0U);
}

}  // namespace
}  // namespace cairn::node
