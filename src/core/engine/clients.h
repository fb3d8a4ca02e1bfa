#pragma once
// The engine's interface to its clients: the calls that arrive, and the methods that answer or defer them.
// A node implements it with sockets (node/door/door.h), and the simulator in memory.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/call.h"
#include "api/permission.h"

namespace cairn::engine {

struct CollectedChanges;

/// The return address of a reply, which the engine keeps until it answers the call. Only the
/// implementation of Clients interprets its fields.
struct ReturnAddress {
  std::size_t port = 0;  ///< The index of the port at which the call arrived (node/door/doors.h).
  std::uint64_t connection = 0;
  std::uint64_t call_id = 0;
  bool delimited = false;   ///< The client's socket needs an empty frame before the reply.
  std::size_t bytes = 0;    ///< Size of the call, as counted for its connection.
  std::size_t awaited = 0;  ///< Size that is reserved for the reply.
  /// The operation that the client has sent, if a failed condition means that its append is refused.
  std::optional<Op> unconditional_op = {};
  bool is_traced = false;  ///< The trace has recorded the call, and awaits its reply.
};

struct InboundCall {
  ReturnAddress address;
  api::CallBody body;
  /// The authenticated client. It is null if the cluster has no keys, and then every call is allowed.
  std::shared_ptr<const api::Caller> caller = nullptr;
  std::string remote = {};  ///< The caller's IP address, for messages; only set with a caller.
  /// A write or a change of the members is answered once this node has applied it, so that a stale read here sees it. A node that
  /// can't apply it in time sends the same answer nevertheless.
  bool awaits_apply = false;
  /// The client names a block 1, but the node can't yet confirm that the client means this cluster.
  bool cluster_unconfirmed = false;
  /// Whether replaced values in a range need their time and author. Only the version index has those.
  bool needs_authors = true;
  /// The reply crosses no network as it is, so lists and events may come in parts of kLargePartBytes.
  bool takes_large_parts = false;
  /// The caller can't ask another node, so a linearizable read waits for its read point until it is withdrawn.
  bool awaits_catch_up = false;
  /// For such a read that has waited: the slot that the node must apply first.
  std::optional<Slot> read_point = std::nullopt;
  /// For a watch that has waited: the last revision of which its client has seen anything.
  std::optional<Revision> seen_by_client = std::nullopt;
  /// For a watch that has shared a pass over the blocks (lagging_watches.h): what it has found.
  std::shared_ptr<CollectedChanges> collected = nullptr;
  /// Tells the client connections apart where `address` does not, so that they can take turns.
  const void* connection = nullptr;

  [[nodiscard]] Author author() const { return caller == nullptr ? Author{} : caller->author; }
};
inline constexpr std::size_t kLargePartBytes = std::size_t{1} << 20;

/// Each call gets exactly one reply.
class Clients {
 public:
  virtual ~Clients() = default;

  /// Queues the reply; the next Flush sends it.
  virtual void Reply(const ReturnAddress& to, const api::ReplyBody& body) = 0;
  /// Like Reply, but takes a large reply without copying it.
  virtual void ReplyWithRange(const ReturnAddress& to, api::RangePart&& part) {
    Reply(to, std::move(part));
  }
  /// Sends the queued replies.
  virtual void Flush() {}

  /// Returns false if the client does not read its replies or has deferred calls, or if all replies
  /// together take too much memory.
  [[nodiscard]] virtual bool CanReply(const ReturnAddress& to) const = 0;
  /// Reserves capacity for a reply of this size.
  virtual void ReserveReply(ReturnAddress* to, std::size_t bytes) = 0;

  /// Keeps the call until there is capacity for its reply.
  virtual void Defer(InboundCall call) = 0;
  /// Serves the deferred calls, one of each connection in turn, while clients read their replies,
  /// memory suffices and time is left. `serve` replies, or makes sure that a reply follows; it
  /// returns the size of the reply in bytes.
  virtual void ServeDeferred(const std::function<std::size_t(InboundCall&)>& serve,
                             const std::function<bool()>& time_is_up) = 0;
  /// Returns whether ServeDeferred has work now.
  [[nodiscard]] virtual bool CanServeDeferred() const = 0;

  /// Appends the open calls that must stop waiting, because their client has gone or asks for the
  /// progress of a watch. The engine polls in each turn, so a call stays listed until it has its reply. A
  /// watch is answered as if its `wait_ms` had passed. Other calls end within their own short timeouts.
  virtual void ListInterrupted(std::vector<ReturnAddress>* /*calls*/) {}
  /// Precedes ListInterrupted. No watch for which `is_waiting` holds has an unsent change up to `revision`.
  /// A port that can tell its client so need not interrupt the watch.
  virtual void ReportIdleWatches(Revision /*revision*/,
                                 const std::function<bool(const ReturnAddress&)>& /*is_waiting*/) {}
};

}  // namespace cairn::engine
