#pragma once
// Gets a range of decided blocks from one node, in order, and verifies each block and its link. If the
// node fails, is behind or sends a wrong block, the fetch goes on at the next one.
//
// Several calls are open at a time, so that node, network and client work at once. A reply ends at a
// size in bytes, and a call names slots. So the slots of a call follow from the size of the last blocks,
// and what a reply leaves out is asked for again.

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "backup/format.h"
#include "client/client.h"

namespace cairn::cli {

class BlockFetch {
 public:
  /// Gets the blocks of the file that `start` describes. `nodes`: in the order in which they are asked;
  /// at least one. `client` is not owned, and `now` is its clock.
  BlockFetch(client::Client* client, std::function<Micros()> now, std::vector<NodeId> nodes,
             const backup::Start& start);

  /// The next block, which is valid until the next call. Unavailable, with the reason of each node, if
  /// none has sent it within the client's timeout; Integrity if one has sent a wrong block then. Usage
  /// if the block needs a newer program. Requires: the last block has not been returned.
  [[nodiscard]] Result<const Block*> Next();
  /// The node that is asked now.
  [[nodiscard]] NodeId node() const { return nodes_.at(turn_ % nodes_.size()); }

 private:
  struct Piece {
    Slot first = 0;
    Slot last = 0;
    std::optional<std::uint64_t> call = {};
    std::string items = {};  // empty: the reply has not come
  };
  /// These return why the present node is of no use.
  Status TakeBlock();
  Status AwaitPiece();
  Status Ask();
  Status Take(api::ClientReply reply);
  /// Turns to the next node, and asks it for all that is missing.
  void Turn();
  [[nodiscard]] Status GiveUp() const;

  client::Client* client_;
  std::function<Micros()> now_;
  std::vector<NodeId> nodes_;
  std::size_t turn_ = 0;
  Slot next_;
  Hash parent_;
  Slot last_;
  Slot span_;                 // slots in a call
  std::deque<Piece> pieces_;  // they cover the slots behind those of `items_`
  std::string items_;
  std::string_view unread_;  // of items_
  BlockPtr block_;
  std::map<NodeId, Status> reasons_;  // since the last block
};

}  // namespace cairn::cli
