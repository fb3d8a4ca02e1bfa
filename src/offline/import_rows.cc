#include "offline/import_rows.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <variant>

#include "api/operation.h"
#include "base/common/limits.h"
#include "base/common/return_if_error.h"
#include "base/text/text.h"
#include "core/kv/record.h"
#include "core/kv/store.h"

namespace cairn::offline {
namespace {

/// The table buffers rows in memory until EndBlock, which is called at either of these limits.
constexpr std::uint64_t kImportBatchItems = 1024;
constexpr std::uint64_t kImportBatchBytes = std::uint64_t{1} << 20;
/// Bytes that a row takes in a checkpoint in addition to its key and record.
constexpr std::uint64_t kImportRowOverheadBytes = 16;

std::string DescribeOversize(std::string_view what, std::uint64_t bytes, std::size_t limit) {
  return fmt::format("the {} has {} bytes; the limit is {}", what, bytes, limit);
}

}  // namespace

Result<ImportCounts> RowImporter::Load(ImportSource* source, const InvalidItemCallback& on_invalid,
                                       const ProgressCallback& on_progress) {
  const Result<Revision> revision = source->Begin();
  CAIRN_RETURN_IF_ERROR(revision.status());
  if (revision.value() == 0 || revision.value() > kMaxImportedNumber) {
    return Status::Usage(fmt::format("{}: the revision of a store is between 1 and {}, not {}",
                                     source->Location(), kMaxImportedNumber, revision.value()));
  }
  counts_.revision = revision.value();
  std::uint64_t invalid_items = 0;
  std::uint64_t flushed_bytes = 0;  // counts_.bytes at the last EndBlock.
  for (std::uint64_t items = 1;; ++items) {
    const Result<ImportSource::Item> item = source->Next();
    CAIRN_RETURN_IF_ERROR(item.status());
    if (std::holds_alternative<ImportSource::End>(item.value())) {
      break;
    }
    if (const std::string reason = Add(item.value()); !reason.empty()) {
      ++invalid_items;
      on_invalid(source->Location() + ": " + reason);
    }
    if (items % kImportBatchItems == 0 || counts_.bytes - flushed_bytes >= kImportBatchBytes) {
      table_->EndBlock();
      flushed_bytes = counts_.bytes;
      CAIRN_RETURN_IF_ERROR(on_progress(counts_));
    }
  }
  table_->EndBlock();
  if (invalid_items > 0) {
    return Status::Usage(fmt::format(
        "{} can't be imported, so nothing was. Change or remove {} at the source or in the file, "
        "and import again.",
        invalid_items == 1 ? "1 key or lease" : text::CountText(invalid_items) + " keys or leases",
        invalid_items == 1 ? "it" : "them"));
  }
  return counts_;
}

std::string RowImporter::Add(const ImportSource::Item& item) {
  if (const auto* const lease = std::get_if<ImportedLease>(&item)) {
    const std::string reason = AddLease(*lease);
    return reason.empty() ? reason : "lease " + text::ClientText(lease->id) + ": " + reason;
  }
  const auto* const large = std::get_if<OversizedKey>(&item);
  const std::string& key = large != nullptr ? large->key_prefix : std::get<api::Entry>(item).key;
  const std::string reason = large == nullptr ? AddEntry(std::get<api::Entry>(item))
                             : large->key_bytes > kMaxKeyBytes
                                 ? DescribeOversize("key", large->key_bytes, kMaxKeyBytes)
                                 : DescribeOversize("value", large->value_bytes, kMaxValueBytes);
  return reason.empty() ? reason : "key " + text::Quote(key, 256) + ": " + reason;
}

std::string RowImporter::AddLease(const ImportedLease& lease) {
  if (lease.id == 0) {
    return "a lease has an id above 0";
  }
  if (leases_.Has(lease.id)) {
    return "it is given twice";
  }
  if (!leases_.CanGrant({})) {
    return fmt::format("a store has {} leases at most", text::CountText(kMaxLeases));
  }
  // Grant the lease even if its TTL is invalid, so that its keys are not reported too.
  const auto seconds = static_cast<std::uint32_t>(
      std::clamp<std::uint64_t>(lease.seconds, api::kMinLeaseSeconds, api::kMaxLeaseSeconds));
  leases_.Grant({lease.id, seconds}, kImportSlot);
  ++counts_.leases;
  return seconds == lease.seconds
             ? ""
             : fmt::format("its ttl is {}; a lease lives for {} to {} seconds, which are 365 days",
                           lease.seconds, api::kMinLeaseSeconds, api::kMaxLeaseSeconds);
}

std::string RowImporter::ValidateEntry(const api::Entry& entry) const {
  if (const Status key = api::CheckKey(entry.key); !key.ok()) {
    return key.message();
  }
  if (entry.value.size() > kMaxValueBytes) {
    return DescribeOversize("value", entry.value.size(), kMaxValueBytes);
  }
  if (entry.created == 0 || entry.created > entry.revision || entry.revision > counts_.revision) {
    return fmt::format(
        "create_revision is {} and mod_revision is {}; it must hold that 1 <= create_revision <= "
        "mod_revision <= {}, the revision of the store",
        entry.created, entry.revision, counts_.revision);
  }
  if (entry.version == 0 || entry.version > kMaxImportedNumber) {
    return fmt::format("version is {}; it counts the puts of the key, from 1 to {}", entry.version,
                       kMaxImportedNumber);
  }
  if (entry.lease != 0 && !leases_.Has(entry.lease)) {
    return fmt::format("its lease {} is not given before it", text::ClientText(entry.lease));
  }
  return {};
}

std::string RowImporter::AddEntry(const api::Entry& entry) {
  if (std::string reason = ValidateEntry(entry); !reason.empty()) {
    return reason;
  }
  const std::string row = kv::kEntryPrefix + entry.key;
  if (row > max_row_) {
    max_row_ = row;
  } else if (table_->Get(row)) {
    return "it is given twice";
  }
  kv::EncodeRecord({.slot = kImportSlot,
                    .revision = entry.revision,
                    .created = entry.created,
                    .version = entry.version,
                    .lease = entry.lease},
                   entry.value, &record_);
  table_->Put(row, record_);
  counts_.bytes += row.size() + record_.size() + kImportRowOverheadBytes;
  if (entry.lease != 0) {
    leases_.Attach(entry.lease, entry.key);
    counts_.bytes += row.size() + sizeof(api::LeaseId) + kImportRowOverheadBytes;
  }
  ++counts_.keys;
  return {};
}

}  // namespace cairn::offline
