#include "node/checkpoints/pruner.h"

#include <fmt/core.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "text/text.h"

namespace cairn::node {
namespace {

/// The log says why the base stays when that has lasted so long.
constexpr Micros kWaitIsToldAfter = 10 * kSecond;

}  // namespace

Pruner::Pruner(replica::Replica* replica, DurableState* durable, Metrics* metrics,
               std::string archive, BaseMover::Wait wait)
    : replica_(replica),
      durable_(durable),
      metrics_(metrics),
      files_(durable),
      keeper_(replica, durable, &files_),
      checkpointer_(replica, durable, &files_, metrics),
      erasure_(durable, archive),
      mover_(replica, durable, &files_, std::move(archive), std::move(wait)),
      space_(durable),
      meter_(durable) {}

std::vector<replica::Outbound> Pruner::Work(replica::Effects* effects) {
  checkpointer_.Work(*effects);
  space_.Work();
  erasure_.NoteOrder();
  return keeper_.Work(effects);
}

void Pruner::Look(Micros now, bool index_shrinks, Slot highest_base) {
  files_.Look();
  erasure_.Poll(now,
                !space_.sweeps() && !durable_->ledger->IsReclaiming() && !files_.is_deleting());
  // An erasure leaves nothing to shrink.
  if (!erasure_.busy()) {
    space_.Look(index_shrinks || files_.is_deleting());
  }
  keeper_.Look(now);
  checkpointer_.Look(now);
  mover_.Look(now, highest_base);
  erasure_.NoteOrder();
  meter_.Look(now);
  replica_->transfer().SetLiveBytes(meter_.use().live);
  LookAtWait(now);
}

void Pruner::LookAtWait(Micros now) {
  const Slot base = durable_->base->slot();
  const kv::Retention& retention = durable_->machine->retention();
  const std::vector<kv::Skip>& skips = durable_->machine->skips().all();
  // After a restore or recovery, no node may have the agreed file.
  const bool is_gone = !skips.empty() && skips.back().slot >= retention.agreed_at &&
                       files_.Find(retention.agreed.slot) == nullptr;
  if (retention.agreed.slot <= base || is_gone) {
    waits_since_ = 0;
  } else if (std::exchange(waits_at_, base) != base || waits_since_ == 0) {
    waits_since_ = now;
    has_said_wait_ = false;
  }
  const Micros waited = waits_since_ == 0 ? 0 : now - waits_since_;
  metrics_->Set(Figure::kPruningWaits, static_cast<double>(waited) / kSecond);
  // The mover logs its own failures.
  if (waited >= kWaitIsToldAfter && !std::exchange(has_said_wait_, true)) {
    const std::string why =
        mover_.waits_for_index() ? mover_.waits_for() : replica_->Report().pruning_waits;
    if (!why.empty()) {
      spdlog::info("the base stays at slot {}: it waits for {}", base, why);
    }
  }
}

std::uint64_t Pruner::RoomToKeep() const {
  const kv::StateMachine& machine = *durable_->machine;
  const api::DiskUse use = meter_.use();
  // If the blocks are mostly live data, a checkpoint would take about the space that it frees.
  const bool prune_would_help = machine.version() >= kThirdVersion && use.ledger > 2 * use.live;
  if (machine.retention().policy.kind == RetentionPolicy::Kind::kAll && !prune_would_help) {
    return 0;
  }
  return use.live - std::min(use.live, files_.bytes() + checkpointer_.bytes());
}

void Pruner::Describe(api::StatusReport* report) const {
  report->disk = meter_.use();
  report->differed = meter_.differed();
  if (std::string why = mover_.waits_for(); !why.empty()) {
    report->replica.pruning_waits = std::move(why);
  }
  erasure_.Describe(&report->notes);
  if (const std::optional<std::string> failure = checkpointer_.failure()) {
    report->notes.push_back(fmt::format("{} A checkpoint takes about {}.", *failure,
                                        text::SizeText(report->disk.live)));
  }
  if (const std::uint64_t kept = RoomToKeep(); report->replica.full && kept > 0) {
    report->notes.push_back(fmt::format("keeps {} free beside its reserve, for its next checkpoint",
                                        text::SizeText(kept)));
  }
}

}  // namespace cairn::node
