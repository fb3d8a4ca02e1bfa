#pragma once
// Logs the one-line summary of a node's condition (api::ReplicaStatus::words) when it changes.
// During a handover, every node briefly has no leader although it hears all voters. That condition
// is logged only if it lasts.

#include <optional>
#include <string>

#include "api/status_report.h"

namespace cairn::node {

class ConditionLogger {
 public:
  /// Returns true if the summary should be logged now. Call it often. `now` is monotonic.
  [[nodiscard]] bool ShouldLog(const api::ReplicaStatus& status, Micros now);
  /// Logs the summary if ShouldLog is true, and each change of the stuck links. Every start and
  /// election passes through conditions such as "no majority", so a terminal shows only those that
  /// last. A log file gets them all.
  void Log(const api::ReplicaStatus& status, bool is_recovering, Micros now);

 private:
  void LogStuckLinks(const api::StuckLinks& links);

  std::string last_logged_;
  api::StuckLinks stuck_;                // As last logged.
  std::optional<Micros> had_leader_at_;  // When the node last had a leader.
  std::optional<Micros> hidden_since_;   // Since when the terminal has hidden the condition.
};

}  // namespace cairn::node
