#pragma once
// Everything that a node remembers, open. The start-up hands it to the event loop.

#include <functional>
#include <memory>
#include <set>
#include <string>

#include "core/chain/block_format.h"
#include "core/chain/ed25519.h"
#include "core/kv/state_machine.h"
#include "core/replica/replica.h"
#include "storage/checkpoints/base_file.h"
#include "storage/checkpoints/checkpoint_store.h"
#include "storage/directory/data_directory.h"
#include "storage/history/history_store.h"
#include "storage/ledger/ledger.h"
#include "storage/state/state.h"

namespace cairn::node {

/// What a start found and did, for reports.
struct StartRecord {
  replica::LedgerHead head = {};  ///< Before any transfer, like `base`.
  Slot base = 0;
  std::set<NodeId> repaired_by = {};  ///< The peers that sent data which the replay needed.
  Slot saved_state = 0;               ///< The slot of the state before the replay.
  bool loaded_checkpoint = false;     ///< That state came from the checkpoint of the base.
  std::uint64_t keys = 0;  ///< After the replay; a lower bound unless `counted_all_keys`.
  bool counted_all_keys = false;
};

/// What a node has on its disk, open.
struct DurableState {
  storage::DataDirectory directory;
  std::unique_ptr<storage::Ledger> ledger;
  std::unique_ptr<storage::State> state;
  std::unique_ptr<kv::StateMachine> machine;
  replica::Recovered recovered;
  chain::SignerSeed seed = {};  ///< Of the key with which it signs heads.
  std::unique_ptr<storage::HistoryStore> history = nullptr;
  /// Begins this program again, for damage that can't wait for the end of a turn (node/start/restart.h).
  std::function<void(const std::string& why)> restart = nullptr;
  /// The file of the ledger's base. Never null.
  std::shared_ptr<storage::BaseFile> base = std::make_shared<storage::BaseFile>();
  /// The checkpoint files above the base. The node's Checkpointer takes the store over.
  std::unique_ptr<storage::CheckpointStore> checkpoints = nullptr;
  /// Once the base reaches this slot, the node restarts to load its state from it
  /// (storage/directory/damage.h). 0: it need not.
  Slot reloads_at = 0;
  /// Of the block at slot 0. Its nodes formed the cluster, and need not be the members.
  chain::GenesisParameters genesis = {};
  bool joins = false;  ///< This start has found the cluster by its key (node/start/join.h).
  /// What this start has found damaged or missing (door::StartFacts::repaired).
  std::set<std::string> repaired = {};
  StartRecord start = {};
};

/// If this node was a member of a formed cluster and no longer has a chain: a sentence that says
/// what this means and what can be done about it. Otherwise empty.
[[nodiscard]] std::string WordsOfALostMember(const DurableState& durable);
/// For a client that asks for a block below the base: a sentence that says where the chain begins.
[[nodiscard]] std::string WordsOfPrunedBlocks(const DurableState& durable);

}  // namespace cairn::node
