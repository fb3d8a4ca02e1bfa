#pragma once
// What is left of a cluster: the directories of stopped nodes, compared with each other. When no
// majority is left, one of them is chosen as the base of a new cluster (quorum_loss_recovery.h).
//
// With a quorum, its promises would decide which one (R3). Without a quorum, these rules do:
//
//   1 it must hold every block that any of the others knows as decided: those are certain (R5),
//     and what a node has learned as decided says nothing about its accepted ballot (R4)
//   2 of those that do, the one with the greatest (accepted ballot, tip), as R3 has it
//
// A survivor with the greatest decided slot always passes the first test. Blocks that were decided
// but that no survivor knows can't be found here; the second rule keeps their number as small as
// possible.
//
// Every ledger in a directory is a survivor, also a damaged one and those in quarantine/, with as
// much of its chain as verifies (storage/salvage/readable_chain.h). One that has lost its end gives way to
// any that continues it.

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/common/members.h"
#include "base/common/status.h"
#include "core/chain/block_format.h"
#include "storage/directory/data_directory.h"
#include "storage/salvage/readable_chain.h"

namespace cairn::offline {

/// The members after a block.
struct MembersAtBlock {
  Slot slot = 0;
  Hash hash = {};
  Members members = {};
};

/// A ledger in a stopped node's directory, open for reading. Nobody else can use that meanwhile.
struct Survivor {
  std::shared_ptr<const storage::DataDirectory> directory;
  std::unique_ptr<storage::ReadableChain> ledger;
  /// Why its node would not start on it, as a sentence; empty if it would.
  std::string flaw = {};
  std::vector<std::string> torn = {};  ///< As Ledger::torn.
  Slot decided = 0;                    ///< By the ledger, or by the state if that has applied more.
  /// The highest slot that its head, a guard or the state remembers. Above the tip: that is lost.
  Slot remembered = 0;
  Micros time = 0;                              ///< Time of the tip, since the Unix epoch.
  std::optional<MembersAtBlock> by_state = {};  ///< Empty: the directory has no sound state.

  [[nodiscard]] const replica::LedgerHead& head() const { return ledger->record().head; }
  [[nodiscard]] Slot base() const { return ledger->record().lifecycle.base; }
  [[nodiscard]] const std::string& path() const { return directory->path(); }
  /// The directory, or the ledger if that is not the directory's present one.
  [[nodiscard]] const std::string& name() const {
    return ledger->path() == directory->Sub("ledger") ? path() : ledger->path();
  }
  [[nodiscard]] NodeId node() const { return directory->identity().node; }
};

struct Survivors {
  std::vector<Survivor> all;
  chain::GenesisParameters parameters;  ///< Of the cluster to which they all belong.
  BlockPtr genesis;
};

/// Reads the ledgers of all directories, up to that slot, and changes nothing but the LOCK of each.
/// Integrity if no ledger of a directory can be read: only the caller may leave it out. Usage if a
/// path is not a node's directory, is named twice, or belongs to another cluster than the first;
/// Other if a node is running on one (the message names its process).
[[nodiscard]] Result<Survivors> OpenSurvivors(const std::vector<std::string>& paths,
                                              std::optional<Slot> up_to = std::nullopt);

/// The index of the survivor to go on from. Integrity, naming both, if two of them know different
/// blocks as decided at one slot, which must never happen.
[[nodiscard]] Result<std::size_t> ChooseSurvivor(const std::vector<Survivor>& survivors);

}  // namespace cairn::offline
