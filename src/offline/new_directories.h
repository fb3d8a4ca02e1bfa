#pragma once
// The data directories of a cluster while they are made (new_cluster.h). The chain goes into every ledger.
// It is replayed once, into the first node's state, of which the other nodes get a copy.

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "chain/block_format.h"
#include "kv/state_machine.h"
#include "offline/old_chain.h"
#include "storage/directory/data_directory.h"
#include "storage/ledger/ledger.h"
#include "storage/state/state.h"

namespace cairn::offline {

/// "node3".
[[nodiscard]] std::string DirectoryName(NodeId node);

class NewDirectories {
 public:
  NewDirectories(BlockPtr genesis, chain::GenesisParameters parameters, std::string place)
      : genesis_(std::move(genesis)),
        parameters_(std::move(parameters)),
        place_(std::move(place)) {}

  /// Makes them in the place, and marks it as unfinished. All other functions require that.
  [[nodiscard]] Status Make();
  /// The incarnation and the key of each node.
  [[nodiscard]] const Signers& nodes() const { return nodes_; }
  [[nodiscard]] kv::StateMachine& machine() { return *machine_; }

  /// Appends the blocks to all ledgers. `apply` runs as soon as the state may apply them.
  void Append(const std::vector<BlockPtr>& blocks, const std::function<void()>& apply);
  /// Ends the chain with the block, which follows the last applied one. Blocks above it are dropped.
  void Close(const BlockPtr& closing);
  /// Closes all files, opens each ledger again to check it, and makes all files durable.
  [[nodiscard]] Status Finish(const OldChain& old);

 private:
  [[nodiscard]] Status OpenLedgers();
  [[nodiscard]] Status FinishLedgers();
  [[nodiscard]] replica::LedgerWrite WriteOf(std::vector<BlockPtr> blocks) const;

  BlockPtr genesis_;
  chain::GenesisParameters parameters_;
  std::string place_;
  Signers nodes_;
  std::vector<storage::DataDirectory> directories_;
  std::vector<std::unique_ptr<storage::Ledger>> ledgers_;
  std::unique_ptr<storage::State> state_;
  std::unique_ptr<kv::StateMachine> machine_;
};

}  // namespace cairn::offline
