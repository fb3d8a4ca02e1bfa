#pragma once
// SnapshotFile builds an etcd snapshot (formats/bolt/etcd_records.h) from the keys and leases of
// one revision, and the users. All earlier revisions are marked as compacted.
//
// The keys arrive in key order, but the snapshot needs revision order, so this is an external sort.
// The records go to a scratch file, along with sorted runs of their locations. The runs are merged
// twice: to measure the snapshot, and to write it. Memory holds the leases, one whole run, and 3
// KiB for every other run.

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

namespace cairn::ports::etcd {

/// All functions, including the destructor, may block on disk. Errors are system::ScratchFile's.
class SnapshotFile {
 public:
  static constexpr std::size_t kChunkBytes = std::size_t{128} << 10;

  struct Chunk {
    std::string bytes = {};       ///< Empty during the measuring pass.
    std::uint64_t remaining = 0;  ///< Bytes after this chunk, excluding the checksum.
    bool is_last = false;         ///< This chunk is the checksum.
  };

  /// Puts the scratch file in `directory`, and sorts `keys_per_run` keys at a time.
  explicit SnapshotFile(const std::string& directory,
                        std::size_t keys_per_run = std::size_t{1} << 16);

  void AddLeases(const std::vector<api::LeaseState>& leases);
  [[nodiscard]] Status AddKeys(const std::vector<api::Entry>& entries);
  /// Returns the leases that keys use but that were not added. Any never added get the minimum TTL.
  [[nodiscard]] std::vector<api::LeaseId> UnknownLeases() const;
  /// Makes etcd enforce these users and roles. Call it before EndKeys.
  void EnableAuth(api::Users users) { users_ = std::move(users); }
  /// Marks the keys as complete. `revision` is the revision at which they were read.
  [[nodiscard]] Status EndKeys(Revision revision);
  /// Does bounded work and returns the next chunk. Call it after EndKeys, until `is_last`.
  [[nodiscard]] Result<Chunk> Next();

 private:
  /// The location of a key's record in the scratch file.
  struct RecordLocation {
    Revision revision = 0;
    std::uint64_t offset = 0;
    std::uint64_t bytes = 0;

    friend auto operator<=>(const RecordLocation&, const RecordLocation&) = default;
  };
  struct Run {
    bolt::Extent extent = {};
    std::uint64_t bytes_read = 0;
    std::vector<RecordLocation> buffer = {};  // Read but not merged yet; the next is at the back.
  };

  Status EndRun();
  void WriteAuthBuckets();
  /// Starts a merge pass, with a new writer for `meta`.
  Status Rewind(const bolt::Meta& meta);
  /// Moves the run's next location, if any, into heads_.
  Status Advance(std::size_t run);
  Status WriteKey();
  void WriteTrailer();
  Chunk TakeChunk();

  system::ScratchFile scratch_;
  const std::size_t keys_per_run_;
  std::map<api::LeaseId, std::uint32_t> leases_;  // TTLs in seconds; 0 if unknown.
  std::optional<api::Users> users_;
  std::vector<RecordLocation> open_run_;
  std::vector<Run> runs_;
  Revision revision_ = 0;
  // The state of one merge pass.
  std::set<std::pair<RecordLocation, std::size_t>> heads_;  // Each with the index of its run.
  std::optional<bolt::FileWriter> writer_;
  bolt::RecordKey last_key_;
  std::optional<bolt::Meta> final_meta_;
  std::uint64_t remaining_ = 0;
  std::string record_;  // Kept only to reuse its memory.
  chain::Sha256Stream checksum_;
};

}  // namespace cairn::ports::etcd
