#include "node/health/memory_watch.h"

#include <spdlog/spdlog.h>

#include <utility>

#include "base/system/log_context.h"
#include "storage/checkpoints/checkpoint_folder.h"
#include "storage/directory/identity.h"
#include "storage/directory/open_or_salvage.h"

namespace cairn::node {
namespace {

using storage::DamagedPart;

/// A read error stays in the status for this long after it last occurred.
constexpr Micros kUnreadableFor = 60'000'000;

}  // namespace

MemoryWatch::MemoryWatch(replica::Replica* replica, DurableState* memory, bool keeps_reserve)
    : replica_(replica),
      memory_(memory),
      keeps_reserve_(keeps_reserve),
      disk_(memory->directory.path()),
      scrub_(memory->ledger.get(), memory->state.get(), replica->acceptor().log(),
             kScrubRestSeconds, memory->base.get()),
      state_(&replica->comparison(), memory->state.get()) {}

void MemoryWatch::Look(Micros now, bool plays_full, std::uint64_t kept) {
  const auto say = [](const std::string& line) { spdlog::warn(line); };
  const replica::Room room = disk_.LookForRoom(now, kept);
  replica_->SetRoom(plays_full       ? replica::Room::kReserve
                    : keeps_reserve_ ? room
                                     : replica::Room::kFree);
  if (auto complaint = disk_.Complaint(now)) {
    spdlog::warn(*complaint);
    slow_disk_ = std::move(complaint);
  }
  scrub_.SetTop(replica_->acceptor().log());
  if (const auto damage = scrub_.TakeDamage()) {
    OnDamage(damage->of_state ? DamagedPart::kState : DamagedPart::kLedger,
             damage->problem.message());
  } else if (const Status hashed = state_.Poll(); !hashed.ok()) {
    OnDamage(DamagedPart::kState, hashed.message());
  }
  if (const auto trouble = scrub_.trouble()) {
    OnBadRead(*trouble, now);
  } else if (now - unreadable_at_ > kUnreadableFor) {
    unreadable_.reset();
  }
  if (memory_->reloads_at != 0 && memory_->ledger->base() >= memory_->reloads_at) {
    RequestRestart("has the checkpoint of the quorum as its base, and loads its state from that");
  }
  if (const auto& reason = replica_->exit_reason();
      reason && reason->kind == replica::ExitReason::Kind::kStaleDisk) {
    const system::LogPeer about{reason->peer};
    RequestRestart(reason->message, storage::BeginAnew(&memory_->directory, memory_->ledger.get(),
                                                       reason->message, say));
  }
}

void MemoryWatch::OnBadRead(const Status& problem, Micros now) {
  if (problem.code() == Code::kIntegrity) {
    OnDamage(DamagedPart::kLedger, problem.message());
    return;
  }
  unreadable_at_ = now;
  if (unreadable_ != problem.message()) {
    unreadable_ = problem.message();
    spdlog::warn("{} There is no sign of damage, so the node tries again.", *unreadable_);
  }
}

void MemoryWatch::OnDamage(DamagedPart part, const std::string& reason, Slot slot) {
  RequestRestart(storage::HandleDamage(memory_->directory.path(), part, reason, slot).message);
}

void MemoryWatch::RequestRestart(const std::string& why, const Status& prepared) {
  must_restart_ = prepared.ok() ? why : prepared.message();
}

void MemoryWatch::OnNewBase() {
  RequestRestart("has installed the checkpoint of slot " + std::to_string(memory_->ledger->base()) +
                 " as its base");
}

void MemoryWatch::OnWrongState(Slot slot) {
  const std::string& path = memory_->directory.path();
  // The digest also differs if the file's index was corrupted after an earlier run wrote it.
  const auto file = storage::CheckpointFile::Open(path, slot, {});
  if (const Status read = file.ok() ? file.value()->Verify() : file.status();
      slot != 0 && read.code() == Code::kIntegrity) {
    OnDamage(DamagedPart::kCheckpoint, read.message(), slot);
    return;
  }
  // The directory is changed before the log line, so that a crash can't undo what the line reports.
  OnDamage(DamagedPart::kWrongState, "its state differs from that of the quorum, and is rebuilt",
           slot);
  spdlog::error(
      "ITS STATE DIFFERS: its {} has another digest than that of a quorum, so its earlier answers "
      "may have been wrong. It keeps the state in {}/quarantine, and rebuilds. Check this "
      "machine's memory and disk",
      slot != 0                              ? "checkpoint of slot " + std::to_string(slot)
      : replica_->comparison().is_outvoted() ? "state"
                                             : "answer for a proof",
      path);
}

void MemoryWatch::Wipe() {
  const std::string why = "this node was told to wipe its disk";
  memory_->ledger->FinishCommit();
  const system::LogEmphasis dim(system::Emphasis::kDim);
  Status wiped = storage::Forget(
      &memory_->directory, why, [](const std::string& line) { spdlog::info(line); }, {},
      /*makes_ledger=*/false);
  if (wiped.ok()) {
    // After a crash before this, the next start finds a state without a chain and moves it away.
    wiped = storage::HandleDamage(memory_->directory.path(), DamagedPart::kState, why).status;
  }
  RequestRestart(why, wiped);
}

}  // namespace cairn::node
