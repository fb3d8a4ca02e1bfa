#pragma once
// The interface by which clients of one protocol reach a node. A door translates their messages
// into calls (api/call.h), and the replies into their protocol. It decides nothing. The node serves
// all its doors alike.
//
// The door bounds the memory that clients can use in a node. If a connection has many open calls or
// does not read its replies, the door accepts no further call from it until that changes. Other
// clients are not affected, and nothing is lost: the kernel makes the client wait.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/call.h"
#include "api/permission.h"
#include "base/common/status.h"
#include "base/keys/key.h"
#include "net/wire/port.h"

namespace cairn::door {

/// The return address of a reply, which a node keeps until it answers the call. Only the door uses
/// its content.
struct ReturnAddress {
  std::size_t door = 0;  ///< Of several doors, which one (doors.h).
  std::uint64_t connection = 0;
  std::uint64_t call_id = 0;
  bool delimited = false;   ///< The client's socket needs an empty frame before the reply.
  std::size_t bytes = 0;    ///< Size of the call, as counted for its connection.
  std::size_t awaited = 0;  ///< Size that is reserved for the reply.
  bool old_client = false;  ///< It speaks version 2 of cairn's protocol.
  ClusterVersion speaks = kNewestVersion;  ///< The greatest cluster version that the client reads.
  /// Set for the transaction of an older client: whether its branches `then` and `otherwise` write.
  std::optional<std::pair<bool, bool>> txn_writes = {};
  /// The operation that the client has sent, if a failed condition means that its append is refused.
  std::optional<Op> unconditional_op = {};
};

struct InboundCall {
  ReturnAddress address;
  api::CallBody body;
  /// Who asks; null: the links have no keys, and everybody may do everything.
  std::shared_ptr<const api::Caller> caller = nullptr;
  std::string remote = {};  ///< The caller's IP address, for people; only set with a caller.
  /// A write or a change of the members is answered once this node has applied it, so that a stale read here sees it. A node that
  /// can't apply it in time sends the same answer nevertheless.
  bool awaits_apply = false;
  /// The client names a block 1, and the node does not know its own yet: it may be of another cluster.
  bool may_be_astray = false;
  /// Whether replaced values in a range need their time and author. Only the version index has those.
  bool needs_authors = true;
  /// The reply crosses no network as it is, so lists and events may come in parts of kLargePartBytes.
  bool takes_large_parts = false;
  /// For a watch that has waited: the last revision of which its client has seen anything.
  std::optional<Revision> seen_by_client = std::nullopt;

  [[nodiscard]] Author author() const { return caller == nullptr ? Author{} : caller->author; }
};
inline constexpr std::size_t kLargePartBytes = std::size_t{1} << 20;

/// The state of a node that a door reports in the headers of its responses.
struct NodeFacts {
  std::uint64_t term = 0;  ///< The promised round, above the terms of the cluster's earlier eras.
  NodeId leader = 0;       ///< 0: the node neither leads nor follows a leader.
  Revision revision = 0;   ///< Of the node's store.
  Revision compacted = 0;  ///< As in api::RangePart.
  /// The node is about to stop: the door sends its clients elsewhere, and lets open calls end.
  bool leaving = false;
  bool retains_all = false;  ///< The cluster's policy prunes nothing.
  Revision pruned = 0;       ///< Of the store at the newest agreed checkpoint; 0: there is none.
  Slot members_at = 0;       ///< The slot of the applied table of members; 0: there is none.
  Slot admitted = 0;         ///< Member::admitted of the node in that table.
  /// Since when the node knows no leader with a majority, on the monotonic clock; 0: it knows one.
  Micros leaderless_since = 0;
  /// Since when it gets no changes, for that reason or because its disk is full; 0: it gets them.
  Micros stalled_since = 0;

  friend bool operator==(const NodeFacts&, const NodeFacts&) = default;
};

/// The clients that a door knows, by their keys.
using Callers = std::map<keys::PublicKey, std::shared_ptr<const api::Caller>>;

class Door : public net::Port {
 public:
  /// Returns the next call; nothing if there is none, or if too many were refused on the way. Each
  /// returned call must get exactly one reply.
  virtual std::optional<InboundCall> Next() = 0;
  /// Queues the reply; the next Flush sends it.
  virtual void Reply(const ReturnAddress& to, const api::ReplyBody& body) = 0;
  /// Like Reply, for a large reply that the door may keep without a copy.
  virtual void HandOver(const ReturnAddress& to, api::RangePart&& part) {
    Reply(to, std::move(part));
  }
  /// From now on knows these clients, and closes the connections of all others, and of those whose
  /// rights have changed. `plain_links`: clients without keys are accepted, too. No effect if the
  /// cluster has no keys; if it has, the door answers nobody before the first call.
  virtual void SetCallers(Callers callers, bool plain_links) = 0;
  /// Appends a sentence for each port that could not be opened yet.
  virtual void ListOutages(std::vector<std::string>* /*notes*/) const {}
  /// From now on frames also name the cluster by the hash of its block 1.
  virtual void SetFormed(const Hash& block_1) = 0;
  /// The node calls this when the facts have changed, before any reply that rests on the change.
  virtual void SetFacts(const NodeFacts& /*facts*/) {}
  /// Appends the open calls that are to wait no longer: their client has gone, or asks for the progress
  /// of a watch. The node asks in each turn; list a call until it has its reply. A watch is answered as
  /// if its `wait_ms` were over. Other calls end within their own short bounds.
  virtual void ListHurried(std::vector<ReturnAddress>* /*calls*/) {}

  /// Whether there is room for another reply now. There is none for a client that does not read its
  /// replies or that is still owed replies, and none for any client if all replies together take
  /// too much memory.
  [[nodiscard]] virtual bool HasRoom(const ReturnAddress& to) const = 0;
  /// Reserves room for a reply of this size.
  virtual void Await(ReturnAddress* to, std::size_t bytes) = 0;
  /// Call this instead of Reply to postpone a call. It is served once there is room for a reply.
  virtual void Owe(InboundCall call) = 0;
  /// Serves the postponed calls, one of each connection in turn, while clients read their replies,
  /// memory suffices and time is left. `serve` replies, or makes sure that a reply follows; it
  /// returns the size of the reply in bytes.
  virtual void Pay(const std::function<std::size_t(InboundCall&)>& serve,
                   const std::function<bool()>& time_is_up) = 0;
  /// Whether Pay has work now.
  [[nodiscard]] virtual bool OwesNow() const = 0;

  /// Once the node is leaving: whether clients still wait for responses that the door has not sent.
  [[nodiscard]] virtual bool IsDraining() const { return false; }

  /// Calls that were invalid, or not meant for this node or its cluster.
  [[nodiscard]] virtual std::uint64_t dropped() const = 0;
  /// Replies that were lost: the client is gone or does not read, or the reply is too large.
  [[nodiscard]] virtual std::uint64_t unsent() const = 0;
};

}  // namespace cairn::door
