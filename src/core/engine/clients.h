#pragma once
// The engine's interface to its clients: inbound calls, and the methods that answer or defer them.
// A node implements it with sockets (node/ports/client_port.h), and the simulator in memory.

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
#include "core/access/caller_table.h"

namespace cairn::engine {

/// Classifies the calls that the replica answers, for metrics. Admin commands count as kRead.
enum class RequestKind : std::uint8_t { kWrite, kRead, kLease, kLast = kLease };

struct CollectedChanges;

/// Identifies where a reply goes. Only the implementation of Clients interprets the fields.
struct ReturnAddress {
  /// The index of the port at which the call arrived (node/ports/client_ports.h).
  std::size_t port = 0;
  std::uint64_t connection = 0;
  std::uint64_t call_id = 0;
  bool delimited = false;          ///< The client's socket needs an empty frame before the reply.
  std::size_t call_bytes = 0;      ///< Size of the call, as counted for its connection.
  std::size_t reserved_bytes = 0;  ///< Size that is reserved for the reply.
  /// The operation as the client sent it, if a failed condition means that an append was denied.
  std::optional<Op> unconditional_op = {};
  bool is_traced = false;  ///< The trace has recorded the call and expects its reply.
};

struct InboundCall {
  ReturnAddress address;
  api::CallBody body;
  /// The authenticated client. Null if the cluster has no keys, and then every call is allowed.
  api::CallerPtr caller = nullptr;
  std::string remote = {};  ///< The client's IP address, for messages. Only set with `caller`.
  /// Delays the reply to a write or membership change until this node has applied it, so that a
  /// stale read here sees it. After a timeout the same reply is sent anyway.
  bool awaits_apply = false;
  /// The client identifies its cluster by block 1, which this node does not know yet.
  bool cluster_unconfirmed = false;
  /// Replaced values in a range must have their time and author, which needs the version index.
  bool needs_authors = true;
  /// The reply stays in this process, so lists and events may come in parts of kLargePartBytes.
  bool takes_large_parts = false;
  /// The caller can't fail over, so a linearizable read waits for its read point until canceled.
  bool awaits_catch_up = false;
  /// Set on such a read when it is deferred again: the slot that the node must apply first.
  std::optional<Slot> read_point = std::nullopt;
  bool has_read_point = false;  ///< The node has applied a read point for this call.
  /// Set on a watch that has waited: the last revision of which the client has seen any change.
  std::optional<Revision> seen_by_client = std::nullopt;
  /// Set on a watch that has waited: when its RangeCall::wait_ms is over.
  std::optional<Micros> wait_deadline = std::nullopt;
  /// Set on a watch that has taken part in a shared scan (lagging_watches.h): the changes found.
  std::shared_ptr<CollectedChanges> collected = nullptr;
  /// Distinguishes client connections where `address` does not, so that they are served fairly.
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
  /// Like Reply, but avoids copying a large reply.
  virtual void ReplyWithRange(const ReturnAddress& to, api::RangePart&& part) {
    Reply(to, std::move(part));
  }
  /// Replaces the known clients, and disconnects those that are gone. The engine calls this before
  /// it serves any read from a state with other users.
  virtual void SetCallers(const access::CallerTablePtr& /*callers*/) {}
  /// Sends the queued replies.
  virtual void Flush() {}

  /// Returns false if the client does not read its replies or has deferred calls, or if all replies
  /// together take too much memory.
  [[nodiscard]] virtual bool CanReply(const ReturnAddress& to) const = 0;
  /// Reserves capacity for a reply of this size.
  virtual void ReserveReply(ReturnAddress* to, std::size_t bytes) = 0;

  /// Keeps the call until there is capacity for its reply.
  virtual void Defer(InboundCall call) = 0;
  /// Serves deferred calls, round-robin over the connections, while clients read their replies,
  /// memory suffices and time is left. `serve` must reply or arrange a later reply, and returns the
  /// size of the reply in bytes.
  virtual void ServeDeferred(const std::function<std::size_t(InboundCall&)>& serve,
                             const std::function<bool()>& time_is_up) = 0;
  /// Returns whether ServeDeferred has work now.
  [[nodiscard]] virtual bool CanServeDeferred() const = 0;

  /// Appends the open calls that must stop waiting, because their client has gone or has asked for
  /// a watch's progress. A call stays listed until it is answered. The engine polls in each turn
  /// while watches wait, and answers them as if `wait_ms` had passed. Other calls time out soon.
  virtual void ListInterrupted(std::vector<ReturnAddress>* /*calls*/) {}
};

}  // namespace cairn::engine
