#include "node/health/scrub.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "base/common/limits.h"
#include "base/system/clock.h"

namespace cairn::node {
namespace {

constexpr Slot kScrubBatchBlocks = 64;

}  // namespace

Scrub::Scrub(const storage::Ledger* ledger, const storage::State* state, const paxos::Log& log,
             double interval_seconds, const storage::BaseFile* base)
    : ledger_(ledger),
      state_(state),
      base_(base),
      interval_seconds_(interval_seconds),
      top_(log.first()),
      top_hash_(log.At(log.first())->hash) {
  SetTop(log);
  thread_ = std::thread([this] { Run(); });
}

Scrub::~Scrub() {
  {
    const std::lock_guard lock(mutex_);
    stop_ = true;
  }
  stop_signal_.notify_one();
  thread_.join();
}

void Scrub::SetTop(const paxos::Log& log) {
  const Slot durable = ledger_->head().decided;
  // If the block is no longer in memory, the next pass starts where the last one did.
  if (const BlockPtr block = log.At(durable)) {
    const std::lock_guard lock(mutex_);
    top_ = durable;
    top_hash_ = block->hash;
  }
}

std::optional<Scrub::Damage> Scrub::TakeDamage() {
  const std::lock_guard lock(mutex_);
  if (const std::optional<Status> found = ledger_->damage(); found && !damage_) {
    return Damage{false, *found};
  }
  return std::exchange(damage_, std::nullopt);
}

bool Scrub::Sleep(double seconds) {
  std::unique_lock lock(mutex_);
  return !stop_signal_.wait_for(lock, std::chrono::duration<double>(seconds),
                                [this] { return stop_; });
}

bool Scrub::Throttle(std::size_t bytes, Micros began) {
  const double took = static_cast<double>(system::MonotonicNow() - began) / 1e6;
  const double rate = passes_ == 0 ? kScrubFirstBytesASecond : kScrubBytesASecond;
  const double sleep_factor = passes_ == 0 ? 3 : 30;
  return Sleep(std::max(static_cast<double>(bytes) / rate, took * sleep_factor));
}

void Scrub::Run() {
  while (RunPass() && Sleep(interval_seconds_)) {
  }
}

std::optional<Status> Scrub::read_error() const {
  const std::lock_guard lock(mutex_);
  return read_error_;
}

bool Scrub::RecordError(bool in_state, const Status& problem) {
  const std::lock_guard lock(mutex_);
  if (problem.code() == Code::kIntegrity) {
    damage_ = Damage{in_state, problem};
    return false;
  }
  read_error_ = problem;
  pass_had_error_ = true;
  return true;
}

bool Scrub::RunPass() {
  Slot top = 0;
  Hash hash;
  {
    const std::lock_guard lock(mutex_);
    top = top_;
    hash = top_hash_;
    pass_had_error_ = false;
  }
  if (!VerifyChain(top, hash)) {
    return false;
  }
  bool stopped = false;
  Micros began = system::MonotonicNow();
  const auto on_progress = [&](std::size_t bytes) {
    stopped = !Throttle(bytes, began);
    began = system::MonotonicNow();
    return !stopped;
  };
  if (const Status status = ledger_->VerifyIndexes([&] { return on_progress(0); });
      stopped || (!status.ok() && !RecordError(false, status))) {
    return false;
  }
  VerifyBase(on_progress);
  if (stopped) {
    return false;
  }
  if (const Status status = state_->VerifyFiles(on_progress);
      stopped || (!status.ok() && !RecordError(true, status))) {
    return false;
  }
  const std::lock_guard lock(mutex_);
  if (!pass_had_error_) {
    read_error_.reset();
    ++passes_;
  }
  return true;
}

void Scrub::VerifyBase(const storage::CheckpointProgress& on_progress) {
  const std::shared_ptr<storage::CheckpointFile> file = base_ == nullptr ? nullptr : base_->get();
  if (file == nullptr) {
    return;
  }
  // Stop if the base moves, because the old file stays on the disk while this thread reads it.
  Status status = file->Verify([&](std::size_t bytes) {
    return on_progress(bytes) && base_->slot() == file->index()->slot();
  });
  if (status.code() == Code::kIntegrity) {
    // The damage may be outside the parts, in the index, which this node still has in memory.
    spdlog::warn(status.message());
    status = file->RewriteIndex();
  }
  if (!status.ok() && status.code() != Code::kUnavailable) {
    (void)RecordError(false, Status::Other(status.message()));
  }
}

bool Scrub::VerifyChain(Slot top, const Hash& hash) {
  const Slot lowest = std::max<Slot>(ledger_->base(), 1);
  total_ = top + 1 - std::min(top + 1, lowest);
  verified_ = 0;
  std::optional<Hash> known = hash;
  for (Slot last = top; last >= lowest;) {
    Slot first = last - std::min(last - lowest, kScrubBatchBlocks - 1);
    const Micros began = system::MonotonicNow();
    const storage::Ledger::Checked checked = ledger_->Check(first, last, known);
    known = checked.below;
    if (checked.highest_bad) {
      if (!RecordError(false, checked.problem)) {
        return false;
      }
      first = *checked.highest_bad;  // The blocks below may be damaged too, so check them again.
      known.reset();
    }
    verified_ += last - first + 1;
    last = first - 1;
    if (!Throttle(checked.bytes, began)) {
      return false;
    }
  }
  return true;
}

}  // namespace cairn::node
