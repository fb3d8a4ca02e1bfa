#pragma once
// Writes the data directories of a new cluster. Each gets the base, if any, and the chain after it.
// The chain is replayed once, into the first node's state, which is then copied to the others.
//
// Call order: Create, optionally SetBase, any number of Appends, AppendClosingBlock, Finish.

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

/// Returns a name such as "node3".
[[nodiscard]] std::string DirectoryName(NodeId node);
/// A sibling of the data directories that holds the base until they exist.
inline constexpr char kStagedBaseDir[] = "base.staged";

[[nodiscard]] std::vector<NodeId> MemberIds(const std::vector<Member>& nodes);

/// Durably writes the checkpoint that `index` describes into a data directory. Calls `part` once
/// for each part, in order; it must return verified bytes. Passes on the errors of `part`.
[[nodiscard]] Result<std::shared_ptr<storage::CheckpointFile>> StoreCheckpoint(
    const std::string& directory, const checkpoint::IndexPtr& index,
    const std::function<Result<std::string>(std::size_t number)>& part);

class NewDirectories {
 public:
  /// `ids` lists the nodes that get a directory, ascending. They may differ from those in genesis.
  NewDirectories(BlockPtr genesis, chain::GenesisParameters parameters, std::vector<NodeId> ids,
                 std::string parent)
      : genesis_(std::move(genesis)),
        parameters_(std::move(parameters)),
        ids_(std::move(ids)),
        parent_(std::move(parent)) {}

  /// Creates the directories in `parent`, and marks `parent` as unfinished. Must be called first.
  [[nodiscard]] Status Create();
  /// Returns the incarnation and signing key of each node.
  [[nodiscard]] const Signers& nodes() const { return nodes_; }
  /// SetBase invalidates the returned reference.
  [[nodiscard]] kv::StateMachine& machine() { return *machine_; }
  [[nodiscard]] const storage::BaseFile& base() const { return *base_; }
  /// Returns the path of the first node's directory.
  [[nodiscard]] const std::string& first_path() const { return directories_.front().path(); }

  /// Makes `file` the base of all nodes and loads the state from it, reporting progress in bytes.
  /// Returns kIntegrity if the file is not a valid state of this cluster. Requires: the file is in
  /// checkpoints/ of first_path(), and no block has been appended.
  [[nodiscard]] Status SetBase(
      const std::shared_ptr<storage::CheckpointFile>& file,
      const std::function<void(std::uint64_t done, std::uint64_t total)>& progress);
  /// Appends the blocks to all ledgers. Calls `apply` as soon as the first ledger has them.
  void Append(const std::vector<BlockPtr>& blocks, const std::function<void()>& apply);
  /// Appends and applies the final block, which must follow the last applied one and replaces any
  /// later blocks. If it ends with kSkip, it begins a new era.
  void AppendClosingBlock(const BlockPtr& closing);
  /// Closes and syncs all files, and rechecks each ledger. Calls `add_files` for each directory.
  [[nodiscard]] Status Finish(
      const std::function<Status(const std::string& directory)>& add_files = {});

 private:
  [[nodiscard]] Status OpenLedgers();
  [[nodiscard]] Status FinishLedgers();
  [[nodiscard]] replica::LedgerWrite MakeLedgerWrite(std::vector<BlockPtr> blocks, Slot tip) const;

  BlockPtr genesis_;
  chain::GenesisParameters parameters_;
  std::vector<NodeId> ids_;
  std::string parent_;
  Signers nodes_;
  std::vector<storage::DataDirectory> directories_;
  std::vector<std::unique_ptr<storage::Ledger>> ledgers_;
  std::shared_ptr<storage::BaseFile> base_ = std::make_shared<storage::BaseFile>();
  std::unique_ptr<storage::State> state_;
  std::unique_ptr<kv::StateMachine> machine_;
};

}  // namespace cairn::offline
