#pragma once
// Gets a range of numbered items from one node, in order: blocks, or pieces of a base. If the node fails, is
// behind or sends a wrong item, the fetch goes on at the next one.
//
// Several calls are open at a time, so that node, network and client work at once. A reply ends at a
// size in bytes, and a call names numbers. So the range of a call follows from the size of the last items,
// and what a reply leaves out is asked for again.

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

namespace cairn::cli {

class PieceFetch {
 public:
  /// Returns why the bytes are not the item of that number. Usage ends the fetch.
  using Check = std::function<Status(std::uint64_t number, std::string_view item)>;

  /// Gets all items that `call` names. `nodes`: in the order in which they are asked; at least one.
  /// `client` is not owned, and `now` is its clock.
  PieceFetch(client::Client* client, std::function<Micros()> now, std::vector<NodeId> nodes,
             const api::BackupCall& call, Check check);

  /// The next item, which is valid until the next call. Unavailable, with the reason of each node, if
  /// none has sent it within the client's timeout; Integrity if one has sent a wrong item then.
  /// Requires: the last item has not been returned.
  [[nodiscard]] Result<std::string_view> Next();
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
  Status TakeItem();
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
  api::BackupCall rest_;  // for the items that have not been returned
  Check check_;
  Slot span_;                 // items in a call
  std::deque<Piece> pieces_;  // they cover the numbers behind those of `items_`
  std::string items_;
  std::string_view unread_;  // of items_
  std::string_view item_;
  std::map<NodeId, Status> reasons_;  // since the last item
};

}  // namespace cairn::cli
