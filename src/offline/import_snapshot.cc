#include "offline/import_snapshot.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "base/common/coding.h"
#include "base/common/limits.h"
#include "base/common/return_if_error.h"
#include "core/chain/sha256.h"

namespace cairn::offline {
namespace {

// Row prefixes of the index. Leases sort before keys, and the state uses neither prefix.
constexpr char kLeaseIndexPrefix = 'X';
constexpr char kKeyIndexPrefix = 'Y';
constexpr std::size_t kIndexBatchRows = 1024;
constexpr std::uint64_t kHashChunkBytes = std::uint64_t{1} << 20;
/// Page sizes are multiples of this, so the file size shows whether a checksum is appended.
constexpr std::uint64_t kSnapshotSectorBytes = 512;
constexpr std::uint64_t kSnapshotChecksumBytes = 32;

}  // namespace

void NameSample::Add(std::string_view name) {
  if (++count <= kMaxNames) {
    names.emplace_back(name.substr(0, kMaxNameBytes));
  }
}

std::string EtcdSnapshotSource::Location() const {
  return item_revision_ == 0 ? file_.input().name : "revision " + std::to_string(item_revision_);
}

Result<Hash> EtcdSnapshotSource::HashExtent(bolt::Extent extent, bool report_progress) {
  chain::Sha256Stream sum;
  for (std::uint64_t done = 0; done < extent.bytes; done += kHashChunkBytes) {
    const Result<std::string_view> chunk =
        file_.View({extent.offset + done, std::min(kHashChunkBytes, extent.bytes - done)});
    CAIRN_RETURN_IF_ERROR(chunk.status());
    sum.Add(chunk.value());
    CAIRN_RETURN_IF_ERROR(
        report_progress ? on_progress_("checking the snapshot", done, extent.bytes) : Status::Ok());
  }
  return sum.Finish();
}

Status EtcdSnapshotSource::VerifyChecksum() {
  const std::uint64_t rest = bytes() % kSnapshotSectorBytes;
  remarks_.has_checksum = rest == kSnapshotChecksumBytes;
  if (!remarks_.has_checksum) {
    return rest == 0
               ? Status::Ok()
               : file_.DamagedError(fmt::format("it ends with {} bytes in the place of a checksum "
                                                "of {}, so it was cut off or something was added",
                                                rest, kSnapshotChecksumBytes));
  }
  const Result<Hash> found = HashExtent({0, bytes() - rest}, /*report_progress=*/true);
  const Result<std::string_view> stated =
      found.ok() ? file_.View({bytes() - rest, rest}) : found.status();
  return !stated.ok() || stated.value() == ViewOf(found->bytes)
             ? stated.status()
             : file_.DamagedError("its content does not match the SHA-256 checksum at its end");
}

Result<Revision> EtcdSnapshotSource::Begin() {
  Status status = file_.Open();
  status = status.ok() ? VerifyChecksum() : status;
  remarks_.has_both_metas = file_.has_both_metas();
  int required_buckets = 0;
  const auto walk = [this, &required_buckets](const bolt::Element& bucket) {
    required_buckets += bucket.key == bolt::kKeyBucket || bucket.key == bolt::kMetaBucket ? 1 : 0;
    return file_.Walk(
        bucket, [&](const bolt::Element& element) { return VisitElement(bucket.key, element); });
  };
  status = status.ok() ? file_.WalkRoot(walk) : status;
  index_->EndBlock();
  if (status.ok() && required_buckets != 2) {
    return Status::Usage(file_.input().name +
                         " is a database of bbolt, but not that of etcd: it lacks the bucket `key` "
                         "or `meta`. Name a file that `etcdctl snapshot save` wrote.");
  }
  // This check is the last, so that it recommends the option only for an intact file of etcd.
  if (status.ok() && !remarks_.has_checksum && !may_lack_checksum_) {
    return Status::Integrity(file_.input().name +
                             " has no checksum: it is cut off, or is a member's own "
                             "member/snap/db, which lacks the last "
                             "writes unless etcd was stopped cleanly. Start etcd, and import what "
                             "`etcdctl snapshot save` "
                             "writes, or pass --skip-hash-check to import the file as it is");
  }
  next_row_ = std::string(1, kLeaseIndexPrefix);
  return status.ok() ? Result<Revision>(revision_) : status;
}

Status EtcdSnapshotSource::VisitElement(std::string_view bucket, const bolt::Element& element) {
  if (bucket == bolt::kKeyBucket) {
    return IndexKey(element);
  }
  if (bucket == bolt::kLeaseBucket) {
    const Result<bolt::LeaseRecord> lease = bolt::ReadLeaseRecord(&file_, element.value);
    if (lease.ok() && (lease->id == 0 || OrderedU64(lease->id) != element.key)) {
      return file_.DamagedError("a lease is stored under another id than its own");
    }
    return lease.ok() ? AddIndexRow(kLeaseIndexPrefix + element.key, element.value)
                      : lease.status();
  }
  if (bucket == bolt::kMetaBucket &&
      (element.key == bolt::kFinishedCompaction || element.key == bolt::kScheduledCompaction)) {
    return RecordCompaction(element);
  }
  return ReadAuthRecord(bucket, element);
}

Status EtcdSnapshotSource::ReadAuthRecord(std::string_view bucket, const bolt::Element& element) {
  const auto add = [&element](auto& entries, auto record) -> Status {
    if (!record.ok()) {
      return record.status();
    }
    entries[element.key] = std::move(record).value();
    return Status::Ok();
  };
  if (bucket == bolt::kUsersBucket) {
    return add(users_.users.users, bolt::ReadUserRecord(&file_, element.value));
  }
  if (bucket == bolt::kRolesBucket) {
    return add(users_.users.roles, bolt::ReadRoleRecord(&file_, element.value));
  }
  if (bucket == bolt::kAuthBucket && element.key == bolt::kAuthEnabled &&
      element.value.bytes == 1) {
    const Result<std::string_view> value = file_.View(element.value);
    users_.is_enabled = value.ok() && value.value() == "\x01";
    return value.status();
  }
  return Status::Ok();
}

Status EtcdSnapshotSource::RecordCompaction(const bolt::Element& element) {
  const Result<std::string_view> value =
      file_.View({element.value.offset,
                  std::min<std::uint64_t>(element.value.bytes, bolt::kMaxRecordKeyBytes + 1)});
  CAIRN_RETURN_IF_ERROR(value.status());
  const std::optional<bolt::RecordKey> compacted = bolt::DecodeRecordKey(value.value());
  if (!compacted) {
    return file_.DamagedError(element.key + " is no revision");
  }
  // A compaction may have removed the record of the last write.
  revision_ = std::max(revision_, compacted->revision);
  return Status::Ok();
}

Status EtcdSnapshotSource::IndexKey(const bolt::Element& element) {
  const std::optional<bolt::RecordKey> record_key = bolt::DecodeRecordKey(element.key);
  const Result<bolt::KeyRecord> record =
      record_key && !element.is_bucket
          ? bolt::ReadKeyRecord(&file_, element.value)
          : file_.DamagedError("a record of the bucket `key` has no revision");
  CAIRN_RETURN_IF_ERROR(record.status());
  revision_ = std::max(revision_, record_key->revision);
  if (element.value.bytes == 0) {  // Left by `etcdutl snapshot restore --bump-revision`.
    return Status::Ok();
  }
  if (!record_key->is_deletion &&
      (record->revision != record_key->revision || record->key.bytes == 0)) {
    return file_.DamagedError(fmt::format(
        "the record of revision {} has no key, or another revision", record_key->revision));
  }
  const Result<std::string_view> key =
      file_.View({record->key.offset, std::min<std::uint64_t>(record->key.bytes, kMaxKeyBytes)});
  CAIRN_RETURN_IF_ERROR(key.status());
  std::string row = kKeyIndexPrefix + std::string(key.value());
  if (record->key.bytes > kMaxKeyBytes) {  // An error only if no later record deletes the key.
    const Result<Hash> key_hash = HashExtent(record->key, /*report_progress=*/false);
    CAIRN_RETURN_IF_ERROR(key_hash.status());
    row += ViewOf(key_hash->bytes);
  }
  return AddIndexRow(row, record_key->is_deletion ? bolt::Extent{} : element.value);
}

Status EtcdSnapshotSource::AddIndexRow(const std::string& row, bolt::Extent record) {
  index_->Put(row, Writer().U64(record.offset).U64(record.bytes).bytes());
  if (++indexed_rows_ % kIndexBatchRows != 0) {
    return Status::Ok();
  }
  index_->EndBlock();
  return on_progress_("finding the newest versions", file_.walked_bytes(), file_.meta().bytes());
}

void EtcdSnapshotSource::Refill() {
  const std::string from = std::exchange(next_row_, {});
  index_->Scan(from, std::string(1, kKeyIndexPrefix + 1),
               [this](std::string_view row, std::string_view value) {
                 if (pending_.size() == kIndexBatchRows) {
                   next_row_ = row;
                   return false;
                 }
                 Reader r(value);
                 if (const bolt::Extent record{r.U64(), r.U64()}; record.bytes > 0) {
                   pending_.emplace_back(row.front(), record);
                 }
                 return true;
               });
}

Result<ImportSource::Item> EtcdSnapshotSource::Next() {
  if (pending_.empty() && !next_row_.empty()) {
    Refill();
  }
  if (pending_.empty()) {
    return Item(End{});
  }
  const auto [kind, record] = pending_.front();
  pending_.pop_front();
  read_bytes_ += record.bytes;
  return kind == kLeaseIndexPrefix ? ReadLease(record) : ReadKey(record);
}

Result<ImportSource::Item> EtcdSnapshotSource::ReadLease(bolt::Extent extent) {
  const Result<bolt::LeaseRecord> lease = bolt::ReadLeaseRecord(&file_, extent);
  CAIRN_RETURN_IF_ERROR(lease.status());
  if (leases_.size() <= kMaxLeases) {
    leases_.insert(lease->id);
  }
  // etcd also raises a TTL that is too short when it starts.
  const std::int64_t seconds = std::max<std::int64_t>(lease->seconds, api::kMinLeaseSeconds);
  return Item(ImportedLease{lease->id, static_cast<std::uint64_t>(seconds)});
}

Result<ImportSource::Item> EtcdSnapshotSource::ReadKey(bolt::Extent extent) {
  const Result<bolt::KeyRecord> record = bolt::ReadKeyRecord(&file_, extent);
  CAIRN_RETURN_IF_ERROR(record.status());
  item_revision_ = record->revision;
  const bool key_fits = record->key.bytes <= kMaxKeyBytes;
  const Result<std::string_view> key =
      file_.View({record->key.offset, key_fits ? record->key.bytes : NameSample::kMaxNameBytes});
  CAIRN_RETURN_IF_ERROR(key.status());
  api::Entry entry{.key = std::string(key.value()),
                   .revision = record->revision,
                   .created = record->created,
                   .version = record->version,
                   .lease = record->lease};
  if (!key_fits || record->value.bytes > kMaxValueBytes) {
    return Item(OversizedKey{std::move(entry.key), record->key.bytes, record->value.bytes});
  }
  const Result<std::string_view> value = file_.View(record->value);
  CAIRN_RETURN_IF_ERROR(value.status());
  entry.value = value.value();
  if (entry.lease != 0 && leases_.size() <= kMaxLeases && !leases_.contains(entry.lease)) {
    entry.lease = 0;
    remarks_.orphans.Add(entry.key);
  }
  return Item(std::move(entry));
}

}  // namespace cairn::offline
