#pragma once
// Sends heartbeats while the event loop is blocked on the disk, so that a slow sync does not make
// the peers think that the leader is dead. A separate thread repeats the node's last heartbeats.
// Their content is durable, so R6 still holds. The peers recognize a repeated heartbeat and decide
// how long to wait (core/paxos/election.h).
//
// The loop and the thread never access shared data at the same time: `beat` is called only between
// Begin and End, while the loop is blocked, and under a lock that End acquires.

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <thread>

#include "base/common/types.h"

namespace cairn::node {

class HeartbeatDuringSync {
 public:
  static constexpr Micros kInterval = 40'000;
  /// Returns true if a node that has waited this long for its disk should repeat its heartbeats.
  /// After 15 s it stops, and so looks down to its peers.
  [[nodiscard]] static bool ShouldRepeat(Micros waited) {
    return waited >= 2 * kInterval && waited < 15 * kSecond;
  }

  explicit HeartbeatDuringSync(std::function<void()> beat);
  ~HeartbeatDuringSync();
  HeartbeatDuringSync(const HeartbeatDuringSync&) = delete;
  HeartbeatDuringSync& operator=(const HeartbeatDuringSync&) = delete;

  /// Call it before the loop blocks on the disk.
  void Begin();
  /// Call it when the loop continues.
  void End();

 private:
  void Run();

  std::function<void()> beat_;
  std::mutex mutex_;
  std::condition_variable wakeup_;
  bool stop_ = false;
  bool asleep_ = false;
  std::uint64_t syncs_ = 0;
  Micros waiting_since_ = 0;  // 0 while the loop is not blocked.
  std::thread thread_;
};

}  // namespace cairn::node
