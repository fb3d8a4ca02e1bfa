#pragma once
// `cairn import` creates the data directories of a new cluster from an export or an etcd snapshot.
// The new chain has these blocks after genesis:
//
//   1   kForm, kVersion, kMembers
//   2   kCheckpoint. Its file holds the imported keys, leases and users, and is the base of all nodes
//   3   kPrune, marked as imported; kIdentify; kSkip, unless `bump` is set
//
// Replaying blocks 1 and 2 would not produce the imported state, so no node replays them. Block 3
// records the checkpoint's digest and the first signers, so the cluster key authenticates the
// imported data. With kSkip, block 3 begins an era, like a closing block (core/chain/closing.h).

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/chain/block_format.h"
#include "offline/import_rows.h"
#include "offline/import_source.h"
#include "offline/import_users.h"
#include "offline/new_cluster.h"

namespace cairn::offline {

/// Reports the current step and its progress in bytes. `total` is 0 if unknown.
using ImportProgress =
    std::function<void(std::string_view step, std::uint64_t done, std::uint64_t total)>;

struct ImportOptions {
  std::string out = {};
  chain::GenesisParameters cluster = {};
  std::vector<Member> nodes = {};  ///< The nodes of `cluster` as voters, with their addresses.
  std::function<Micros()> wall_clock = {};
  RowImporter::InvalidItemCallback on_invalid = {};
  ImportProgress progress = {};
  /// Added to the source's revision. If unset, the revision skips to one derived from the clock.
  std::optional<Revision> bump = {};
  std::vector<api::FileClient> file_clients = {};  ///< No user gets one of their names.
  bool accepts_certificates = false;
};

struct ImportResult {
  ImportCounts counts = {};
  Revision compacted = 0;     ///< The source's revision plus `bump`; the oldest readable one.
  Revision new_revision = 0;  ///< The store's revision after block 3.
  Hash digest = {};           ///< The checkpoint's digest.
  std::string cluster_key = {};
  ImportedUsers users = {};
  std::vector<NewDirectory> directories = {};  ///< One for each node, ascending by id.
};

/// Creates `out`/node1, node2, ... for all nodes or for none, like RebuildCluster. First reads and
/// validates the whole source, and sorts it in a ScratchState.
///
/// Returns kUsage if `out` is in use, the source has invalid items, `bump` is too large, or the
/// clock yields no usable revision. Returns kOther if space is short or a file can't be written.
/// Passes on the errors of `source`.
[[nodiscard]] Result<ImportResult> Import(ImportSource* source, const ImportOptions& options);

/// Extends an error about temporary files with the hint to set TMPDIR. Returns OK unchanged.
[[nodiscard]] Status AddTmpdirHint(const Status& status);

}  // namespace cairn::offline
