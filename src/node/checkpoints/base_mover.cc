#include "node/checkpoints/base_mover.h"

#include <spdlog/spdlog.h>

#include <algorithm>

#include "node/background.h"
#include "node/checkpoints/archive.h"
#include "storage/directory/base.h"
#include "storage/files/files.h"
#include "text/text.h"

namespace cairn::node {
namespace {

/// A file was read back when it was written. That counts for so long.
constexpr Micros kReadBackHolds = 60 * kSecond;
constexpr Micros kFirstPauseOfAMove = kSecond;
constexpr Micros kLongestPauseOfAMove = 60 * kSecond;

Status CheckBeforeMove(const storage::CheckpointFile& file, bool reads_it,
                       const storage::CheckpointProgress& goes_on) {
  const Result<bool> exists = storage::Exists(file.path());
  if (!exists.ok()) {
    return exists.status();
  }
  if (!exists.value()) {
    return Status::Integrity(file.path() + " is missing.");
  }
  return reads_it ? file.Verify(goes_on) : Status::Ok();
}

}  // namespace

void BaseMover::Look(Micros now, Slot highest) {
  waits_for_index_ = false;
  if (const std::optional<Prepared> prepared = TakeIfDone(&preparing_)) {
    OnPrepared(*prepared, now);
  }
  const std::optional<replica::Base> base = replica_->transfer().BaseToMove();
  // After a start the replica also counts as decided what only the state's files know as such.
  if (!base || base->slot > durable_->ledger->head().decided || busy() || now < next_try_) {
    return;
  }
  if (base->slot != slot_ || !is_prepared_) {
    Prepare(base->slot, now);
  } else if (slot_ > highest && MayWaitForIndex(now)) {
    waits_for_index_ = true;
  } else if (durable_->state->WriteUpTo(generation_) &&
             storage::HoleAt(durable_->ledger->holes(), slot_) == nullptr) {
    Move(*base, now);
  }
}

bool BaseMover::MayWaitForIndex(Micros now) const {
  return now - prepared_at_ < replica::Options().base_patience && !replica_->Report().full;
}

void BaseMover::Prepare(Slot slot, Micros now) {
  HeldFiles::File file = files_->Find(slot);
  CAIRN_CHECK(file != nullptr, "the replica knows which files the node has");
  const Micros taken_at = files_->TakenAt(slot);
  slot_ = slot;
  is_prepared_ = false;
  generation_ = taken_at != 0 ? 0 : durable_->state->GenerationOfPresent();
  const bool reads_it =
      taken_at == 0 || now > taken_at + kReadBackHolds || !file->damaged().empty();
  preparing_ = InBackground([this, slot, reads_it, file = std::move(file)]() mutable {
    const storage::CheckpointProgress goes_on = [this](std::size_t) { return !stop_; };
    Prepared prepared{.file = CheckBeforeMove(*std::exchange(file, nullptr), reads_it, goes_on)};
    if (prepared.file.ok() && !archive_.empty()) {
      prepared.archive = WriteArchive(archive_, *durable_->ledger, slot, goes_on);
    }
    return prepared;
  });
}

void BaseMover::OnPrepared(const Prepared& prepared, Micros now) {
  if (files_->Find(slot_) == nullptr) {
    trouble_.clear();  // A newer checkpoint has taken its place.
  } else if (!prepared.file.ok()) {
    OnUnusableFile(prepared.file, now);
  } else if (!prepared.archive.ok()) {
    TryLater("its archive: " + prepared.archive.message(), now);
  } else {
    trouble_.clear();
    pause_ = 0;
    is_prepared_ = true;
    prepared_at_ = now;
  }
}

void BaseMover::Move(const replica::Base& base, Micros now) {
  const HeldFiles::File file = files_->Find(slot_);
  CAIRN_CHECK(file != nullptr && file->index()->digest() == base.digest,
              "the base is the checkpoint that the chain records");
  HeldFiles::File before = durable_->base->get();
  Status moved;
  wait_([&] { moved = storage::MoveBase(file, durable_->ledger.get(), durable_->base.get()); });
  is_prepared_ = false;
  if (!moved.ok()) {
    OnUnusableFile(moved, now);
    return;
  }
  replica_->transfer().SetBase(base);
  files_->OnBaseMoved(std::move(before));
  spdlog::info("has moved its base to slot {}: a checkpoint of {} replaces the blocks below it{}",
               slot_, text::SizeText(file->index()->file_bytes()),
               archive_.empty() ? "" : ", which are in " + archive_);
}

void BaseMover::OnUnusableFile(const Status& why, Micros now) {
  if (why.code() != Code::kIntegrity) {
    TryLater("its checkpoint to be readable: " + why.message(), now);
    return;
  }
  spdlog::warn("the checkpoint of slot {} does not become the base, and is deleted: {}", slot_,
               why.message());
  trouble_.clear();
  files_->Discard(slot_);
  replica_->transfer().OnFileLost(slot_);
}

void BaseMover::TryLater(std::string waits_for, Micros now) {
  if (waits_for != trouble_) {
    spdlog::error("the base stays at slot {}: it waits for {}", durable_->base->slot(), waits_for);
  }
  trouble_ = std::move(waits_for);
  pause_ = std::clamp(2 * pause_, kFirstPauseOfAMove, kLongestPauseOfAMove);
  next_try_ = now + pause_;
}

std::string BaseMover::waits_for() const {
  if (waits_for_index_) {
    return "its index of versions to reach slot " + std::to_string(slot_);
  }
  if (!trouble_.empty() || !busy()) {
    return trouble_;
  }
  return archive_.empty() ? "the check of its checkpoint" : "its archive to be written";
}

}  // namespace cairn::node
