#pragma once
// Validates the keys and leases of an import, and writes them to a table as rows of the state. The
// table sorts them, so only the leases stay in memory.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include "cli/offline/import_source.h"
#include "core/kv/leases.h"
#include "core/kv/table.h"

namespace cairn::offline {

/// The highest revision or version that can be imported. It is half of the range that a double
/// holds exactly, as in core/chain/closing.cc, which leaves the other half for later writes.
inline constexpr std::uint64_t kGreatestImportedNumber = std::uint64_t{1} << 52;
/// The slot of an import's checkpoint, and the slot recorded in all imported keys and leases.
inline constexpr Slot kImportSlot = 2;

struct ImportCounts {
  Revision revision = 0;
  std::uint64_t keys = 0;
  std::uint64_t leases = 0;
  std::uint64_t bytes = 0;  ///< Approximate size of the rows.
};

class ImportRows {
 public:
  /// Receives the error message for a key or lease that can't be imported.
  using Fault = std::function<void(const std::string& sentence)>;
  /// Called periodically. Returning an error aborts the import.
  using GoesOn = std::function<Status(const ImportCounts& counts)>;

  /// `table` must be empty, and is not owned.
  explicit ImportRows(kv::Table* table) : table_(table), leases_(table) {}

  /// Reads the whole source. Continues after an invalid item, so that one run reports all of them,
  /// and then returns kUsage. Returns an error of the source immediately.
  [[nodiscard]] Result<ImportCounts> Fill(ImportSource* source, const Fault& fault,
                                          const GoesOn& goes_on);

 private:
  /// Each returns why the item is invalid, or "". Add prefixes the message with the key or lease.
  std::string Add(const ImportSource::Item& item);
  std::string AddLease(const GivenLease& lease);
  std::string AddEntry(const api::Entry& entry);
  [[nodiscard]] std::string FaultOf(const api::Entry& entry) const;

  kv::Table* table_;
  kv::Leases leases_;
  ImportCounts counts_;
  std::string greatest_row_;  // A greater row can't be a duplicate, so sorted input needs no reads.
  std::string record_;        // A reused buffer.
};

}  // namespace cairn::offline
