#pragma once
// ClientPort is the interface through which the clients of one protocol reach a node. A port
// translates their messages into calls (api/call.h), and the replies back into their protocol. It
// makes no decisions, and the node treats all its ports alike.
//
// A port limits the memory that clients can use. It reads no further calls from a connection that
// has many open calls or does not read its replies. Other clients are unaffected, and nothing is
// lost, because the kernel makes the client wait.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "api/call.h"
#include "api/permission.h"
#include "base/common/status.h"
#include "core/engine/clients.h"
#include "net/wire/port.h"

namespace cairn::ports {

using api::CallerPtr;
using engine::InboundCall;
using engine::ReturnAddress;

/// The part of a node's state that its ports need, for example for response headers.
struct NodeFacts {
  std::uint64_t term = 0;  ///< The promised round, offset to exceed the terms of earlier eras.
  NodeId leader = 0;       ///< 0 if the node knows no leader.
  Revision revision = 0;   ///< The revision of the node's store.
  Revision compacted = 0;  ///< The oldest readable revision; 0 if all are readable.
  /// The node is about to stop, so the port sends clients elsewhere and lets open calls finish.
  bool leaving = false;
  bool retains_all = false;  ///< The retention policy prunes nothing.
  /// The revision at the newest agreed checkpoint; 0 if there is none.
  Revision pruned_revision = 0;
  Slot members_at = 0;  ///< The slot of the applied member table; 0 if there is none.
  Slot added_slot = 0;  ///< The slot that added this node (Member::added_slot).
  /// The monotonic time since which the node has known no leader with a majority, or else 0.
  Micros leaderless_since = 0;
  /// The time since which it has received no changes (no leader, or a full disk), or else 0.
  Micros stalled_since = 0;
  /// A crash test may hold any call (node/faults/interceptor.h). So calls do not time out, each
  /// new watch is announced to the node, and InboundCall::remote is net::PeerSocketName.
  bool is_intercepted = false;
  bool is_frozen = false;    ///< A crash test has suspended the port's thread.
  bool is_silenced = false;  ///< A crash test has silenced the connections that were open.

  friend bool operator==(const NodeFacts&, const NodeFacts&) = default;
};

/// Observes the reply to a traced call. `is_awaited` is false if the client has disconnected or has
/// withdrawn the call.
using ReplyObserver =
    std::function<void(const ReturnAddress& to, const api::ReplyBody& body, bool is_awaited)>;

class ClientPort : public net::Port, public engine::Clients {
 public:
  /// Returns the next call, or nullopt if there is none or too many were rejected in a row. Each
  /// returned call must get exactly one reply.
  virtual std::optional<InboundCall> Next() = 0;
  /// Overrides the method of both base classes.
  void Flush() override {}
  /// If the cluster has keys, the port answers no client until this is first called.
  void SetCallers(const access::CallerTablePtr& callers) override = 0;
  /// Appends a message for each listening socket that could not be opened yet.
  virtual void ListOutages(std::vector<std::string>* /*notes*/) const {}
  /// Makes later frames also identify the cluster by the hash of its block 1.
  virtual void SetFormed(const Hash& block_1) = 0;
  /// Reports a change. The node calls this before it sends any reply that depends on the change.
  virtual void SetFacts(const NodeFacts& /*facts*/) {}
  /// Must be called before any ReturnAddress is marked as traced.
  virtual void SetReplyObserver(const ReplyObserver& observer) { observer_ = observer; }

  /// Closes all client connections, except `spared` at the native port. Clients may reconnect.
  virtual void CutClients(std::span<const std::uint64_t> /*spared*/) {}
  /// Fails the open watches with kUnavailable. Only a node that allows faults tracks them.
  virtual void BreakWatches() {}

  /// Returns true while closing the connection could make its client discard a sent reply.
  [[nodiscard]] virtual bool MayLoseReply(const ReturnAddress& /*to*/) const { return false; }
  /// Returns whether the node is stopping and clients still wait for unsent responses.
  [[nodiscard]] virtual bool IsDraining() const { return false; }

  /// Returns the number of calls that were invalid, or meant for another node or cluster.
  [[nodiscard]] virtual std::uint64_t dropped() const = 0;
  /// Returns the number of lost replies: too large, or for a client that is gone or does not read.
  [[nodiscard]] virtual std::uint64_t unsent() const = 0;

 protected:
  [[nodiscard]] const ReplyObserver& observer() const { return observer_; }

 private:
  ReplyObserver observer_;
};

}  // namespace cairn::ports
