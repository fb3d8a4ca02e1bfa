#pragma once
// Logs the changes of the members, a line for each, by comparing one table with the next.

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "base/common/members.h"
#include "net/wire/warn_limiter.h"

namespace cairn::node {

class MemberNews {
 public:
  /// `say` is called at a bounded rate, because a node that catches up passes all changes of the past.
  explicit MemberNews(std::function<void(const std::string&)> say) : limiter_(std::move(say)) {}

  /// Call it often. The first table is no news.
  void Look(const Members& members);

 private:
  void Compare(const Member& member, const Member* before);

  net::WarnLimiter limiter_;
  Members known_;
  // Logged when the change is done. Until then their votes may be lost with the leader.
  std::vector<NodeId> new_voters_;
};

}  // namespace cairn::node
