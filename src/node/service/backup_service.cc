#include "node/service/backup_service.h"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "base/common/coding.h"
#include "base/common/limits.h"
#include "base/system/clock.h"
#include "formats/backup/format.h"
#include "storage/files/files.h"

namespace cairn::node {
namespace {

constexpr std::size_t kBackupRecordBytes = 24;
/// Each block costs a RocksDB iterator step, however small it is.
constexpr std::size_t kMaxBackupBlocks = 1024;
constexpr Micros kBackupHoldTime = 60 * kSecond;
/// Beyond this number, the backup that has been idle longest stops holding the base.
constexpr std::size_t kMaxBackupHolds = 64;

}  // namespace

bool BackupThrottle::Postpone(engine::InboundCall& call, Micros now) {
  if (limiter_.IsDue(now)) {
    return false;
  }
  postponed_.push_back(std::move(call));
  return true;
}

std::vector<engine::InboundCall> BackupThrottle::TakeDue(Micros now) {
  return limiter_.IsDue(now) ? std::exchange(postponed_, {}) : std::vector<engine::InboundCall>();
}

void BackupThrottle::RecordCall(Micros time, Slot applied, Micros now) {
  limiter_ = {};
  if (std::exchange(applied_, applied) != applied) {
    limiter_.RecordWork(now, now + time);
  }
}

BackupService::BackupService(replica::Replica* replica, const DurableState* durable)
    : replica_(replica), durable_(durable), path_(durable->directory.Sub("last-backup")) {
  const Result<std::string> note = storage::ReadSmallFile(path_, kBackupRecordBytes);
  Reader reader(note.ok() ? std::string_view(note.value()) : std::string_view());
  const Slot slot = reader.U64();
  const std::uint64_t seconds = reader.U64();
  if (reader.U64() == ~(slot + seconds) && reader.AtEnd()) {
    last_backup_slot_ = slot;
    last_backup_seconds_ = seconds;
  }
}

Result<api::BackupPart> BackupService::Serve(const api::BackupCall& call, Micros now) {
  HoldBase(call.backup, now);
  switch (call.step) {
    case api::BackupCall::Step::kBlocks:
      return ServeBlocks(call.first, call.last);
    case api::BackupCall::Step::kHeads:
      return ServeHeads(call.first, call.last);
    case api::BackupCall::Step::kIndex:
    case api::BackupCall::Step::kParts:
      return ServeBase(call);
    case api::BackupCall::Step::kDone:
      break;
  }
  holds_.erase(call.backup);
  return RecordCompletion(call.last);
}

void BackupService::HoldBase(std::uint64_t backup, Micros now) {
  holds_[backup] = now;
  if (holds_.size() > kMaxBackupHolds) {
    holds_.erase(
        std::ranges::min_element(holds_, {}, [](const auto& hold) { return hold.second; }));
  }
}

bool BackupService::IsHoldingBase(Micros now) const {
  return std::ranges::any_of(
      holds_, [now](const auto& hold) { return now < hold.second + kBackupHoldTime; });
}

Result<api::BackupPart> BackupService::ServeBase(const api::BackupCall& call) const {
  const std::shared_ptr<storage::CheckpointFile> file = durable_->base->get();
  if (file == nullptr || file->index()->slot() != call.base) {
    return Status::Unavailable("the base of this node is at slot " +
                               std::to_string(durable_->base->slot()) + ", not at slot " +
                               std::to_string(call.base));
  }
  const std::string_view index = file->index()->bytes();
  const bool wants_index = call.step == api::BackupCall::Step::kIndex;
  if (call.first > call.last || call.last >= (wants_index ? backup::IndexChunkCount(index.size())
                                                          : file->index()->part_count())) {
    return Status::Usage("the base has no such pieces");
  }
  Writer chunks;
  if (wants_index) {
    chunks.String(index.substr(call.first * backup::kIndexChunkBytes, backup::kIndexChunkBytes));
    return api::BackupPart{chunks.Take()};
  }
  for (std::size_t part = call.first; part <= call.last; ++part) {
    const std::size_t bytes = chunks.bytes().size() + file->index()->PartLength(part);
    if (part > call.first && bytes > kMaxCatchUpBytes) {
      break;
    }
    // A part has at most 64 KiB plus one row, so it is smaller than the largest block.
    const Result<std::string> read = bytes <= kMaxEncodedBlockBytes
                                         ? file->reader().ReadPart(part)
                                         : Status::Other("a part of the base exceeds a reply");
    if (!read.ok()) {
      return Status::Unavailable(read.status().message());  // Corruption also triggers a repair.
    }
    chunks.String(read.value());
  }
  return api::BackupPart{chunks.Take()};
}

Result<api::BackupPart> BackupService::ServeBlocks(Slot first, Slot last) const {
  if (first > last) {
    return Status::Usage("the range of blocks ends before it begins");
  }
  if (first < durable_->ledger->base()) {
    return Status(Code::kCompacted, DescribePrunedBlocks(*durable_));
  }
  const Slot decided = replica_->DecidedOnDisk();
  if (first > decided) {
    return Status::Unavailable("this node has not reached slot " + std::to_string(first) +
                               "; its newest is " + std::to_string(decided));
  }
  Result<std::string> blocks = durable_->ledger->ReadEncoded(first, std::min(last, decided),
                                                             kMaxBackupBlocks, kMaxCatchUpBytes);
  if (!blocks.ok()) {
    return Status::Unavailable(blocks.status().message());  // Corruption also triggers a repair.
  }
  return api::BackupPart{std::move(blocks).value()};
}

Result<api::BackupPart> BackupService::ServeHeads(Slot first, Slot last) const {
  if (replica_->heads().unreadable_slot() != 0) {
    return Status::Unavailable("this node lacks a block that names the keys of the members");
  }
  Writer notes;
  for (const replica::HeadToKeep& head : replica_->heads().kept_heads()) {
    if (head.size >= first && head.size <= last && notes.bytes().size() < kMaxCatchUpBytes) {
      notes.String(head.note);
    }
  }
  const std::shared_ptr<storage::CheckpointFile> file = durable_->base->get();
  if (file == nullptr) {
    return api::BackupPart{notes.Take()};
  }
  const checkpoint::Index& index = *file->index();
  return api::BackupPart{notes.Take(), index.slot(), index.digest(), index.bytes().size()};
}

Result<api::BackupPart> BackupService::RecordCompletion(Slot last) {
  if (last == 0) {
    return Status::Usage("no backup ends at slot 0");
  }
  if (replica_->has_stopped_voting()) {
    return Status::Unavailable("this node has lost files, so it records no backup");
  }
  const std::uint64_t seconds = system::WallNow() / kSecond;
  if (last == last_backup_slot_ && last_backup_seconds_ == seconds) {
    return api::BackupPart{};
  }
  last_backup_slot_ = last;
  last_backup_seconds_ = seconds;
  const storage::FileDescriptor file(::open(path_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  const Status written =
      file.valid()
          ? storage::WriteAt(file, path_,
                             Writer().U64(last).U64(seconds).U64(~(last + seconds)).bytes(), 0)
          : storage::SystemError("open", path_, errno);
  return written.ok() ? Result<api::BackupPart>(api::BackupPart{}) : written;
}

void BackupService::AddToReport(api::StatusReport* report) const {
  if (!last_backup_seconds_ && durable_->machine->applied() > 0) {
    if (const Result<BlockPtr> formed = durable_->ledger->Read(1); formed.ok()) {
      last_backup_seconds_ = formed.value()->header.time / kSecond;
    }
  }
  if (last_backup_seconds_) {
    report->backup_age =
        std::max(system::WallNow() / kSecond, *last_backup_seconds_) - *last_backup_seconds_;
  }
  report->backup_slot = last_backup_slot_;
}

}  // namespace cairn::node
