#pragma once
// Formats a cluster's retention policy, bases and disk usage as text.

#include <string>
#include <vector>

#include "client/retention.h"

namespace cairn::cli {

/// Returns the command that sets the policy, such as "retain 30d --drop-hashes".
[[nodiscard]] std::string PolicyText(const RetentionPolicy& policy);

/// Spells out the policy's period, as in "6 minutes". Requires: the policy has a period.
[[nodiscard]] std::string PeriodText(const RetentionPolicy& policy);

/// Returns the lines below the table of `cairn status`: policy, size, bases and pending checkpoint.
[[nodiscard]] std::string RetentionLines(const std::vector<client::NodeReport>& reports);

/// Returns the result of `cairn prune`, with a line for each node that has not pruned yet.
[[nodiscard]] std::string PrunedText(Slot base, const std::vector<client::UnprunedNode>& unpruned);

/// Formats a request of base/common/retention.h for `cairn chain`.
[[nodiscard]] std::string RetentionRecordText(const Request& request);

}  // namespace cairn::cli
