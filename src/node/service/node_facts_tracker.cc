#include "node/service/node_facts_tracker.h"

#include <algorithm>

#include "base/common/retention.h"
#include "core/chain/closing.h"

namespace cairn::node {
namespace {

/// The replica's status is too costly to compute in each turn.
constexpr Micros kLeaderPollInterval = 50'000;
/// The last block that an import writes. It names the signers, so pruning keeps it.
constexpr Slot kLastImportedSlot = 3;

}  // namespace

void TrackLeader(const api::ReplicaStatus& status, Micros now, ports::NodeFacts* facts) {
  const auto track = [now](bool holds, Micros* since) {
    *since = !holds ? 0 : *since == 0 ? now : *since;
  };
  track(!status.quorum, &facts->leaderless_since);
  track(!status.quorum || (status.full && status.tip < status.goal), &facts->stalled_since);
}

void NodeFactsTracker::ReadImportTime() {
  // An imported cluster always has a base.
  if (import_time_ || durable_->ledger->base() == 0 ||
      durable_->machine->applied() < kLastImportedSlot) {
    return;
  }
  const Result<BlockPtr> block = durable_->ledger->Read(kLastImportedSlot);
  const auto is_import = [](const Request& request) {
    const std::optional<PruneRecord> record = ParsePruneRequest(request);
    return record && record->imported;
  };
  if (block.ok()) {
    import_time_ =
        std::ranges::any_of(block.value()->requests, is_import) ? block.value()->header.time : 0;
  } else if (block.status().code() == Code::kCompacted) {
    import_time_ = 0;
  }
}

void NodeFactsTracker::ReadClosingTime() {
  const std::vector<kv::Skip>& skips = durable_->machine->skips().all();
  if (skips.empty() || skips.back().slot == closing_slot_) {
    return;
  }
  // Pruning drops the block only if it names no signers. Its revision then came from the clock.
  const Result<BlockPtr> closing = durable_->ledger->Read(skips.back().slot);
  if (closing.ok() || closing.status().code() == Code::kCompacted) {
    closing_slot_ = skips.back().slot;
    closing_time_ =
        closing.ok() ? closing.value()->header.time : chain::TimeOfRevision(skips.back().to);
  }
}

Micros NodeFactsTracker::EraStartTime() const {
  const std::vector<kv::Skip>& skips = durable_->machine->skips().all();
  return std::max<Micros>(
      {import_time_.value_or(0), closing_time_, skips.empty() ? 0 : skips.back().to});
}

bool NodeFactsTracker::Update(bool leaving, Micros now) {
  const ports::NodeFacts before = facts_;
  if (now >= next_poll_ || facts_.leader != replica_->LeaderHint()) {
    next_poll_ = now + kLeaderPollInterval;
    TrackLeader(replica_->Report(), now, &facts_);
    ReadImportTime();
    ReadClosingTime();
  }
  const kv::StateMachine& machine = *durable_->machine;
  const Member* const own = machine.members().Find(durable_->directory.identity().node);
  facts_.term = EraStartTime() + replica_->acceptor().promised().round;
  facts_.leader = replica_->LeaderHint();
  facts_.revision = machine.revision();
  facts_.compacted = machine.compacted();
  facts_.leaving = leaving;
  facts_.retains_all = machine.retention().policy.kind == RetentionPolicy::Kind::kAll;
  facts_.pruned_revision = machine.retention().agreed.revision;
  facts_.members_at = machine.members().changed_slot;
  facts_.added_slot = own == nullptr ? 0 : own->added_slot;
  return facts_ != before;
}

}  // namespace cairn::node
