#include "node/ports/etcd/snapshot_file.h"

#include <algorithm>

#include "base/common/coding.h"
#include "base/common/limits.h"
#include "base/common/return_if_error.h"

namespace cairn::ports::etcd {
namespace {

/// Disk space that the scratch file leaves free, because the node keeps accepting writes.
constexpr std::uint64_t kSnapshotMinFreeBytes = 2 * kDiskReserveBytes;
constexpr std::size_t kLocationsPerRead = 128;
constexpr std::size_t kMaxKeysPerMergeStep = 16 * 1024;

}  // namespace

SnapshotFile::SnapshotFile(const std::string& directory, std::size_t keys_per_run)
    : scratch_(directory, kSnapshotMinFreeBytes), keys_per_run_(keys_per_run) {}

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
    status = status.ok() && open_run_.size() == keys_per_run_ ? EndRun() : status;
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
                               open_run_.size() * sizeof(RecordLocation));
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
  final_meta_.reset();
  // etcd expects these buckets, even if they are empty.
  writer_->EndBucket("alarm");
  WriteAuthBuckets();
  writer_->EndBucket("cluster");
  Status status;
  for (std::size_t run = 0; run < runs_.size() && status.ok(); ++run) {
    runs_[run].bytes_read = 0;
    status = Advance(run);
  }
  return status;
}

void SnapshotFile::WriteAuthBuckets() {
  api::Users users = users_.value_or(api::Users{});
  if (users_) {
    writer_->Add(bolt::kAuthEnabled, "\x01");
    writer_->Add(bolt::kAuthRevision, OrderedU64(users.revision + 1));
  }
  writer_->EndBucket(bolt::kAuthBucket);
  std::erase_if(users.users, [](const auto& entry) {
    return entry.second.is_removed || entry.first == api::kAnyCertificate;
  });
  for (const auto& [name, user] : users.users) {
    for (const std::string& role : user.roles) {
      users.roles.try_emplace(role);  // Adds the roles that cairn does not need to store.
    }
  }
  for (const auto& [name, role] : users.roles) {
    writer_->Add(name, bolt::EncodeRoleRecord(
                           name, name == api::kRoot ? role.grants : api::GrantsOf(name, users)));
  }
  writer_->EndBucket(bolt::kRolesBucket);
  for (const auto& [name, user] : users.users) {
    writer_->Add(name, bolt::EncodeUserRecord(name, user));
  }
  writer_->EndBucket(bolt::kUsersBucket);
}

Status SnapshotFile::Advance(std::size_t run) {
  auto& [extent, bytes_read, buffer] = runs_[run];
  if (buffer.empty() && bytes_read < extent.bytes) {
    buffer.resize(std::min<std::uint64_t>(kLocationsPerRead,
                                          (extent.bytes - bytes_read) / sizeof(RecordLocation)));
    const std::span<char> bytes(reinterpret_cast<char*>(buffer.data()),
                                buffer.size() * sizeof(RecordLocation));
    CAIRN_RETURN_IF_ERROR(scratch_.Read(extent.offset + bytes_read, bytes));
    bytes_read += bytes.size();
    std::ranges::reverse(buffer);
  }
  if (!buffer.empty()) {
    heads_.emplace(buffer.back(), run);
    buffer.pop_back();
  }
  return Status::Ok();
}

Status SnapshotFile::WriteKey() {
  const auto [location, run] = *heads_.begin();
  heads_.erase(heads_.begin());
  last_key_ = {location.revision,
               location.revision == last_key_.revision ? last_key_.sub_revision + 1 : 0};
  const std::string key = bolt::EncodeRecordKey(last_key_);
  if (writer_->is_measuring()) {
    writer_->AddSizeOnly(key, location.bytes);
    return Advance(run);
  }
  record_.resize(location.bytes);
  CAIRN_RETURN_IF_ERROR(scratch_.Read(location.offset, record_));
  writer_->Add(key, record_);
  return Advance(run);
}

void SnapshotFile::WriteTrailer() {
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
  final_meta_ = writer_->Finish();
}

Result<SnapshotFile::Chunk> SnapshotFile::Next() {
  for (std::size_t keys = 0;
       !final_meta_ && keys < kMaxKeysPerMergeStep && writer_->output().size() < kChunkBytes;
       ++keys) {
    if (heads_.empty()) {
      WriteTrailer();
    } else if (Status status = WriteKey(); !status.ok()) {
      return status;
    }
  }
  if (!writer_->is_measuring()) {
    return TakeChunk();
  }
  const Status status = final_meta_ ? Rewind(bolt::Meta(*final_meta_)) : Status::Ok();
  return status.ok() ? Result<Chunk>(Chunk{}) : status;
}

SnapshotFile::Chunk SnapshotFile::TakeChunk() {
  if (remaining_ == 0) {
    const Hash checksum = checksum_.Finish();
    return {.bytes = std::string(ViewOf(checksum.bytes)), .is_last = true};
  }
  Chunk chunk{.bytes = writer_->output().substr(0, kChunkBytes)};
  writer_->output().erase(0, chunk.bytes.size());
  checksum_.Add(chunk.bytes);
  chunk.remaining = remaining_ -= chunk.bytes.size();
  return chunk;
}

}  // namespace cairn::ports::etcd
