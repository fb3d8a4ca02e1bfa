#pragma once
// Makes a snapshot of etcd (formats/bolt/etcd_records.h) from the keys and leases of one revision, with all before it
// marked as compacted.
//
// The keys come in their own order, and the file has them in the order of revisions. So their records go to a
// scratch file, and so do sorted runs that say where each record is. A merge of the runs gives the order: once
// to measure the file, and once to write it. Memory holds the leases, one run, and 3 KiB for every other run.

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "api/lease.h"
#include "api/range.h"
#include "base/common/status.h"
#include "base/system/scratch_file.h"
#include "core/chain/sha256.h"
#include "formats/bolt/etcd_records.h"
#include "formats/bolt/file_writer.h"

namespace cairn::door::etcd {

/// Its functions wait for the disk, and so does its destructor. Errors are those of system::ScratchFile.
class SnapshotFile {
 public:
  static constexpr std::size_t kPieceBytes = std::size_t{128} << 10;

  struct Piece {
    std::string bytes = {};       ///< Empty while the file is measured.
    std::uint64_t remaining = 0;  ///< Bytes behind these, without the checksum.
    bool is_last = false;         ///< The bytes are the checksum.
  };

  /// The scratch file is in `folder`. A run has `run_keys`.
  explicit SnapshotFile(const std::string& folder, std::size_t run_keys = std::size_t{1} << 16);

  void AddLeases(const std::vector<api::LeaseState>& leases);
  [[nodiscard]] Status AddKeys(const std::vector<api::Entry>& entries);
  /// The leases that keys name and that were not added. They get the shortest time, unless they still are.
  [[nodiscard]] std::vector<api::LeaseId> UnknownLeases() const;
  /// All keys were added, as they are at this revision.
  [[nodiscard]] Status EndKeys(Revision revision);
  /// Does a bounded amount of work. Requires: EndKeys was called, and the last piece has not come.
  [[nodiscard]] Result<Piece> Next();

 private:
  /// Where the record of a key is in the scratch file.
  struct Place {
    Revision revision = 0;
    std::uint64_t offset = 0;
    std::uint64_t bytes = 0;

    friend auto operator<=>(const Place&, const Place&) = default;
  };
  struct Run {
    bolt::Extent extent = {};
    std::uint64_t read = 0;         // bytes of the extent
    std::vector<Place> ahead = {};  // read and not yet merged; the next one is at the back
  };

  Status EndRun();
  /// Begins the merge, for a writer with this meta.
  Status Rewind(const bolt::Meta& meta);
  /// Puts the next place of the run into heads_, if it has one.
  Status Advance(std::size_t run);
  Status WriteKey();
  /// Writes what follows the last key.
  void WriteRest();
  Piece TakePiece();

  system::ScratchFile scratch_;
  const std::size_t run_keys_;
  std::map<api::LeaseId, std::uint32_t> leases_;  // to their seconds; 0: not known
  std::vector<Place> open_run_;
  std::vector<Run> runs_;
  Revision revision_ = 0;
  // Of one merge.
  std::set<std::pair<Place, std::size_t>> heads_;  // each with the number of its run
  std::optional<bolt::FileWriter> writer_;
  bolt::RecordKey last_key_;
  std::optional<bolt::Meta> finished_;
  std::uint64_t remaining_ = 0;
  std::string record_;  // Kept only to reuse its memory.
  chain::Sha256Stream sum_;
};

}  // namespace cairn::door::etcd
