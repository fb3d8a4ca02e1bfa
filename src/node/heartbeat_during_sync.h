#pragma once
// Sends heartbeats while the node's loop waits for its disk, so that a slow sync does not make the
// others take a leader for dead. When a commit takes longer than a moment, a separate thread
// repeats the node's last heartbeats. Their content is durable, so R6 still holds. The
// others recognize a repeated heartbeat, and decide how long they wait (core/paxos/election.h).
//
// The loop and the thread never touch shared data at the same time: `beat` is called only between
// Begin and End, under a lock that End waits for, while the loop does nothing but wait.

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <thread>

#include "base/common/types.h"

namespace cairn::node {

class HeartbeatDuringSync {
 public:
  /// The interval of the repeated heartbeats.
  static constexpr Micros kEvery = 40'000;
  /// Whether a node repeats its heartbeats when it has waited so long for its disk. In the end it stops, like a
  /// node that is down.
  [[nodiscard]] static bool Repeats(Micros waited) {
    return waited >= 2 * kEvery && waited < 15 * kSecond;
  }

  explicit HeartbeatDuringSync(std::function<void()> beat);
  ~HeartbeatDuringSync();
  HeartbeatDuringSync(const HeartbeatDuringSync&) = delete;
  HeartbeatDuringSync& operator=(const HeartbeatDuringSync&) = delete;

  /// The loop is about to wait for the disk.
  void Begin();
  /// The loop continues.
  void End();

 private:
  void Run();

  std::function<void()> beat_;
  std::mutex mutex_;
  std::condition_variable news_;
  bool leave_ = false;
  bool asleep_ = false;
  std::uint64_t syncs_ = 0;
  Micros waiting_since_ = 0;  // 0: the loop does not wait
  std::thread thread_;
};

}  // namespace cairn::node
