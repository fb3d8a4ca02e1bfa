#include "node/observe/condition_logger.h"

#include <spdlog/spdlog.h>

#include <set>
#include <utility>

#include "base/system/log_context.h"

namespace cairn::node {
namespace {

constexpr Micros kHandoverGracePeriod = 500'000;
/// A terminal shows the situation of a node without a leader only after this time.
constexpr Micros kTerminalLogDelay = kSecond;

}  // namespace

bool ConditionLogger::ShouldLog(const api::ReplicaStatus& status, Micros now) {
  if (status.leader != 0) {
    had_leader_at_ = now;
  }
  const bool between_leaders = status.leader == 0 && had_leader_at_ &&
                               now - *had_leader_at_ < kHandoverGracePeriod &&
                               status.missing.empty() && status.removed == 0 && !status.leaving;
  if (between_leaders || status.words == last_logged_) {
    return false;
  }
  last_logged_ = status.words;
  return true;
}

void ConditionLogger::LogStuckLinks(const api::StuckLinks& links) {
  if (links == stuck_) {
    return;
  }
  const std::set<NodeId> before = std::exchange(stuck_, links).Peers();
  const std::set<NodeId> peers = links.Peers();
  for (const NodeId peer : before) {
    if (!peers.contains(peer)) {
      const system::ScopedLogPeers log_peer{peer};
      spdlog::info("the link with node {} is no longer reported as stuck", peer);
    }
  }
  if (!peers.empty()) {
    const system::ScopedLogPeers log_peer{OnlyNode(peers)};
    last_logged_ = api::Describe(links);  // The summary may be the same text; don't log it twice.
    spdlog::warn(last_logged_);
  }
}

void ConditionLogger::Log(const api::ReplicaStatus& status, bool is_recovering, Micros now) {
  using system::Emphasis;
  LogStuckLinks(status.stuck);
  const system::ScopedLogPeers log_peer{status.situation_peer};
  const bool is_settled = status.leader != 0 && status.decided > 0 && !is_recovering;
  if (ShouldLog(status, now)) {
    const system::ScopedLogEmphasis emphasis(is_settled ? Emphasis::kNone : Emphasis::kDim);
    spdlog::info(status.words);
    hidden_since_ = hidden_since_.value_or(now);
  }
  if (is_settled) {
    hidden_since_.reset();
  } else if (hidden_since_ && now - *hidden_since_ >= kTerminalLogDelay) {
    const system::ScopedLogEmphasis summary(Emphasis::kSummary);
    spdlog::info(status.words);
    hidden_since_.reset();
  }
}

}  // namespace cairn::node
