#pragma once
// Picks the sentences about a node's situation that go into its log. During a handover every node is
// without a leader for a moment, while it hears all voters. That is news only if it lasts.

#include <optional>
#include <string>

#include "api/status_report.h"

namespace cairn::node {

class SituationNews {
 public:
  /// Whether to log `status.words` now. Call it often; `now` is monotonic.
  [[nodiscard]] bool Look(const api::ReplicaStatus& status, Micros now);
  /// Logs the sentences that Look picks. Every start and election passes through situations such as "no
  /// majority", so a terminal shows only those that last. A log file gets them all. It also logs each
  /// change of the stuck links.
  void Log(const api::ReplicaStatus& status, bool is_recovering, Micros now);

 private:
  void LogStuckLinks(const api::StuckLinks& links);

  std::string said_;
  api::StuckLinks stuck_;               // as last logged
  std::optional<Micros> led_at_;        // when the node last knew a leader
  std::optional<Micros> hidden_since_;  // since when a terminal has not shown the situation
};

}  // namespace cairn::node
