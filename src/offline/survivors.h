#pragma once
// Opens and compares the surviving data directories of a cluster that has lost its majority, and
// chooses the one from which a new cluster continues (quorum_loss_recovery.h).
//
// With a quorum, the promises would decide (R3). Without one, the choice follows these rules:
//
// 1. The survivor must hold every block that any other knows to be decided. Those blocks are final
//    (R5), and a node's decided slot implies nothing about its accepted ballot (R4).
// 2. Among these, the greatest (accepted ballot, tip) wins, as in R3.
//
// The survivor with the greatest decided slot always satisfies rule 1. Blocks whose decision no
// survivor knows can't be identified; rule 2 loses as few of them as possible.
//
// Every ledger in a directory is a survivor, including damaged and quarantined ones, with as much
// of its chain as verifies (storage/salvage/readable_chain.h). If the winner has lost the end of
// its log, a survivor that continues it is chosen instead.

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

/// A ledger in a stopped node's directory, open for reading. The directory is locked meanwhile.
struct Survivor {
  std::shared_ptr<const storage::DataDirectory> directory;
  std::unique_ptr<storage::ReadableChain> ledger;
  /// Why the node would refuse to start on this ledger; empty if it would start.
  std::string startup_error = {};
  std::vector<std::string> torn = {};  ///< See Ledger::torn.
  Slot decided = 0;  ///< The ledger's decided slot, or the state's applied slot if higher.
  /// The highest slot that the head, a guard or the state records. Slots beyond the tip are lost.
  Slot max_recorded_slot = 0;
  Micros time = 0;                                   ///< Time of the tip, since the Unix epoch.
  std::optional<MembersAtBlock> state_members = {};  ///< Empty without a valid state.

  [[nodiscard]] const replica::LedgerHead& head() const { return ledger->record().head; }
  [[nodiscard]] Slot base() const { return ledger->record().lifecycle.base; }
  [[nodiscard]] const std::string& path() const { return directory->path(); }
  /// Returns the directory's path, or the ledger's path if the ledger is quarantined.
  [[nodiscard]] const std::string& name() const {
    return ledger->path() == directory->Sub("ledger") ? path() : ledger->path();
  }
  [[nodiscard]] NodeId node() const { return directory->identity().node; }
};

struct Survivors {
  std::vector<Survivor> all;
  chain::GenesisParameters parameters;  ///< Shared by all survivors.
  BlockPtr genesis;
};

/// Reads the ledgers of all directories up to slot `up_to`, and changes only their LOCK files.
/// Returns kIntegrity if a directory has no readable ledger: only the caller may omit it. Returns
/// kUsage if a path is not a data directory, is repeated, or belongs to a different cluster than
/// the first. Returns kOther, naming the process, if a node is running on a directory.
[[nodiscard]] Result<Survivors> OpenSurvivors(const std::vector<std::string>& paths,
                                              std::optional<Slot> up_to = std::nullopt);

/// Returns the index of the survivor to continue from. Returns kIntegrity, naming both, if two
/// survivors have different decided blocks at one slot, which must never happen.
[[nodiscard]] Result<std::size_t> ChooseSurvivor(const std::vector<Survivor>& survivors);

}  // namespace cairn::offline
