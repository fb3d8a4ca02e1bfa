#pragma once
// Logs a line for each membership change, by comparing each table of members with the previous one.

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "base/common/members.h"
#include "net/wire/warn_limiter.h"

namespace cairn::node {

class MemberLogger {
 public:
  /// `log` is rate-limited, because a node that catches up replays all past changes.
  explicit MemberLogger(std::function<void(const std::string&)> log) : limiter_(std::move(log)) {}

  /// Logs the changes since the last call. The first table is not logged. Call it often.
  void Poll(const Members& members);

 private:
  void LogMemberChange(const Member& member, const Member* before);

  net::WarnLimiter limiter_;
  Members last_members_;
  // Logged only when the change is done, because until then it may be lost with the leader.
  std::vector<NodeId> new_voters_;
};

}  // namespace cairn::node
