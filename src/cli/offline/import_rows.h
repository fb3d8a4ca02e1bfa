#pragma once
// Checks the keys and leases of an import, and puts them into a table as the rows of a state. The table
// sorts them. Only the leases stay in memory.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include "cli/offline/import_source.h"
#include "core/kv/leases.h"
#include "core/kv/table.h"

namespace cairn::offline {

/// Half of what a double holds exactly, as in core/chain/closing.cc: the other half is left for writes.
inline constexpr std::uint64_t kGreatestImportedNumber = std::uint64_t{1} << 52;
/// The slot of an import's checkpoint. All imported keys and leases name it as theirs.
inline constexpr Slot kImportSlot = 2;

struct ImportCounts {
  Revision revision = 0;
  std::uint64_t keys = 0;
  std::uint64_t leases = 0;
  std::uint64_t bytes = 0;  ///< About those of the rows.
};

class ImportRows {
 public:
  /// Gets a sentence about a key or a lease that no store can hold.
  using Fault = std::function<void(const std::string& sentence)>;
  /// Called now and then. An error ends the work.
  using GoesOn = std::function<Status(const ImportCounts& counts)>;

  /// `table` is empty, and not owned.
  explicit ImportRows(kv::Table* table) : table_(table), leases_(table) {}

  /// Reads the source to its end. It goes on after a fault, so that one run names all of them; the result is
  /// then Usage. An error of the source ends it at once.
  [[nodiscard]] Result<ImportCounts> Fill(ImportSource* source, const Fault& fault,
                                          const GoesOn& goes_on);

 private:
  /// These return the fault; empty: there is none. That of Add names the key or lease.
  std::string Add(const ImportSource::Item& item);
  std::string AddLease(const GivenLease& lease);
  std::string AddEntry(const api::Entry& entry);
  [[nodiscard]] std::string FaultOf(const api::Entry& entry) const;

  kv::Table* table_;
  kv::Leases leases_;
  ImportCounts counts_;
  std::string greatest_row_;  // A row above it is new, so sorted input needs no reads.
  std::string record_;        // Kept only to reuse its memory.
};

}  // namespace cairn::offline
