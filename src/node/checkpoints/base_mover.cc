#include "node/checkpoints/base_mover.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/text/text.h"
#include "node/checkpoints/archive.h"
#include "storage/directory/base.h"
#include "storage/files/files.h"

namespace cairn::node {
namespace {

/// A checkpoint is verified when it is written, and need not be verified again within this time.
constexpr Micros kMaxVerificationAge = 60 * kSecond;
constexpr Micros kMinMoveBackoff = kSecond;
constexpr Micros kMaxMoveBackoff = 60 * kSecond;
constexpr Micros kMoveWaitLogDelay = 10 * kSecond;

Status CheckBeforeMove(const storage::CheckpointFile& file, bool verify,
                       const storage::CheckpointProgress& on_progress) {
  const Result<bool> exists = storage::Exists(file.path());
  CAIRN_RETURN_IF_ERROR(exists.status());
  if (!exists.value()) {
    return Status::Integrity(file.path() + " is missing.");
  }
  return verify ? file.Verify(on_progress) : Status::Ok();
}

}  // namespace

BaseMover::BaseMover(replica::StateTransfer* transfer, const DurableState* durable,
                     storage::CheckpointStore* store, Options options)
    : transfer_(transfer),
      durable_(durable),
      store_(store),
      options_(std::move(options)),
      erasure_(durable, options_.archive),
      sweep_(durable->state.get()),
      freed_base_(durable->base->slot()) {}

void BaseMover::SweepEffects() {
  if (is_sweeping() && !durable_->machine->paused() && !durable_->state->MayWait()) {
    sweep_.Step(durable_->base->slot());
  }
  erasure_.CheckForRequest();
}

void BaseMover::Poll(Micros now, Slot highest_base) {
  is_waiting_for_index_ = false;
  if (step_ == Step::kPreparing && !preparer_.IsBusy()) {
    OnPrepared(now);
  }
  const std::optional<replica::Base> base = transfer_->BaseToMove();
  // After a start, the replica may know from the state's files alone that a slot is decided. The
  // move waits until the ledger records it, too.
  if (!base || base->slot > durable_->ledger->head().decided || step_ == Step::kPreparing ||
      now < retry_at_) {
    return;
  }
  if (base->slot != slot_ || step_ != Step::kPrepared) {
    Prepare(base->slot, now);
  } else if (slot_ > highest_base && MayWaitForIndex(now)) {
    is_waiting_for_index_ = true;
  } else if (durable_->state->WriteUpTo(generation_) &&
             storage::HoleAt(durable_->ledger->holes(), slot_) == nullptr) {
    Move(*base, now);
    erasure_.CheckForRequest();
  }
}

bool BaseMover::MayWaitForIndex(Micros now) const {
  return now - prepared_at_ < replica::Options().base_move_timeout && !options_.is_disk_full();
}

void BaseMover::Prepare(Slot slot, Micros now) {
  storage::CheckpointStore::File file = store_->Find(slot);
  CAIRN_CHECK(file != nullptr, "the replica knows which files the node has");
  const Micros taken_at = store_->TakenAt(slot);
  slot_ = slot;
  step_ = Step::kPreparing;
  generation_ = taken_at != 0 ? 0 : durable_->state->GenerationOfPresent();
  const bool verify =
      taken_at == 0 || now > taken_at + kMaxVerificationAge || !file->damaged_parts().empty();
  preparer_.Post([this, slot, verify, file = std::move(file)]() mutable {
    const storage::CheckpointProgress on_progress = [this](std::size_t) { return !stop_; };
    prepare_result_ = {.file = CheckBeforeMove(*std::exchange(file, nullptr), verify, on_progress)};
    if (prepare_result_.file.ok() && !options_.archive.empty()) {
      prepare_result_.archive =
          WriteArchive(options_.archive, *durable_->ledger, slot, on_progress);
    }
  });
}

void BaseMover::OnPrepared(Micros now) {
  step_ = Step::kIdle;
  if (store_->Find(slot_) == nullptr) {
    failure_.clear();  // A newer checkpoint has replaced the file.
  } else if (!prepare_result_.file.ok()) {
    OnUnusableFile(prepare_result_.file, now);
  } else if (!prepare_result_.archive.ok()) {
    RetryLater("its archive: " + prepare_result_.archive.message(), now);
  } else {
    failure_.clear();
    backoff_ = 0;
    step_ = Step::kPrepared;
    prepared_at_ = now;
  }
}

void BaseMover::Move(const replica::Base& base, Micros now) {
  const storage::CheckpointStore::File file = store_->Find(slot_);
  CAIRN_CHECK(file != nullptr && file->index()->digest() == base.digest,
              "the base is the checkpoint that the chain records");
  storage::CheckpointStore::File before = durable_->base->get();
  Status moved;
  options_.run_blocking(
      [&] { moved = storage::MoveBase(file, durable_->ledger.get(), durable_->base.get()); });
  step_ = Step::kIdle;
  if (!moved.ok()) {
    OnUnusableFile(moved, now);
    return;
  }
  transfer_->SetBase(base);
  store_->OnBaseMoved(std::move(before));
  spdlog::info("has moved its base to slot {}: a checkpoint of {} replaces the blocks below it{}",
               slot_, text::SizeText(file->index()->file_bytes()),
               options_.archive.empty() ? "" : ", which are in " + options_.archive);
}

void BaseMover::OnUnusableFile(const Status& why, Micros now) {
  if (why.code() != Code::kIntegrity) {
    RetryLater("its checkpoint to be readable: " + why.message(), now);
    return;
  }
  spdlog::warn("the checkpoint of slot {} does not become the base, and is deleted: {}", slot_,
               why.message());
  failure_.clear();
  if (const Status deleted = store_->Discard(slot_); !deleted.ok()) {
    spdlog::warn(deleted.message());
  }
  transfer_->OnFileLost(slot_);
}

void BaseMover::RetryLater(std::string wait_reason, Micros now) {
  if (wait_reason != failure_) {
    spdlog::error("the base stays at slot {}: it waits for {}", durable_->base->slot(),
                  wait_reason);
  }
  failure_ = std::move(wait_reason);
  backoff_ = std::clamp(2 * backoff_, kMinMoveBackoff, kMaxMoveBackoff);
  retry_at_ = now + backoff_;
}

void BaseMover::FreeSpace(Micros now, bool is_index_shrinking) {
  if (const Status deleted = store_->PollDeletion(durable_->ledger->base()); !deleted.ok()) {
    spdlog::warn("an old checkpoint stays until the base moves again: {}", deleted.message());
  }
  tombstones_.Poll(now);
  erasure_.Poll(now, !is_sweeping() && !durable_->ledger->IsReclaiming() && !store_->is_deleting());
  // An erasure leaves nothing to shrink.
  if (erasure_.busy()) {
    if (shrinker_ != nullptr) {
      shrinker_->CancelIfDiskIsFull();
    }
    return;
  }
  if (shrinker_ == nullptr || shrinker_->Poll()) {
    shrinker_.reset();
  } else if (!shrinker_->is_deferred()) {
    return;
  }
  const Slot base = durable_->base->slot();
  if ((shrunk_base_ == base && freed_base_ == base) || is_sweeping() ||
      durable_->ledger->IsReclaiming()) {
    return;
  }
  if (std::exchange(shrunk_base_, base) != base) {
    shrinker_ = std::make_unique<storage::StateEraser>(
        durable_->state.get(),
        storage::StateEraser::Shrink{durable_->base->get()->index()->file_bytes()});
  } else if (!is_index_shrinking && !store_->is_deleting()) {
    freed_base_ = base;
    // On failure, the ledger has already logged the error.
    if (durable_->ledger->AwaitReclaim().ok()) {
      spdlog::info("has freed the space of the blocks below slot {}", base);
    }
  }
}

Micros BaseMover::TrackWait(Micros now) {
  const Slot base = durable_->base->slot();
  const kv::Retention& retention = durable_->machine->retention();
  const std::vector<kv::Skip>& skips = durable_->machine->skips().all();
  // After a restore or recovery, no node may have the agreed file.
  const bool is_gone = !skips.empty() && skips.back().slot >= retention.agreed_at &&
                       store_->Find(retention.agreed.slot) == nullptr;
  if (retention.agreed.slot <= base || is_gone) {
    waiting_since_ = 0;
  } else if (std::exchange(waiting_base_, base) != base || waiting_since_ == 0) {
    waiting_since_ = now;
    logged_wait_ = false;
  }
  const Micros waited = waiting_since_ == 0 ? 0 : now - waiting_since_;
  // Failed attempts are logged by RetryLater.
  if (waited >= kMoveWaitLogDelay && !std::exchange(logged_wait_, true)) {
    api::ReplicaStatus status;
    transfer_->pruning().FillStatus(&status);
    const std::string why = is_waiting_for_index_ ? wait_reason() : status.pruning_waits;
    if (!why.empty()) {
      spdlog::info("the base stays at slot {}: it waits for {}", base, why);
    }
  }
  return waited;
}

void BaseMover::AddToReport(api::StatusReport* report) const {
  if (std::string why = wait_reason(); !why.empty()) {
    report->replica.pruning_waits = std::move(why);
  }
  erasure_.AddToReport(report);
}

std::string BaseMover::wait_reason() const {
  if (is_waiting_for_index_) {
    return "its index of versions to reach slot " + std::to_string(slot_);
  }
  if (!failure_.empty() || step_ != Step::kPreparing) {
    return failure_;
  }
  return options_.archive.empty() ? "the check of its checkpoint" : "its archive to be written";
}

}  // namespace cairn::node
