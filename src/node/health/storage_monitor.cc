#include "node/health/storage_monitor.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <utility>

#include "base/system/log_context.h"
#include "storage/checkpoints/checkpoint_folder.h"
#include "storage/directory/identity.h"
#include "storage/directory/open_or_salvage.h"
#include "storage/files/lost_files.h"
#include "storage/files/tracked_files.h"

namespace cairn::node {
namespace {

using storage::DamagedPart;

/// A read error stays in the status for this long after it last occurred.
constexpr Micros kReadErrorNoteDuration = 60'000'000;
constexpr Micros kFileCheckInterval = kSecond / 2;
/// Checking this many files takes about a millisecond.
constexpr std::size_t kFilesPerCheck = 512;

}  // namespace

StorageMonitor::StorageMonitor(replica::Replica* replica, DurableState* durable, bool keeps_reserve)
    : replica_(replica),
      durable_(durable),
      keeps_reserve_(keeps_reserve),
      disk_(durable->directory.path()),
      scrub_(durable->ledger.get(), durable->state.get(), replica->acceptor().log(),
             kScrubRestSeconds, durable->base.get()),
      state_(&replica->comparison(), durable->state.get()) {}

void StorageMonitor::Poll(Micros now, bool simulate_full, std::uint64_t extra_reserve) {
  if (PollFiles(now); !loss_.empty()) {
    return;
  }
  const auto warn = [](const std::string& line) { spdlog::warn(line); };
  const replica::DiskSpace space = disk_.CheckFreeSpace(now, extra_reserve);
  replica_->SetRoom(simulate_full    ? replica::DiskSpace::kReserveOnly
                    : keeps_reserve_ ? space
                                     : replica::DiskSpace::kAvailable);
  if (auto warning = disk_.CheckLatency(now)) {
    spdlog::warn(*warning);
    slow_disk_warning_ = std::move(warning);
  }
  scrub_.SetTop(replica_->acceptor().log());
  if (const auto damage = scrub_.TakeDamage()) {
    OnDamage(damage->in_state ? DamagedPart::kState : DamagedPart::kLedger,
             damage->problem.message());
  } else if (const Status hashed = state_.Poll(); !hashed.ok()) {
    OnDamage(DamagedPart::kState, hashed.message());
  }
  if (const auto error = scrub_.read_error()) {
    OnReadError(*error, now);
  } else if (now - read_error_at_ > kReadErrorNoteDuration) {
    read_error_.reset();
  }
  if (durable_->reload_slot != 0 && durable_->ledger->base() >= durable_->reload_slot) {
    RequestRestart("has the checkpoint of the quorum as its base, and loads its state from that");
  }
  if (const auto& reason = replica_->exit_reason();
      reason && reason->kind == replica::ExitReason::Kind::kStaleDisk) {
    const system::ScopedLogPeers log_peer{reason->peer};
    RequestRestart(reason->message,
                   storage::RenewIncarnation(&durable_->directory, durable_->ledger.get(),
                                             reason->message, warn));
  }
}

void StorageMonitor::OnCommit(Micros took) {
  disk_.RecordSync(took);
  NoteLostFile(storage::FindLostCommitFile());
}

bool StorageMonitor::NoteLostFile(const std::string& path) {
  if (!path.empty() && loss_.empty()) {
    replica_->StopVoting();
    lost_path_ = path;
    check_files_at_ = 0;
    loss_ = "FILES LOST: " + path + " was deleted, moved or replaced, so this node does not vote";
    spdlog::error(loss_);
  }
  return !loss_.empty();
}

void StorageMonitor::PollFiles(Micros now) {
  if (now < check_files_at_ || replica_->leaving()) {
    return;  // A stop restores the files itself.
  }
  const bool is_lost = NoteLostFile(storage::FindLostFile(kFilesPerCheck));
  check_files_at_ = now + kFileCheckInterval;
  // Wait until the losses end, because they may be the beginning of a deliberate wipe.
  if (const std::size_t count = is_lost ? storage::CountLostFiles() : 0;
      !is_lost || std::exchange(lost_count_, count) != count) {
    return;
  }
  durable_->ledger->FinishCommit();
  if (const Status restored = storage::RestoreLostFiles(); restored.ok()) {
    RequestRestart("has saved its data after the loss of " + lost_path_);
  } else if (const std::string text = fmt::format(
                 "FILES LOST: {} was deleted, moved or replaced, and node {} can't restore it: {} "
                 "It does not vote. Before you stop it, put the files back, or run `cairn backup`",
                 lost_path_, durable_->directory.identity().node, restored.message());
             std::exchange(loss_, text) != text) {
    spdlog::error(loss_);
  }
}

void StorageMonitor::AddLoss(api::ReplicaStatus* status) const {
  if (!loss_.empty()) {
    status->words = loss_;
    status->quorum = status->full = false;
    status->out_of_space.clear();
  }
}

void StorageMonitor::OnReadError(const Status& problem, Micros now) {
  if (problem.code() == Code::kIntegrity) {
    OnDamage(DamagedPart::kLedger, problem.message());
    return;
  }
  read_error_at_ = now;
  if (read_error_ != problem.message()) {
    read_error_ = problem.message();
    spdlog::warn("{} There is no sign of damage, so the node tries again.", *read_error_);
  }
}

void StorageMonitor::OnDamage(DamagedPart part, const std::string& reason, Slot slot) {
  if (!replica_->exit_reason() && NoteLostFile(storage::FindLostFile())) {
    return;  // A lost file looks like damage.
  }
  RequestRestart(storage::HandleDamage(durable_->directory.path(), part, reason, slot).message);
}

void StorageMonitor::RequestRestart(const std::string& why, const Status& prepared) {
  restart_reason_ = prepared.ok() ? why : prepared.message();
}

void StorageMonitor::OnNewBase() {
  RequestRestart("has installed the checkpoint of slot " +
                 std::to_string(durable_->ledger->base()) + " as its base");
}

void StorageMonitor::OnWrongState(Slot slot) {
  const std::string& path = durable_->directory.path();
  // The digest also differs if the file's index was corrupted after an earlier run wrote it.
  const auto file = storage::CheckpointFile::Open(path, slot, {});
  if (const Status read = file.ok() ? file.value()->Verify() : file.status();
      slot != 0 && read.code() == Code::kIntegrity) {
    OnDamage(DamagedPart::kCheckpoint, read.message(), slot);
    return;
  }
  // The directory is changed before the log line, so that a crash can't undo what the line reports.
  OnDamage(DamagedPart::kWrongState, "its state differs from that of other nodes, and is rebuilt",
           slot);
  if (const NodeId contester = replica_->comparison().contested_by(); contester != 0) {
    spdlog::error(
        "ITS STATE DIFFERS from the state that node {} has just rebuilt from the chain, so its "
        "earlier answers may have been wrong. It keeps the state in {}/quarantine, and rebuilds",
        contester, path);
    return;
  }
  spdlog::error(
      "ITS STATE DIFFERS: its {} has another digest than that of a quorum, so its earlier answers "
      "may have been wrong. It keeps the state in {}/quarantine, and rebuilds. Check this "
      "machine's memory and disk",
      slot != 0                              ? "checkpoint of slot " + std::to_string(slot)
      : replica_->comparison().is_outvoted() ? "state"
                                             : "answer for a proof",
      path);
}

void StorageMonitor::Wipe() {
  const std::string why = "this node was told to wipe its disk";
  durable_->ledger->FinishCommit();
  const system::ScopedLogEmphasis dim(system::Emphasis::kDim);
  Status wiped = storage::DiscardLedger(
      &durable_->directory, why, [](const std::string& line) { spdlog::info(line); }, {},
      /*creates_ledger=*/false);
  if (wiped.ok()) {
    // After a crash before this, the next start finds a state without a chain and moves it away.
    wiped = storage::HandleDamage(durable_->directory.path(), DamagedPart::kState, why).status;
  }
  RequestRestart(why, wiped);
}

}  // namespace cairn::node
