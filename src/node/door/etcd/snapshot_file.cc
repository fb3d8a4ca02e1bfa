#include "node/door/etcd/snapshot_file.h"

#include <algorithm>

#include "base/common/coding.h"
#include "base/common/limits.h"
#include "base/common/return_if_error.h"

namespace cairn::door::etcd {
namespace {

/// Disk space that the scratch file leaves free, because the node keeps accepting writes.
constexpr std::uint64_t kSparedBySnapshot = 2 * kDiskReserveBytes;
constexpr std::size_t kPlacesReadAtATime = 128;
constexpr std::size_t kKeysMergedAtATime = 16 * 1024;

}  // namespace

SnapshotFile::SnapshotFile(const std::string& folder, std::size_t run_keys)
    : scratch_(folder, kSparedBySnapshot), run_keys_(run_keys) {}

void SnapshotFile::AddLeases(const std::vector<api::LeaseState>& leases) {
  for (const api::LeaseState& lease : leases) {
    leases_[lease.id] = lease.seconds;
  }
}

Status SnapshotFile::AddKeys(const std::vector<api::Entry>& entries) {
  for (const api::Entry& entry : entries) {
    if (entry.lease != 0) {
      leases_.try_emplace(entry.lease, 0);
    }
    const std::string record = bolt::EncodeKeyRecord(entry);
    open_run_.push_back({entry.revision, scratch_.bytes(), record.size()});
    Status status = scratch_.Append(record);
    status = status.ok() && open_run_.size() == run_keys_ ? EndRun() : status;
    CAIRN_RETURN_IF_ERROR(status);
  }
  return Status::Ok();
}

std::vector<api::LeaseId> SnapshotFile::UnknownLeases() const {
  std::vector<api::LeaseId> ids;
  for (const auto& [id, seconds] : leases_) {
    if (seconds == 0) {
      ids.push_back(id);
    }
  }
  return ids;
}

Status SnapshotFile::EndRun() {
  std::sort(open_run_.begin(), open_run_.end());
  const std::string_view bytes(reinterpret_cast<const char*>(open_run_.data()),
                               open_run_.size() * sizeof(Place));
  runs_.push_back({.extent = {scratch_.bytes(), bytes.size()}});
  Status status = scratch_.Append(bytes);
  open_run_.clear();
  return status;
}

Status SnapshotFile::EndKeys(Revision revision) {
  revision_ = revision;
  const Status status = open_run_.empty() ? Status::Ok() : EndRun();
  return status.ok() ? Rewind({}) : status;
}

Status SnapshotFile::Rewind(const bolt::Meta& meta) {
  writer_.emplace(meta);
  remaining_ = meta.bytes();
  last_key_ = {};
  finished_.reset();
  // etcd expects these buckets, even if they are empty.
  for (const char* name : {"alarm", "auth", "authRoles", "authUsers", "cluster"}) {
    writer_->EndBucket(name);
  }
  Status status;
  for (std::size_t run = 0; run < runs_.size() && status.ok(); ++run) {
    runs_[run].read = 0;
    status = Advance(run);
  }
  return status;
}

Status SnapshotFile::Advance(std::size_t run) {
  auto& [extent, read, ahead] = runs_[run];
  if (ahead.empty() && read < extent.bytes) {
    ahead.resize(
        std::min<std::uint64_t>(kPlacesReadAtATime, (extent.bytes - read) / sizeof(Place)));
    const std::span<char> bytes(reinterpret_cast<char*>(ahead.data()),
                                ahead.size() * sizeof(Place));
    CAIRN_RETURN_IF_ERROR(scratch_.Read(extent.offset + read, bytes));
    read += bytes.size();
    std::ranges::reverse(ahead);
  }
  if (!ahead.empty()) {
    heads_.emplace(ahead.back(), run);
    ahead.pop_back();
  }
  return Status::Ok();
}

Status SnapshotFile::WriteKey() {
  const auto [place, run] = *heads_.begin();
  heads_.erase(heads_.begin());
  last_key_ = {place.revision, place.revision == last_key_.revision ? last_key_.place + 1 : 0};
  const std::string key = bolt::EncodeRecordKey(last_key_);
  if (writer_->measures()) {
    writer_->AddBlank(key, place.bytes);
    return Advance(run);
  }
  record_.resize(place.bytes);
  CAIRN_RETURN_IF_ERROR(scratch_.Read(place.offset, record_));
  writer_->Add(key, record_);
  return Advance(run);
}

void SnapshotFile::WriteRest() {
  if (revision_ > last_key_.revision) {
    // etcd's tools take the store's revision from the last record, also for --bump-revision. So add
    // a record that deletes the empty key, which no client can have or watch.
    writer_->Add(bolt::EncodeRecordKey({revision_, 0, /*is_deletion=*/true}), {"\x0a\x00", 2});
  }
  writer_->EndBucket(bolt::kKeyBucket);
  for (const auto& [id, seconds] : leases_) {
    writer_->Add(OrderedU64(id),
                 bolt::EncodeLeaseRecord({id, std::max(seconds, api::kMinLeaseSeconds)}));
  }
  for (const char* name : {"lease", "members", "members_removed"}) {
    writer_->EndBucket(name);
  }
  for (const std::string_view name : {bolt::kFinishedCompaction, bolt::kScheduledCompaction}) {
    writer_->Add(name, bolt::EncodeRecordKey({revision_}));
  }
  writer_->EndBucket(bolt::kMetaBucket);
  finished_ = writer_->Finish();
}

Result<SnapshotFile::Piece> SnapshotFile::Next() {
  for (std::size_t keys = 0;
       !finished_ && keys < kKeysMergedAtATime && writer_->output().size() < kPieceBytes; ++keys) {
    if (heads_.empty()) {
      WriteRest();
    } else if (Status status = WriteKey(); !status.ok()) {
      return status;
    }
  }
  if (!writer_->measures()) {
    return TakePiece();
  }
  const Status status = finished_ ? Rewind(bolt::Meta(*finished_)) : Status::Ok();
  return status.ok() ? Result<Piece>(Piece{}) : status;
}

SnapshotFile::Piece SnapshotFile::TakePiece() {
  if (remaining_ == 0) {
    const Hash sum = sum_.Finish();
    return {.bytes = std::string(ViewOf(sum.bytes)), .is_last = true};
  }
  Piece piece{.bytes = writer_->output().substr(0, kPieceBytes)};
  writer_->output().erase(0, piece.bytes.size());
  sum_.Add(piece.bytes);
  piece.remaining = remaining_ -= piece.bytes.size();
  return piece;
}

}  // namespace cairn::door::etcd
