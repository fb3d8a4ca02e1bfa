#include "cli/offline/import_rows.h"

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
constexpr std::uint64_t kImportedItemsAtATime = 1024;
constexpr std::uint64_t kImportedBytesAtATime = std::uint64_t{1} << 20;
/// Bytes that a row takes in a checkpoint in addition to its key and record.
constexpr std::uint64_t kImportedRowFrame = 16;

std::string BeyondLimit(std::string_view what, std::uint64_t bytes, std::size_t limit) {
  return fmt::format("the {} has {} bytes; the limit is {}", what, bytes, limit);
}

}  // namespace

Result<ImportCounts> ImportRows::Fill(ImportSource* source, const Fault& fault,
                                      const GoesOn& goes_on) {
  const Result<Revision> revision = source->Begin();
  CAIRN_RETURN_IF_ERROR(revision.status());
  if (revision.value() == 0 || revision.value() > kGreatestImportedNumber) {
    return Status::Usage(fmt::format("{}: the revision of a store is between 1 and {}, not {}",
                                     source->Where(), kGreatestImportedNumber, revision.value()));
  }
  counts_.revision = revision.value();
  std::uint64_t faults = 0;
  std::uint64_t ended_at = 0;  // counts_.bytes at the last EndBlock.
  for (std::uint64_t items = 1;; ++items) {
    const Result<ImportSource::Item> item = source->Next();
    CAIRN_RETURN_IF_ERROR(item.status());
    if (std::holds_alternative<ImportSource::End>(item.value())) {
      break;
    }
    if (const std::string why = Add(item.value()); !why.empty()) {
      ++faults;
      fault(source->Where() + ": " + why);
    }
    if (items % kImportedItemsAtATime == 0 || counts_.bytes - ended_at >= kImportedBytesAtATime) {
      table_->EndBlock();
      ended_at = counts_.bytes;
      CAIRN_RETURN_IF_ERROR(goes_on(counts_));
    }
  }
  table_->EndBlock();
  if (faults > 0) {
    return Status::Usage(fmt::format(
        "{} can't be imported, so nothing was. Change or remove {} at the source or in the file, "
        "and import again.",
        faults == 1 ? "1 key or lease" : text::CountText(faults) + " keys or leases",
        faults == 1 ? "it" : "them"));
  }
  return counts_;
}

std::string ImportRows::Add(const ImportSource::Item& item) {
  if (const auto* const lease = std::get_if<GivenLease>(&item)) {
    const std::string why = AddLease(*lease);
    return why.empty() ? why : "lease " + text::ClientText(lease->id) + ": " + why;
  }
  const auto* const large = std::get_if<OversizedKey>(&item);
  const std::string& key = large != nullptr ? large->front : std::get<api::Entry>(item).key;
  const std::string why = large == nullptr ? AddEntry(std::get<api::Entry>(item))
                          : large->key_bytes > kMaxKeyBytes
                              ? BeyondLimit("key", large->key_bytes, kMaxKeyBytes)
                              : BeyondLimit("value", large->value_bytes, kMaxValueBytes);
  return why.empty() ? why : "key " + text::Quote(key, 256) + ": " + why;
}

std::string ImportRows::AddLease(const GivenLease& lease) {
  if (lease.id == 0) {
    return "a lease has an id above 0";
  }
  if (leases_.Has(lease.id)) {
    return "it is given twice";
  }
  if (!leases_.HasRoomFor({})) {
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

std::string ImportRows::FaultOf(const api::Entry& entry) const {
  if (const Status key = api::CheckKey(entry.key); !key.ok()) {
    return key.message();
  }
  if (entry.value.size() > kMaxValueBytes) {
    return BeyondLimit("value", entry.value.size(), kMaxValueBytes);
  }
  if (entry.created == 0 || entry.created > entry.revision || entry.revision > counts_.revision) {
    return fmt::format(
        "create_revision is {} and mod_revision is {}; it must hold that 1 <= create_revision <= "
        "mod_revision <= {}, the revision of the store",
        entry.created, entry.revision, counts_.revision);
  }
  if (entry.version == 0 || entry.version > kGreatestImportedNumber) {
    return fmt::format("version is {}; it counts the puts of the key, from 1 to {}", entry.version,
                       kGreatestImportedNumber);
  }
  if (entry.lease != 0 && !leases_.Has(entry.lease)) {
    return fmt::format("its lease {} is not given before it", text::ClientText(entry.lease));
  }
  return {};
}

std::string ImportRows::AddEntry(const api::Entry& entry) {
  if (std::string why = FaultOf(entry); !why.empty()) {
    return why;
  }
  const std::string row = kv::kEntryPrefix + entry.key;
  if (row > greatest_row_) {
    greatest_row_ = row;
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
  counts_.bytes += row.size() + record_.size() + kImportedRowFrame;
  if (entry.lease != 0) {
    leases_.Attach(entry.lease, entry.key);
    counts_.bytes += row.size() + sizeof(api::LeaseId) + kImportedRowFrame;
  }
  ++counts_.keys;
  return {};
}

}  // namespace cairn::offline
