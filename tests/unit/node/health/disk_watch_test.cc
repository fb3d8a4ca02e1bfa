#include "node/health/disk_watch.h"

#include <gtest/gtest.h>

#include "tests/unit/base/common/contains.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::node {
namespace {

constexpr Micros kMillisecond = 1000;

/// Notes `count` syncs of the same duration.
void Note(DiskWatch* watch, int count, Micros took) {
  for (int i = 0; i < count; ++i) {
    watch->Note(took);
  }
}

TEST(DiskWatchTest, ASlowDiskIsNamedWithWhatItsSyncsTook) {
  const storage::TempDirectory dir;
  DiskWatch watch(dir.path());
  EXPECT_EQ(watch.Complaint(10 * kSecond), std::nullopt);
  Note(&watch, 3, 120 * kMillisecond);
  Note(&watch, 1, 900 * kMillisecond);
  const auto complaint = watch.Complaint(20 * kSecond);
  ASSERT_TRUE(complaint.has_value());
  EXPECT_TRUE(Contains(*complaint, "the disk of " + dir.path() + " (device ")) << *complaint;
  EXPECT_TRUE(
      Contains(*complaint, "of the last 4 syncs the median took 120.0 ms and the worst 900.0 ms"))
      << *complaint;
}

TEST(DiskWatchTest, OneSyncAmongManyIsSlowWhenItTakesASecond) {
  DiskWatch watch("/");
  Note(&watch, 99, kMillisecond);
  watch.Note(kSecond - 1);
  EXPECT_EQ(watch.Complaint(10 * kSecond), std::nullopt);
  Note(&watch, 99, kMillisecond);
  watch.Note(kSecond);
  EXPECT_TRUE(watch.Complaint(20 * kSecond).has_value());
}

TEST(DiskWatchTest, ItComplainsAtMostOnceAMinuteAndOfWhatIsNew) {
  DiskWatch watch("/");
  watch.Note(2 * kSecond);
  EXPECT_TRUE(watch.Complaint(10 * kSecond).has_value());
  watch.Note(2 * kSecond);
  EXPECT_EQ(watch.Complaint(69 * kSecond), std::nullopt);
  watch.Note(kMillisecond);
  EXPECT_EQ(watch.Complaint(80 * kSecond), std::nullopt) << "the disk is quick again";
  watch.Note(2 * kSecond);
  EXPECT_TRUE(watch.Complaint(90 * kSecond).has_value());
}

TEST(DiskWatchTest, RoomThatIsKeptEnlargesTheReserveButNotTheFloor) {
  const storage::TempDirectory dir;
  DiskWatch watch(dir.Sub(""));
  ASSERT_EQ(watch.LookForRoom(kSecond), replica::Room::kFree);
  EXPECT_EQ(watch.LookForRoom(2 * kSecond, 2 * watch.free_bytes()), replica::Room::kReserve);
  EXPECT_EQ(watch.LookForRoom(3 * kSecond, 0), replica::Room::kFree);
}

TEST(DiskWatchTest, ADiskThatCannotBeAskedHasRoomAndIsAskedAgainAfterASecond) {
  const storage::TempDirectory dir;
  DiskWatch watch(dir.Sub("later"));
  EXPECT_EQ(watch.LookForRoom(kSecond), replica::Room::kFree);
  EXPECT_EQ(watch.free_bytes(), 0U);
  std::filesystem::create_directory(dir.Sub("later"));
  (void)watch.LookForRoom(2 * kSecond - 1);
  EXPECT_EQ(watch.free_bytes(), 0U);
  (void)watch.LookForRoom(2 * kSecond);
  EXPECT_GT(watch.free_bytes(), 0U);
}

}  // namespace
}  // namespace cairn::node
