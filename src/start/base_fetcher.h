#pragma once
// Gives a node that can't start a whole base: it repairs the file of its own, or takes a later one from
// its peers. replica/transfer/install.h does the same for a running node.

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "replica/transfer/file_fetch.h"
#include "start/fetch_links.h"
#include "storage/checkpoints/checkpoint_store.h"

namespace cairn::start {

class BaseFetcher {
 public:
  /// Nothing is owned.
  BaseFetcher(FetchLinks* links, const storage::DataDirectory* directory, storage::Ledger* ledger);

  /// Begins to fetch what the file of the ledger's base lacks. `opened` is what CheckpointFile::Open gave;
  /// a file must have damaged parts.
  void RepairOwn(const Result<std::shared_ptr<storage::CheckpointFile>>& opened);
  /// Asks the peers for their bases, and begins to fetch the latest one above `slot`, unless another file
  /// is arriving. Call it once a turn while nothing else helps.
  void SeekAbove(Slot slot);
  /// Takes a message of a peer.
  void Take(const replica::Inbound& message);
  /// Once a turn: asks for parts, stores them, and commits a later base. Errors: those of the disk;
  /// Integrity if the peers' base belongs to another chain.
  Status Work();

  /// Whether the ledger's base, which may have moved, has a whole file.
  [[nodiscard]] bool done() const { return done_; }
  /// Whether a file is being fetched, and how far that is.
  [[nodiscard]] bool busy() const { return fetch_.has_value(); }
  [[nodiscard]] std::string Progress() const;

 private:
  Status Store(const replica::FileStep& step);
  /// Gives the damaged file the index that a peer has sent, so that its good parts are kept.
  Status MendIndex(const checkpoint::IndexPtr& index);
  void FetchDamagedParts();
  /// Makes the durable file of this block the ledger's base.
  Status Commit(const BlockPtr& block);

  FetchLinks* links_;
  const storage::DataDirectory* directory_;
  storage::Ledger* ledger_;
  storage::CheckpointStore store_;
  std::shared_ptr<storage::CheckpointFile> own_;
  bool lacks_index_ = false;  // the file of the base is there, and its index is damaged
  std::map<NodeId, replica::Base> offers_;
  Micros ask_at_ = 0;
  std::optional<replica::FileFetch> fetch_;
  std::vector<replica::FileStep> steps_;
  BlockPtr fetched_;  // of a later file that is durable
  bool done_ = false;
};

}  // namespace cairn::start
