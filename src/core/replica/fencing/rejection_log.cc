#include "core/replica/fencing/rejection_log.h"

#include <algorithm>

namespace cairn::replica {
namespace {

constexpr std::size_t kMaxRejectedSenders = 64;

}  // namespace

void RejectionLog::Record(const RejectedSender& sender, Micros now) {
  if (senders_.size() >= kMaxRejectedSenders && !senders_.contains({sender.node, sender.run_id})) {
    senders_.clear();  // Only hostile messages reach this limit.
  }
  SenderState& state = senders_[{sender.node, sender.run_id}];
  if (state.first_seen == 0 || now - state.last_seen > min_duration_) {
    state.first_seen = now;
  }
  state.last_seen = now;
  state.kind = sender.kind;
  if (now - state.first_seen >= min_duration_ &&
      (state.reported_at == 0 || now - state.reported_at >= kReportInterval)) {
    state.reported_at = now;
    reports_.push_back(sender);
  }
}

bool RejectionLog::IsRejected(RejectedSender::Kind kind, NodeId node, Micros now) const {
  return std::ranges::any_of(senders_, [&](const auto& entry) {
    const auto& [key, state] = entry;
    return key.first == node && state.kind == kind && now - state.last_seen <= min_duration_;
  });
}

}  // namespace cairn::replica
