#pragma once
// What the watch streams of one port share. It belongs to the thread of the port.

#include <cstddef>
#include <optional>

#include "door/budget.h"
#include "door/etcd/leader_watch.h"
#include "door/etcd/pace.h"
#include "door/task.h"
#include "ops/call.h"

namespace cairn::door::etcd {

inline constexpr std::size_t kMostWatchesOfAPort = 20'000;

class Watches {
 public:
  explicit Watches(Runner* runner) : task_(runner, ThisProgram()) {}

  /// False: the node has followed no leader for seconds (leader_watch.h). While this is called, it asks
  /// the node for its status once a second.
  [[nodiscard]] bool HasLeader() {
    const Micros now = net::http::Loop::now();
    if (now >= next_look_) {
      next_look_ = now + kSecond;
      task_.Run(&status_.emplace(api::StatusCall{}), [this](Task::Event /*end*/) {
        if (const auto* report = std::get_if<api::StatusReport>(&status_->reply())) {
          leader_.Note(net::http::Loop::now(), FollowsALeader(report->replica));
        }
      });
    }
    return !leader_.IsGone(now);
  }

  Pace pace;
  Budget budget = Budget(kMostWatchesOfAPort);  ///< For the watches of all streams.

 private:
  LeaderWatch leader_;
  Micros next_look_ = 0;
  std::optional<ops::Call> status_;
  Task task_;
};

}  // namespace cairn::door::etcd
