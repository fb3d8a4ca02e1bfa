#pragma once
// Keeps the sites of the HTTP door in step with the chain's table of members, so that the page finds a node
// that the cluster file lacks, and the page of such a node may ask this one.

#include <functional>
#include <optional>

#include "api/ops/call.h"
#include "base/common/members.h"
#include "node/door/task.h"

namespace cairn::door {

/// For the thread of the runner's loop.
class SiteWatch {
 public:
  /// The runner must outlive the watch. `take` gets each table that the node reports.
  SiteWatch(Runner* runner, std::function<void(const Members&)> take);

  /// Asks the node for its table, until it answers.
  void Ask();

 private:
  void TakeReport();

  net::http::Loop* const loop_;
  const std::function<void(const Members&)> take_;
  std::optional<ops::Call> call_;
  Task task_;
  net::http::Loop::Timer timer_;
};

}  // namespace cairn::door
