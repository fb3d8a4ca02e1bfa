#include "node/heartbeat_during_sync.h"

#include <gtest/gtest.h>

#include <chrono>

namespace cairn::node {
namespace {

/// Counts the heartbeats, and waits for them.
class Beats {
 public:
  std::function<void()> Beat() {
    return [this] {
      const std::lock_guard lock(mutex_);
      ++count_;
      news_.notify_all();
    };
  }
  int count() {
    const std::lock_guard lock(mutex_);
    return count_;
  }
  /// Returns false if `count` is not reached within a minute.
  [[nodiscard]] bool Await(int count) {
    std::unique_lock lock(mutex_);
    return news_.wait_for(lock, std::chrono::seconds(60), [&] { return count_ >= count; });
  }

 private:
  std::mutex mutex_;
  std::condition_variable news_;
  int count_ = 0;
};

/// Waits for the time in which a loop that waits for its disk would send `count` heartbeats.
void PassBeats(int count) {
  Beats beats;
  HeartbeatDuringSync heartbeat(beats.Beat());
  heartbeat.Begin();
  EXPECT_TRUE(beats.Await(count));
}

TEST(HeartbeatDuringSyncTest, WhileTheLoopWaitsForItsDiskTheNodeGoesOnSpeaking) {
  Beats beats;
  HeartbeatDuringSync heartbeat(beats.Beat());
  for (int sync = 1; sync <= 2; ++sync) {
    heartbeat.Begin();
    EXPECT_TRUE(beats.Await(beats.count() + 2)) << sync;
    heartbeat.End();
  }
}

TEST(HeartbeatDuringSyncTest, OnceTheDiskIsBackOnlyTheLoopSpeaks) {
  Beats beats;
  HeartbeatDuringSync heartbeat(beats.Beat());
  PassBeats(2);
  EXPECT_EQ(beats.count(), 0);
  heartbeat.Begin();
  EXPECT_TRUE(beats.Await(1));
  heartbeat.End();
  const int said = beats.count();
  PassBeats(3);
  EXPECT_EQ(beats.count(), said);
}

TEST(HeartbeatDuringSyncTest, WhoFellAsleepForWantOfSyncsWakesForTheNextOne) {
  Beats beats;
  HeartbeatDuringSync heartbeat(beats.Beat());
  PassBeats(28);
  heartbeat.Begin();
  EXPECT_TRUE(beats.Await(2));
}

}  // namespace
}  // namespace cairn::node
