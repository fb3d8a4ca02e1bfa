#pragma once
// Fetches the contents of a backup from the nodes. ItemFetcher reads a range of numbered items in
// order, and fails over to the next node if one fails, lags or sends an invalid item. BlockFetcher
// uses it for the blocks, and CopyBase for the chunks of the base checkpoint.
//
// Several calls are in flight, so that node, network and client work in parallel. A call names a
// range of items, but a reply is limited in bytes. The batch size is therefore estimated from the
// size of recent items, and whatever a reply omits is requested again.

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/call.h"
#include "client/client.h"
#include "formats/backup/file_writer.h"
#include "formats/backup/format.h"
#include "offline/backup_nodes.h"

namespace cairn::offline {

class ItemFetcher {
 public:
  /// Returns an error if `item` is not the item with that number. kUsage aborts the fetch.
  using Validator = std::function<Status(std::uint64_t number, std::string_view item)>;

  /// Fetches the items that `call` names, trying `nodes` in order; `nodes` must not be empty.
  /// `client` is not owned, and `now` is its clock.
  ItemFetcher(client::Client* client, std::function<Micros()> now, std::vector<NodeId> nodes,
              const api::BackupCall& call, Validator validate);

  /// Returns the next item, which stays valid until the next call. If no node delivers it within
  /// the client's timeout, returns an error that lists each node's failure: kUnavailable, or
  /// kIntegrity if a node sent an invalid item. Must not be called after the last item.
  [[nodiscard]] Result<std::string_view> Next();
  /// Returns the node that is currently used.
  [[nodiscard]] NodeId node() const { return nodes_.at(node_index_ % nodes_.size()); }

 private:
  struct Batch {
    Slot first = 0;
    Slot last = 0;
    std::optional<std::uint64_t> call = {};
    std::string items = {};  // empty until the reply arrives
  };
  // An error from these four functions is a failure of the current node.
  Status TakeItem();
  Status AwaitBatch();
  Status SendRequests();
  Status OnReply(api::ClientReply reply);
  /// Fails over to the next node, which will be asked for all remaining items.
  void SwitchNode();
  [[nodiscard]] Status CombinedError() const;

  client::Client* client_;
  std::function<Micros()> now_;
  std::vector<NodeId> nodes_;
  std::size_t node_index_ = 0;
  api::BackupCall remaining_;  // the items that have not been returned yet
  Validator validate_;
  Slot batch_size_;            // items per call
  std::deque<Batch> batches_;  // the ranges that follow `items_`
  std::string items_;
  std::string_view unread_;  // a suffix of `items_`
  std::string_view item_;
  std::map<NodeId, Status> errors_;  // since the last item was returned
};

/// Fetches the blocks of a backup, and verifies each block and its parent hash.
class BlockFetcher {
 public:
  /// Fetches the blocks of the file that `start` describes, or only those above `base` if that is
  /// not 0. `id` identifies the backup (api::BackupCall::backup).
  BlockFetcher(client::Client* client, std::function<Micros()> now, std::vector<NodeId> nodes,
               const backup::StartFrame& start, Slot base = 0, std::uint64_t id = 0);
  BlockFetcher(const BlockFetcher&) = delete;
  BlockFetcher& operator=(const BlockFetcher&) = delete;

  /// Returns the next block, which stays valid until the next call. Returns the errors of
  /// ItemFetcher::Next, and kUsage if the block needs a newer release.
  [[nodiscard]] Result<const Block*> Next();
  [[nodiscard]] NodeId node() const { return items_.node(); }

 private:
  Status ValidateBlock(Slot slot, std::string_view encoded);

  std::optional<Hash> parent_;  // unknown for the first block above a base
  BlockPtr block_;
  ItemFetcher items_;
};

/// Copies the checkpoint `nodes.base`, which must exist, to `writer`. Verifies the index against
/// the digest, and each part against the index. Calls `progress` after each part with byte counts
/// and the sending node. Returns the errors of ItemFetcher::Next and of the writer, kIntegrity if
/// the index is invalid, and kUsage if the base needs a newer release.
[[nodiscard]] Status CopyBase(
    client::Client* client, const std::function<Micros()>& now, const BackupNodes& nodes,
    backup::FileWriter* writer,
    const std::function<void(std::uint64_t done, std::uint64_t total, NodeId node)>& progress);

}  // namespace cairn::offline
