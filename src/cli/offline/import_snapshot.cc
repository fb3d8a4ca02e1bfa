#include "cli/offline/import_snapshot.h"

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
constexpr char kIndexedLease = 'X';
constexpr char kIndexedKey = 'Y';
constexpr std::size_t kIndexRowsAtATime = 1024;
constexpr std::uint64_t kHashedAtATime = std::uint64_t{1} << 20;
/// Page sizes are multiples of this, so the file size shows whether a checksum is appended.
constexpr std::uint64_t kSnapshotSector = 512;
constexpr std::uint64_t kSnapshotSumBytes = 32;

}  // namespace

void SomeNames::Add(std::string_view name) {
  if (++count <= kMost) {
    first.emplace_back(name.substr(0, kBytes));
  }
}

std::string ImportSnapshot::Where() const {
  return at_ == 0 ? file_.input().name : "revision " + std::to_string(at_);
}

Result<Hash> ImportSnapshot::HashOf(bolt::Extent extent, bool shown) {
  chain::Sha256Stream sum;
  for (std::uint64_t done = 0; done < extent.bytes; done += kHashedAtATime) {
    const Result<std::string_view> piece =
        file_.View({extent.offset + done, std::min(kHashedAtATime, extent.bytes - done)});
    CAIRN_RETURN_IF_ERROR(piece.status());
    sum.Add(piece.value());
    CAIRN_RETURN_IF_ERROR(shown ? goes_on_("checking the snapshot", done, extent.bytes)
                                : Status::Ok());
  }
  return sum.Finish();
}

Status ImportSnapshot::CheckSum() {
  const std::uint64_t rest = bytes() % kSnapshotSector;
  remarks_.has_checksum = rest == kSnapshotSumBytes;
  if (!remarks_.has_checksum) {
    return rest == 0 ? Status::Ok()
                     : file_.Damaged(fmt::format("it ends with {} bytes in the place of a checksum "
                                                 "of {}, so it was cut off or something was added",
                                                 rest, kSnapshotSumBytes));
  }
  const Result<Hash> found = HashOf({0, bytes() - rest}, /*shown=*/true);
  const Result<std::string_view> stated =
      found.ok() ? file_.View({bytes() - rest, rest}) : found.status();
  return !stated.ok() || stated.value() == ViewOf(found->bytes)
             ? stated.status()
             : file_.Damaged("its content does not match the SHA-256 checksum at its end");
}

Result<Revision> ImportSnapshot::Begin() {
  Status status = file_.Open();
  status = status.ok() ? CheckSum() : status;
  remarks_.has_both_metas = file_.has_both_metas();
  int needed = 0;
  const auto walk = [this, &needed](const bolt::Element& bucket) {
    needed += bucket.key == bolt::kKeyBucket || bucket.key == bolt::kMetaBucket ? 1 : 0;
    return file_.Walk(bucket,
                      [&](const bolt::Element& element) { return Note(bucket.key, element); });
  };
  status = status.ok() ? file_.WalkRoot(walk) : status;
  index_->EndBlock();
  if (status.ok() && needed != 2) {
    return Status::Usage(file_.input().name +
                         " is a database of bbolt, but not that of etcd: it lacks the bucket `key` "
                         "or `meta`. Name a file that `etcdctl snapshot save` wrote.");
  }
  next_row_ = std::string(1, kIndexedLease);
  return status.ok() ? Result<Revision>(revision_) : status;
}

Status ImportSnapshot::Note(std::string_view bucket, const bolt::Element& element) {
  if (bucket == bolt::kKeyBucket) {
    return NoteKey(element);
  }
  if (bucket == bolt::kLeaseBucket) {
    const Result<bolt::LeaseRecord> lease = bolt::ReadLeaseRecord(&file_, element.value);
    if (lease.ok() && (lease->id == 0 || OrderedU64(lease->id) != element.key)) {
      return file_.Damaged("a lease is stored under another id than its own");
    }
    return lease.ok() ? Index(kIndexedLease + element.key, element.value) : lease.status();
  }
  if (bucket == bolt::kMetaBucket &&
      (element.key == bolt::kFinishedCompaction || element.key == bolt::kScheduledCompaction)) {
    return NoteCompaction(element);
  }
  if (bucket == bolt::kUsersBucket || bucket == bolt::kRolesBucket) {
    (bucket == bolt::kUsersBucket ? remarks_.users : remarks_.roles).Add(element.key);
  }
  return Status::Ok();
}

Status ImportSnapshot::NoteCompaction(const bolt::Element& element) {
  const Result<std::string_view> value =
      file_.View({element.value.offset,
                  std::min<std::uint64_t>(element.value.bytes, bolt::kMostRecordKeyBytes + 1)});
  CAIRN_RETURN_IF_ERROR(value.status());
  const std::optional<bolt::RecordKey> compacted = bolt::DecodeRecordKey(value.value());
  if (!compacted) {
    return file_.Damaged(element.key + " is no revision");
  }
  // A compaction may have removed the record of the last write.
  revision_ = std::max(revision_, compacted->revision);
  return Status::Ok();
}

Status ImportSnapshot::NoteKey(const bolt::Element& element) {
  const std::optional<bolt::RecordKey> place = bolt::DecodeRecordKey(element.key);
  const Result<bolt::KeyRecord> record =
      place && !element.is_bucket ? bolt::ReadKeyRecord(&file_, element.value)
                                  : file_.Damaged("a record of the bucket `key` has no revision");
  CAIRN_RETURN_IF_ERROR(record.status());
  revision_ = std::max(revision_, place->revision);
  if (element.value.bytes == 0) {  // Left by `etcdutl snapshot restore --bump-revision`.
    return Status::Ok();
  }
  if (!place->is_deletion && (record->revision != place->revision || record->key.bytes == 0)) {
    return file_.Damaged(
        fmt::format("the record of revision {} has no key, or another revision", place->revision));
  }
  const Result<std::string_view> key =
      file_.View({record->key.offset, std::min<std::uint64_t>(record->key.bytes, kMaxKeyBytes)});
  CAIRN_RETURN_IF_ERROR(key.status());
  std::string row = kIndexedKey + std::string(key.value());
  if (record->key.bytes > kMaxKeyBytes) {  // An error only if no later record deletes the key.
    const Result<Hash> whole = HashOf(record->key, /*shown=*/false);
    CAIRN_RETURN_IF_ERROR(whole.status());
    row += ViewOf(whole->bytes);
  }
  return Index(row, place->is_deletion ? bolt::Extent{} : element.value);
}

Status ImportSnapshot::Index(const std::string& row, bolt::Extent record) {
  index_->Put(row, Writer().U64(record.offset).U64(record.bytes).bytes());
  if (++indexed_ % kIndexRowsAtATime != 0) {
    return Status::Ok();
  }
  index_->EndBlock();
  return goes_on_("finding the newest versions", file_.walked_bytes(), file_.meta().bytes());
}

void ImportSnapshot::Refill() {
  const std::string from = std::exchange(next_row_, {});
  index_->Scan(from, std::string(1, kIndexedKey + 1),
               [this](std::string_view row, std::string_view value) {
                 if (waiting_.size() == kIndexRowsAtATime) {
                   next_row_ = row;
                   return false;
                 }
                 Reader r(value);
                 if (const bolt::Extent record{r.U64(), r.U64()}; record.bytes > 0) {
                   waiting_.emplace_back(row.front(), record);
                 }
                 return true;
               });
}

Result<ImportSource::Item> ImportSnapshot::Next() {
  if (waiting_.empty() && !next_row_.empty()) {
    Refill();
  }
  if (waiting_.empty()) {
    return Item(End{});
  }
  const auto [kind, record] = waiting_.front();
  waiting_.pop_front();
  read_bytes_ += record.bytes;
  return kind == kIndexedLease ? LeaseAt(record) : KeyAt(record);
}

Result<ImportSource::Item> ImportSnapshot::LeaseAt(bolt::Extent extent) {
  const Result<bolt::LeaseRecord> lease = bolt::ReadLeaseRecord(&file_, extent);
  CAIRN_RETURN_IF_ERROR(lease.status());
  if (leases_.size() <= kMaxLeases) {
    leases_.insert(lease->id);
  }
  // etcd also raises a TTL that is too short when it starts.
  const std::int64_t seconds = std::max<std::int64_t>(lease->seconds, api::kMinLeaseSeconds);
  return Item(GivenLease{lease->id, static_cast<std::uint64_t>(seconds)});
}

Result<ImportSource::Item> ImportSnapshot::KeyAt(bolt::Extent extent) {
  const Result<bolt::KeyRecord> record = bolt::ReadKeyRecord(&file_, extent);
  CAIRN_RETURN_IF_ERROR(record.status());
  at_ = record->revision;
  const bool key_fits = record->key.bytes <= kMaxKeyBytes;
  const Result<std::string_view> key =
      file_.View({record->key.offset, key_fits ? record->key.bytes : SomeNames::kBytes});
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
