#pragma once
// The interface by which clients of one protocol reach a node. A door translates their messages
// into calls (api/call.h), and the replies into their protocol. It decides nothing. The node serves
// all its doors alike.
//
// The door bounds the memory that clients can use in a node. If a connection has many open calls or
// does not read its replies, the door accepts no further call from it until that changes. Other
// clients are not affected, and nothing is lost: the kernel makes the client wait.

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
#include "base/keys/key.h"
#include "core/engine/clients.h"
#include "net/wire/port.h"

namespace cairn::door {

using engine::InboundCall;
using engine::ReturnAddress;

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
  /// A crash test may hold any call. So calls do not time out, and each new watch is announced to the node
  /// (node/faults/interceptor.h).
  bool is_intercepted = false;
  bool is_frozen = false;  ///< A crash test has stopped the port's thread.

  friend bool operator==(const NodeFacts&, const NodeFacts&) = default;
};

/// The clients that a door knows, by their keys.
using Callers = std::map<keys::PublicKey, std::shared_ptr<const api::Caller>>;

/// Sees the reply to a traced call. `is_awaited` is false if the client has gone or has withdrawn the call.
using ReplyObserver =
    std::function<void(const ReturnAddress& to, const api::ReplyBody& body, bool is_awaited)>;

class Door : public net::Port, public engine::Clients {
 public:
  /// Returns the next call; nothing if there is none, or if too many were refused on the way. Each
  /// returned call must get exactly one reply.
  virtual std::optional<InboundCall> Next() = 0;
  /// Overrides the method of both base classes.
  void Flush() override {}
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
  /// Requires: this is called before any address is marked as traced.
  virtual void SetReplyObserver(const ReplyObserver& observer) { observer_ = observer; }

  /// Closes the connections of all clients, except those in `spared` at the native port. Clients may reconnect.
  virtual void CutClients(std::span<const std::uint64_t> /*spared*/) {}
  /// Fails the open watches as unavailable. Only a node that allows faults tracks them.
  virtual void BreakWatches() {}

  /// Once the node is leaving: whether clients still wait for responses that the door has not sent.
  [[nodiscard]] virtual bool IsDraining() const { return false; }

  /// Calls that were invalid, or not meant for this node or its cluster.
  [[nodiscard]] virtual std::uint64_t dropped() const = 0;
  /// Replies that were lost: the client is gone or does not read, or the reply is too large.
  [[nodiscard]] virtual std::uint64_t unsent() const = 0;

 protected:
  [[nodiscard]] const ReplyObserver& observer() const { return observer_; }

 private:
  ReplyObserver observer_;
};

}  // namespace cairn::door
