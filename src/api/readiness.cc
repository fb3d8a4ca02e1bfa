#include "api/readiness.h"

namespace cairn::api {

std::vector<ReadinessCheck> CheckReadiness(const StatusReport& report) {
  const ReplicaStatus& status = report.replica;
  const Member* const self = report.members.table.Find(status.node);
  const bool needs_no_vote = self != nullptr && self->role == MemberRole::kLearner;
  const bool member = status.role != NodeRole::kForming && status.role != NodeRole::kRemoved &&
                      (status.role != NodeRole::kLearner || needs_no_vote);
  const bool sees_quorum = status.quorum && status.leader != 0;
  return {
      {"member", member && !status.leaving ? "" : status.words},
      {"quorum", sees_quorum ? "" : status.words},
      {"caught-up", status.goal <= status.applied + kMaxLagSlots
                        ? ""
                        : "it has applied " + std::to_string(status.applied) + " of " +
                              std::to_string(status.goal) + " blocks"},
      {"writes", status.full ? "its disk is full: it takes no new blocks" : status.obstacle},
      {"state", report.comparison.is_disputed ? std::string(kDisputedStateMessage) : ""},
  };
}

std::string WhyNotReady(const StatusReport& report) {
  for (const ReadinessCheck& check : CheckReadiness(report)) {
    if (!check.problem.empty()) {
      return check.problem;
    }
  }
  return "";
}

}  // namespace cairn::api
