#pragma once
// Validates the keys and leases of an import, and writes them to a table as rows of the state. The
// table sorts them, so only the leases stay in memory.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include "core/kv/leases.h"
#include "core/kv/table.h"
#include "offline/import_source.h"

namespace cairn::offline {

/// The highest revision or version that can be imported. It is half of the range that a double
/// holds exactly, as in core/chain/closing.cc, which leaves the other half for later writes.
inline constexpr std::uint64_t kMaxImportedNumber = std::uint64_t{1} << 52;
/// The slot of an import's checkpoint, and the slot recorded in all imported keys and leases.
inline constexpr Slot kImportSlot = 2;

struct ImportCounts {
  Revision revision = 0;
  std::uint64_t keys = 0;
  std::uint64_t leases = 0;
  std::uint64_t bytes = 0;  ///< Approximate size of the rows.
};

class RowImporter {
 public:
  /// Receives the error message for a key or lease that can't be imported.
  using InvalidItemCallback = std::function<void(const std::string& message)>;
  /// Called periodically. Returning an error aborts the import.
  using ProgressCallback = std::function<Status(const ImportCounts& counts)>;

  /// `table` must be empty, and is not owned.
  explicit RowImporter(kv::Table* table) : table_(table), leases_(table) {}

  /// Reads the whole source. Continues after an invalid item, so that one run reports all of them,
  /// and then returns kUsage. Returns an error of the source immediately.
  [[nodiscard]] Result<ImportCounts> Load(ImportSource* source,
                                          const InvalidItemCallback& on_invalid,
                                          const ProgressCallback& on_progress);

 private:
  /// Each returns why the item is invalid, or "". Add prefixes the message with the key or lease.
  std::string Add(const ImportSource::Item& item);
  std::string AddLease(const ImportedLease& lease);
  std::string AddEntry(const api::Entry& entry);
  [[nodiscard]] std::string ValidateEntry(const api::Entry& entry) const;

  kv::Table* table_;
  kv::Leases leases_;
  ImportCounts counts_;
  std::string max_row_;  // A greater row can't be a duplicate, so sorted input needs no reads.
  std::string record_;   // A reused buffer.
};

}  // namespace cairn::offline
