#pragma once
// The data directories of a cluster while they are made (new_place.h). Each gets the base, if there is one, and
// the chain above it. That is replayed once, into the first node's state, of which the other nodes get a copy.
//
//   Make, perhaps SetBase, Append as often as needed, Close, Finish

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/chain/block_format.h"
#include "core/kv/state_machine.h"
#include "storage/checkpoints/base_file.h"
#include "storage/directory/data_directory.h"
#include "storage/ledger/ledger.h"
#include "storage/state/state.h"

namespace cairn::offline {

/// "node3".
[[nodiscard]] std::string DirectoryName(NodeId node);
/// The folder beside them that holds a base until the directories exist.
inline constexpr char kStagedBase[] = "base.staged";

[[nodiscard]] std::vector<NodeId> IdsOfNodes(const std::vector<Member>& nodes);

/// Writes the checkpoint with that index into a data directory, durably. `part` gives each part once, in
/// their order, and has checked it. Its errors are passed on.
[[nodiscard]] Result<std::shared_ptr<storage::CheckpointFile>> StoreCheckpoint(
    const std::string& directory, const checkpoint::IndexPtr& index,
    const std::function<Result<std::string>(std::size_t number)>& part);

class NewDirectories {
 public:
  /// `ids`: the nodes that get a directory, ascending. Genesis may name others.
  NewDirectories(BlockPtr genesis, chain::GenesisParameters parameters, std::vector<NodeId> ids,
                 std::string place)
      : genesis_(std::move(genesis)),
        parameters_(std::move(parameters)),
        ids_(std::move(ids)),
        place_(std::move(place)) {}

  /// Makes them in the place, and marks it as unfinished. All other functions require that.
  [[nodiscard]] Status Make();
  /// The incarnation and the key of each node.
  [[nodiscard]] const Signers& nodes() const { return nodes_; }
  /// SetBase replaces it.
  [[nodiscard]] kv::StateMachine& machine() { return *machine_; }
  [[nodiscard]] const storage::BaseFile& base() const { return *base_; }
  /// The path of the first node's directory.
  [[nodiscard]] const std::string& first() const { return directories_.front().path(); }

  /// Makes the file the base of all nodes, and loads the state from it. `progress` gets the bytes of the
  /// work that is done, and of all. Integrity if the file has no sound state of this cluster. Requires: the
  /// file lies in checkpoints/ of first(); no block was appended.
  [[nodiscard]] Status SetBase(
      const std::shared_ptr<storage::CheckpointFile>& file,
      const std::function<void(std::uint64_t done, std::uint64_t all)>& progress);
  /// Appends the blocks to all ledgers. `apply` runs as soon as the state may apply them.
  void Append(const std::vector<BlockPtr>& blocks, const std::function<void()>& apply);
  /// Ends the chain with the block, which follows the last applied one. Blocks above it are dropped.
  /// A block that ends with kSkip begins a new era.
  void Close(const BlockPtr& closing);
  /// Closes all files, opens each ledger again to check it, and makes all files durable. `add`, if given,
  /// puts further files into each directory.
  [[nodiscard]] Status Finish(const std::function<Status(const std::string& directory)>& add = {});

 private:
  [[nodiscard]] Status OpenLedgers();
  [[nodiscard]] Status FinishLedgers();
  [[nodiscard]] replica::LedgerWrite WriteOf(std::vector<BlockPtr> blocks, Slot tip) const;

  BlockPtr genesis_;
  chain::GenesisParameters parameters_;
  std::vector<NodeId> ids_;
  std::string place_;
  Signers nodes_;
  std::vector<storage::DataDirectory> directories_;
  std::vector<std::unique_ptr<storage::Ledger>> ledgers_;
  std::shared_ptr<storage::BaseFile> base_ = std::make_shared<storage::BaseFile>();
  std::unique_ptr<storage::State> state_;
  std::unique_ptr<kv::StateMachine> machine_;
};

}  // namespace cairn::offline
