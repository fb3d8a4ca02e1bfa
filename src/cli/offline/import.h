#pragma once
// `cairn import`: makes the directories of a new cluster from a given state. Their chain is:
//
//   1   kForm, kVersion, kMembers
//   2   kCheckpoint. Its file has the given keys and leases, and is the base of all nodes
//   3   kPrune, marked as imported; kIdentify; kSkip, unless a margin is given
//
// No replay of blocks 1 and 2 gives that state, so no node ever replays them. Block 3 has the file's
// digest and names the first signers, so the cluster key vouches for what was imported. With kSkip,
// block 3 begins an era, as a closing block does (core/chain/closing.h).

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/offline/import_rows.h"
#include "cli/offline/import_source.h"
#include "cli/offline/new_cluster.h"
#include "core/chain/block_format.h"

namespace cairn::offline {

/// Called now and then with what the import does, and its bytes. `all` 0: not known.
using ImportProgress =
    std::function<void(std::string_view step, std::uint64_t done, std::uint64_t all)>;

struct ImportOptions {
  std::string out = {};
  chain::GenesisParameters cluster = {};
  std::vector<Member> nodes = {};     ///< The nodes of `cluster` as voters, with their addresses.
  std::function<Micros()> wall = {};  ///< The time of day.
  ImportRows::Fault fault = {};
  ImportProgress progress = {};
  /// Is added to the revision of the source. Without a margin, the revision skips to one from the clock.
  std::optional<Revision> margin = {};
};

struct Imported {
  ImportCounts counts = {};
  Revision compacted = 0;     ///< That of the source with the margin: the past begins there.
  Revision new_revision = 0;  ///< Of the store after block 3.
  Hash digest = {};           ///< Of the checkpoint.
  std::string cluster_key = {};
  std::vector<NewDirectory> directories = {};  ///< All nodes, ascending.
};

/// Makes `out`/node1 … or nothing, as Rebuild does. It reads and checks the whole source first, and sorts it
/// in a ScratchState.
///
/// Usage if `out` exists, if the source has faults, if the margin is too large, or if the clock is not fit
/// for a skip. Other if there is no room or the files can't be made. The errors of `source`.
[[nodiscard]] Result<Imported> Import(ImportSource* source, const ImportOptions& options);

/// Says of an error of the temporary files that TMPDIR chooses their folder. Ok stays ok.
[[nodiscard]] Status NoRoomToSort(const Status& why);

}  // namespace cairn::offline
