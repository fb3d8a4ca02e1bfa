#pragma once
// The open databases and files of a node. Startup opens them and hands them to the event loop.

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

/// What startup found on the disk and did, for reports.
struct StartRecord {
  replica::LedgerHead head = {};      ///< As found, before any transfer from peers.
  Slot base = 0;                      ///< As found, before any transfer from peers.
  std::set<NodeId> repaired_by = {};  ///< The peers that sent data needed for the replay.
  Slot saved_state = 0;               ///< The slot of the state before the replay.
  bool loaded_checkpoint = false;     ///< The saved state was loaded from the base checkpoint.
  std::uint64_t keys = 0;  ///< After the replay; a lower bound unless `counted_all_keys`.
  bool counted_all_keys = false;
};

struct DurableState {
  storage::DataDirectory directory;
  std::unique_ptr<storage::Ledger> ledger;
  std::unique_ptr<storage::State> state;
  std::unique_ptr<kv::StateMachine> machine;
  replica::RecoveredState recovered;
  chain::SignerSeed seed = {};  ///< The seed of the key that signs heads.
  std::unique_ptr<storage::HistoryStore> history = nullptr;
  /// Restarts the process, for damage that can't wait until the turn ends (node/start/restart.h).
  std::function<void(const std::string& why)> restart = nullptr;
  /// The checkpoint file of the ledger's base. Never null.
  std::shared_ptr<storage::BaseFile> base = std::make_shared<storage::BaseFile>();
  /// The checkpoint files above the base. The node's Checkpointer takes ownership.
  std::unique_ptr<storage::CheckpointStore> checkpoints = nullptr;
  /// When the base reaches this slot, the node restarts and loads its state from the base
  /// (storage/directory/damage.h). 0 means never.
  Slot reload_slot = 0;
  /// The parameters in block 0. Its nodes formed the cluster, and may no longer be members.
  chain::GenesisParameters genesis = {};
  bool is_joining = false;  ///< This run has joined the cluster by its key (node/start/join.h).
  /// What startup found damaged or missing (ports::StartFacts::repaired).
  std::set<std::string> repaired = {};
  StartRecord start = {};
};

/// Returns an explanation with advice if this node was a member of a formed cluster and has lost
/// its chain. Otherwise returns "".
[[nodiscard]] std::string DescribeLostChain(const DurableState& durable);
/// Returns the error message for a client that asks for a block below the base.
[[nodiscard]] std::string DescribePrunedBlocks(const DurableState& durable);

}  // namespace cairn::node
