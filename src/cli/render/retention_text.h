#pragma once
// The policy, the bases and the sizes of a cluster, as lines for people.

#include <string>
#include <vector>

#include "client/retention.h"

namespace cairn::cli {

/// As the command that sets it: "retain 30d --drop-hashes".
[[nodiscard]] std::string PolicyText(const RetentionPolicy& policy);

/// Spells out the policy's period, as in "6 minutes". Requires: the policy has a period.
[[nodiscard]] std::string PeriodText(const RetentionPolicy& policy);

/// What `status` shows below its table: policy and size, each base, and the pending checkpoint.
[[nodiscard]] std::string RetentionLines(const std::vector<client::NodeReport>& reports);

/// The result of a pruning, with a line for each node that keeps its blocks so far.
[[nodiscard]] std::string PrunedText(Slot base, const std::vector<client::Unpruned>& unpruned);

/// A record of base/common/retention.h, as `chain` shows it.
[[nodiscard]] std::string RetentionRecordText(const Request& request);

}  // namespace cairn::cli
