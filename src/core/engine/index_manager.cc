#include "core/engine/index_manager.h"

#include <algorithm>
#include <utility>

#include "base/common/check.h"
#include "base/common/return_if_error.h"
#include "base/text/text.h"

namespace cairn::engine {
namespace {

/// After this time, a call that waits for the index gets an error that reports the progress.
constexpr Micros kIndexTimeout = 2 * kSecond;
/// How long base moves wait for the index after a call needed it. Each move would restart seeding.
constexpr Micros kIndexNeededDuration = 600 * kSecond;
constexpr Micros kKeepCurrentDuration = 5 * kSecond;
constexpr Micros kIndexPollInterval = kSecond / 20;
/// An index that lags by this many revisions defers its compactions until it has caught up: each
/// file spans all keys, so each compaction rewrites the whole index.
constexpr Revision kDeferCompactionLag = 25'000;
/// The sweep takes one step per this many new revisions, so that it keeps up with the garbage.
constexpr Revision kRevisionsPerSweep = kv::kSweepRowsPerStep / 4;

}  // namespace

IndexManager::IndexManager(const Environment* env, RangeReplies* replies)
    : env_(env),
      replies_(replies),
      history_(env->machine, &index_, std::bind_front(&Storage::ReadBlock, env->storage),
               std::bind_front(&Storage::ReadBlockBytes, env->storage)),
      reclaimed_base_(env->storage->Base().slot) {
  history_.SetBase(env->storage->Base());
}

bool IndexManager::Open() {
  if (env_->storage->IsIndexBusy()) {
    return false;
  }
  Status status = OpenStored();
  if (status.code() == Code::kIntegrity) {
    status = env_->storage->DiscardIndex();
    status = status.ok() ? OpenStored() : status;
  }
  if (!status.ok() && status.code() != Code::kUnavailable) {
    // Do not retry until the next call.
    read_error_ = status;
    is_history_used_ = false;
    needed_until_ = keep_current_until_ = 0;
    for (WaitingCall& waiting : std::exchange(waiting_, {})) {
      replies_->EndWait(std::move(waiting.call), status);
    }
  }
  return status.ok();
}

void IndexManager::DeleteIfOutdated() {
  // Seeding restarts after each move of the base, so it might never finish.
  const Slot base = env_->storage->Base().slot;
  const bool is_outdated = table_ == nullptr
                               ? reclaimed_base_ != base
                               : base_at_open_ != base && index_.slot() < base && !IsNeeded();
  if (is_outdated && !env_->storage->IsIndexBusy()) {
    table_ = nullptr;
    index_ = kv::VersionIndex(&empty_table_);
    defers_compactions_ = false;
    reclaimed_base_ = base;
    env_->storage->DeleteIndex();
  }
}

Status IndexManager::OpenStored() {
  Storage* const storage = env_->storage;
  const Result<kv::Table*> table = storage->OpenIndex();
  CAIRN_RETURN_IF_ERROR(table.status());
  if (!kv::VersionIndex::IsSupportedFormat(*table.value())) {
    return Status::Integrity("the index of versions has an unknown format");
  }
  kv::VersionIndex index(table.value(), env_->sizes.filter_bits);
  const Slot base = storage->Base().slot;
  bool matches = index.floor() <= base && index.slot() <= env_->machine->applied();
  if (matches && index.slot() > 0 && index.slot() >= base) {  // Seeding replaces a lower index.
    const Result<BlockPtr> block = storage->ReadBlock(index.slot());
    if (block.status().code() == Code::kOther) {
      return block.status();
    }
    matches = block.ok() && block.value()->hash == index.hash();
  }
  if (!matches) {
    return Status::Integrity("the index of versions does not match the chain");
  }
  // The last process run may have ended before the files shrank. A new index has nothing to free.
  reclaimed_base_ = index.slot() == 0 && index.floor() == 0 ? base : 0;
  table_ = table.value();
  index_ = std::move(index);
  base_at_open_ = base;
  return Status::Ok();
}

Result<api::RangePart> IndexManager::Read(const api::RangeCall& range, const kv::PartLimits& limits,
                                          const TimeIsUp& time_is_up, const kv::KeyFilter& filter) {
  is_history_used_ = true;
  CAIRN_CHECK(base_slot() == env_->storage->Base().slot, "Poll has followed the base");
  const Micros now = env_->clock->Now();
  Result<api::RangePart> part = history_.Read(range, limits, filter);
  const bool lags = IsLagError(part.status());
  if (!lags) {
    return part;
  }
  if (range.with_previous) {  // The next previous values will probably need the index too.
    KeepCurrent();
  }
  needed_until_ = now + kIndexNeededDuration;
  // While other calls wait, only Poll extends the index, so that more calls don't lengthen a turn.
  if (waiting_.empty() && CatchUp(time_is_up)) {
    return history_.Read(range, limits, filter);
  }
  // A watch may succeed without the index, even if the index can't read its next block.
  return range.view == api::View::kChanges ? part.status() : LagError();
}

void IndexManager::KeepCurrent() {
  keep_current_until_ = env_->clock->Now() + kKeepCurrentDuration;
}

bool IndexManager::IsLagError(const Status& status) const {
  return status.code() == Code::kUnavailable && index_.slot() < env_->machine->applied();
}

std::size_t IndexManager::WaitOrRefuse(InboundCall& call, const Status& error) {
  if (!IsLagError(error)) {
    return replies_->Refuse(call, error);
  }
  if (replies_->BeginWait(call)) {
    waiting_.push_back({std::move(call), env_->clock->Now() + kIndexTimeout});
  }
  return kSmallReplyBytes;
}

void IndexManager::Poll(Micros now, const TimeIsUp& time_is_up) {
  const kv::Base& base = env_->storage->Base();
  read_error_ = Status::Ok();
  needed_until_ = now < needed_until_ ? needed_until_ : 0;
  if (base_slot() != base.slot) {
    history_.SetBase(base);
  }
  DeleteIfOutdated();
  if (table_ != nullptr) {
    SweepAndShrink(time_is_up);
  }
  if ((!waiting_.empty() || now < keep_current_until_ || DelaysBase()) && CatchUp(time_is_up)) {
    for (WaitingCall& waiting : std::exchange(waiting_, {})) {
      replies_->EndWait(std::move(waiting.call));
    }
  }
  if (now >= next_poll_) {
    next_poll_ = now + kIndexPollInterval;
    PollWaiting(now);
  }
}

void IndexManager::BuildAhead(const TimeIsUp& time_is_up) {
  for (bool more = is_history_used_ && CatchUp(time_is_up); more;) {
    more = SweepOnce() && !time_is_up();
  }
}

bool IndexManager::CatchUp(const TimeIsUp& time_is_up) {
  const kv::StateMachine& machine = *env_->machine;
  if (table_ == nullptr && !Open()) {
    return false;
  }
  if (index_.revision() + kDeferCompactionLag < machine.revision() &&
      !std::exchange(defers_compactions_, true)) {
    env_->storage->DeferIndexCompactions(true);
  }
  for (bool more = true; more && index_.slot() < machine.applied() && !table_->MayWait();) {
    read_error_ = Extend();
    more = read_error_.ok() && !time_is_up();
  }
  const bool has_caught_up = index_.slot() == machine.applied();
  if (has_caught_up && std::exchange(defers_compactions_, false)) {
    env_->storage->DeferIndexCompactions(false);
  }
  return has_caught_up;
}

Status IndexManager::Extend() {
  const Result<BlockPtr> block = env_->storage->ReadBlock(std::max(index_.slot() + 1, base_slot()));
  CAIRN_RETURN_IF_ERROR(block.status());
  if (index_.slot() < base_slot()) {
    return index_.Seed(history_.base(), block.value()->hash, env_->sizes.sweep_rows_per_step);
  }
  index_.AddStep(*block.value(), *env_->machine);
  return Status::Ok();
}

bool IndexManager::SweepOnce() {
  // Let a due shrink go first, or a base that moves during each pass would postpone it forever.
  if (!IsSweeping() || index_.slot() < base_slot() || IsReclaimDue() || table_->MayWait()) {
    return false;
  }
  index_.Sweep(base_slot(), env_->sizes.sweep_rows_per_step);
  return true;
}

void IndexManager::SweepAndShrink(const TimeIsUp& time_is_up) {
  while (SweepOnce() && (swept_up_to_ += kRevisionsPerSweep) < index_.revision() && !time_is_up()) {
  }
  swept_up_to_ = IsSweeping() ? std::min(swept_up_to_, index_.revision()) : index_.revision();
  if (IsReclaimDue()) {
    reclaimed_base_ = index_.floor();
    env_->storage->ShrinkIndex();
  }
}

bool IndexManager::IsReclaimDue() const {
  return index_.floor() > reclaimed_base_ && index_.IsSwept(index_.floor()) &&
         !env_->storage->IsIndexBusy();
}

bool IndexManager::IsSweeping() const {
  return table_ != nullptr && !index_.IsSwept(base_slot()) && read_error_.ok();
}

bool IndexManager::IsReclaiming() const {
  return reclaimed_base_ != env_->storage->Base().slot || env_->storage->IsIndexBusy();
}

Slot IndexManager::HighestBase() const {
  // An index that can't read its base must not delay the next base, which may repair it.
  return needed_until_ != 0 && read_error_.ok() ? index_.slot() : ~Slot{0};
}

bool IndexManager::DelaysBase() const {
  return HighestBase() < env_->machine->retention().agreed.slot;
}

void IndexManager::PollWaiting(Micros now) {
  const api::RangeCall* newest_watch = nullptr;
  for (WaitingCall& waiting : waiting_) {
    const api::RangeCall& range = RangeOf(waiting.call);
    if (range.view == api::View::kChanges &&
        (newest_watch == nullptr || range.revision > newest_watch->revision)) {
      newest_watch = &range;
    }
  }
  // Each attempt loads more blocks, so a watch of recent changes soon succeeds without the index.
  const bool retries_watches =
      newest_watch != nullptr && !env_->machine->paused() && history_.Read(*newest_watch).ok();
  for (WaitingCall& waiting : std::exchange(waiting_, {})) {
    const bool is_watch = RangeOf(waiting.call).view == api::View::kChanges;
    if (is_watch && retries_watches) {
      replies_->EndWait(std::move(waiting.call));
    } else if (now >= waiting.deadline || (!is_watch && !read_error_.ok())) {
      replies_->EndWait(std::move(waiting.call), LagError());
    } else {
      waiting_.push_back(std::move(waiting));
    }
  }
}

Status IndexManager::LagError() const {
  if (!read_error_.ok()) {
    return read_error_;
  }
  const std::string progress =
      index_.slot() < base_slot()
          ? "it is reading the checkpoint of slot " + text::CountText(base_slot())
          : text::CountText(index_.slot()) + " of " + text::CountText(env_->machine->applied()) +
                " blocks";
  return Status::Unavailable(
      "node " + std::to_string(env_->node) + " is building its index of versions: " + progress +
      "; on a large store that takes minutes, so retry with a longer timeout");
}

}  // namespace cairn::engine
