#include "node/health/monitors.h"

#include <spdlog/spdlog.h>

#include <algorithm>

#include "base/system/clock.h"
#include "base/system/log_context.h"

namespace cairn::node {

void Monitors::PollClock(const api::ReplicaStatus& status, Micros now) {
  if (const auto warning = clock_.Poll(status.ahead, status.skew, now)) {
    spdlog::warn(*warning);
  }
}

void Monitors::PollLinks(bool is_formed, const std::vector<NodeId>& ignored, Micros now) {
  const Members& members = replica_->members();
  const bool is_member = replica_->removed() == 0 && members.Find(self_) != nullptr;
  for (NodeId node = 1; node <= kMaxNodes; ++node) {
    const bool expected = is_member && node != self_ && members.Find(node) != nullptr &&
                          !peers_->IsCut(node) && std::ranges::count(ignored, node) == 0;
    const bool hears = expected && replica_->Hears(node);
    const system::ScopedLogPeers log_peer{node};
    if (!expected || !is_formed) {
      silence_.Forget(node);
    } else if (const auto warning = silence_.Poll(node, hears, now)) {
      spdlog::warn(*warning);
    }
    // A peer whose messages arrive but are rejected is logged by ReportRejectedSenders.
    if (!expected || (!hears && replica_->fencing().LinkTo(node) != api::LinkState::kSilent)) {
      one_way_.Forget(node);
    } else if (one_way_.Poll({node, hears, peers_->Reaches(node)}, now)) {
      spdlog::warn(DescribeOneWayLink(node));
    }
  }
}

std::string Monitors::DescribeOneWayLink(NodeId node) const {
  // `cairn member update` needs a majority. The node that has moved knows only whether its new
  // address is recorded yet.
  const bool update_helps =
      replica_->members().changed_slot != 0 &&
      (replica_->Hears(node) ? replica_->Report().quorum : settings_->has_moved());
  return one_way_.Describe(node, peers_->AddressesOf(node), update_helps);
}

void Monitors::AddLinkNotes(std::vector<std::string>* notes) const {
  for (const NodeId node : one_way_.nodes()) {
    notes->push_back(DescribeOneWayLink(node));
  }
}

void Monitors::AddHostNotes(std::vector<std::string>* notes) const {
  std::ranges::move(certificates_->Notes(), std::back_inserter(*notes));
  for (const auto& note : {storage_.slow_disk_warning(), storage_.read_error(), clock_.warning()}) {
    if (note) {
      notes->push_back(*note);
    }
  }
}

void Monitors::SetMetrics(Metrics* metrics) {
  const Scrub& scrub = storage_.scrub();
  metrics->Set(Metric::kDiskFree, storage_.disk().free_bytes());
  if (const std::uint64_t passes = scrub.passes(); passes != scrub_passes_) {
    scrub_passes_ = passes;
    metrics->Set(Metric::kScrubPasses, scrub_passes_);
    metrics->Set(Metric::kScrubTime, system::WallNow() / kSecond);
  }
  metrics->Set(Metric::kScrubVerified, scrub.verified());
  metrics->Set(Metric::kScrubBlocks, scrub.total());
}

}  // namespace cairn::node
