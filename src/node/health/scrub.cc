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

constexpr Slot kBlocksAStep = 64;

}  // namespace

Scrub::Scrub(const storage::Ledger* ledger, const storage::State* state, const paxos::Log& log,
             double rest_seconds, const storage::BaseFile* base)
    : ledger_(ledger),
      state_(state),
      base_(base),
      rest_seconds_(rest_seconds),
      top_(log.first()),
      hash_(log.At(log.first())->hash) {
  SetTop(log);
  thread_ = std::thread([this] { Run(); });
}

Scrub::~Scrub() {
  {
    const std::lock_guard lock(mutex_);
    leave_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

void Scrub::SetTop(const paxos::Log& log) {
  const Slot durable = ledger_->head().decided;
  // If the block is no longer in memory, the next pass starts where the last one did.
  if (const BlockPtr block = log.At(durable)) {
    const std::lock_guard lock(mutex_);
    top_ = durable;
    hash_ = block->hash;
  }
}

std::optional<Scrub::Damage> Scrub::TakeDamage() {
  const std::lock_guard lock(mutex_);
  if (const std::optional<Status> met = ledger_->damage(); met && !damage_) {
    return Damage{false, *met};
  }
  return std::exchange(damage_, std::nullopt);
}

bool Scrub::Pause(double seconds) {
  std::unique_lock lock(mutex_);
  return !changed_.wait_for(lock, std::chrono::duration<double>(seconds),
                            [this] { return leave_; });
}

bool Scrub::Rest(std::size_t bytes, Micros began) {
  const double took = static_cast<double>(system::MonotonicNow() - began) / 1e6;
  const double rate = passes_ == 0 ? kScrubFirstBytesASecond : kScrubBytesASecond;
  const double share = passes_ == 0 ? 3 : 30;
  return Pause(std::max(static_cast<double>(bytes) / rate, took * share));
}

void Scrub::Run() {
  while (Pass() && Pause(rest_seconds_)) {
  }
}

std::optional<Status> Scrub::trouble() const {
  const std::lock_guard lock(mutex_);
  return trouble_;
}

bool Scrub::Judge(bool of_state, const Status& problem) {
  const std::lock_guard lock(mutex_);
  if (problem.code() == Code::kIntegrity) {
    damage_ = Damage{of_state, problem};
    return false;
  }
  trouble_ = problem;
  pass_had_trouble_ = true;
  return true;
}

bool Scrub::Pass() {
  Slot top = 0;
  Hash hash;
  {
    const std::lock_guard lock(mutex_);
    top = top_;
    hash = hash_;
    pass_had_trouble_ = false;
  }
  if (!WalkChain(top, hash)) {
    return false;
  }
  bool leaves = false;
  Micros began = system::MonotonicNow();
  const auto goes_on = [&](std::size_t bytes) {
    leaves = !Rest(bytes, began);
    began = system::MonotonicNow();
    return !leaves;
  };
  if (const Status status = ledger_->VerifyIndexes([&] { return goes_on(0); });
      leaves || (!status.ok() && !Judge(false, status))) {
    return false;
  }
  VerifyBase(goes_on);
  if (leaves) {
    return false;
  }
  if (const Status status = state_->VerifyFiles(goes_on);
      leaves || (!status.ok() && !Judge(true, status))) {
    return false;
  }
  const std::lock_guard lock(mutex_);
  if (!pass_had_trouble_) {
    trouble_.reset();
    ++passes_;
  }
  return true;
}

void Scrub::VerifyBase(const storage::CheckpointProgress& goes_on) {
  const std::shared_ptr<storage::CheckpointFile> file = base_ == nullptr ? nullptr : base_->get();
  if (file == nullptr) {
    return;
  }
  // Stop if the base moves, because the old file stays on the disk while this thread reads it.
  Status status = file->Verify(
      [&](std::size_t bytes) { return goes_on(bytes) && base_->slot() == file->index()->slot(); });
  if (status.code() == Code::kIntegrity) {
    // The damage may be outside the parts, in the index, which this node still has in memory.
    spdlog::warn(status.message());
    status = file->RewriteIndex();
  }
  if (!status.ok() && status.code() != Code::kUnavailable) {
    (void)Judge(false, Status::Other(status.message()));
  }
}

bool Scrub::WalkChain(Slot top, const Hash& hash) {
  const Slot lowest = std::max<Slot>(ledger_->base(), 1);
  all_ = top + 1 - std::min(top + 1, lowest);
  verified_ = 0;
  std::optional<Hash> known = hash;
  for (Slot last = top; last >= lowest;) {
    Slot first = last - std::min(last - lowest, kBlocksAStep - 1);
    const Micros began = system::MonotonicNow();
    const storage::Ledger::Checked checked = ledger_->Check(first, last, known);
    known = checked.below;
    if (checked.highest_bad) {
      if (!Judge(false, checked.problem)) {
        return false;
      }
      first = *checked.highest_bad;  // The blocks below may be damaged too, so check them again.
      known.reset();
    }
    verified_ += last - first + 1;
    last = first - 1;
    if (!Rest(checked.bytes, began)) {
      return false;
    }
  }
  return true;
}

}  // namespace cairn::node
