#pragma once
// The network between the nodes, on ZeroMQ: a ROUTER at peer_port receives (router.h), and DEALERs to
// the other nodes' ports send (outbox.h). The event loop owns it, and one thread at a time uses it.
//
// A frame holds many messages, because each frame has a fixed cost. Messages that are sent to one
// peer in one call share a frame. The messages of a received frame are returned one by one, in
// order.
//
// Every send is lossy and never blocks; messages that could not be sent are counted. A message is
// accepted only from a known node of the same cluster and version; only the function SenderOf
// decides that. Invalid data is dropped, counted, and logged at a bounded rate. A frame is dropped
// as a whole if it can't be parsed, is too large, holds too many messages, or has a wrong sender.
// In a frame of a known peer only the invalid messages are dropped. Otherwise one message that a
// receiver can't accept would make it lose the others, too, each time that it is repeated. A sender
// whose header is refused is told so, at a bounded rate: the wrong address or the wrong cluster
// file may be its own, and then its log must name it.
//
// The peers, their addresses and their keys may change at any time; that disturbs no other link. A node
// that the chain has removed is refused, and told so (removal_notifier.h).
//
// Links: failLink drops the traffic between this node and a peer in both directions, directly above
// the socket and below the replica. A message that passes a cut link tells the other end as soon as
// there is a connection.

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "base/common/types.h"
#include "core/replica/peer_message.h"
#include "net/peers/former_peer.h"
#include "net/wire/endpoint.h"
#include "net/wire/port.h"

namespace cairn::net {

struct PeerNetworkOptions {
  NodeId self = 0;
  Incarnation incarnation = 0;
  Hash cluster;  ///< Hash of the genesis block.
  std::string cluster_name;
  std::string host;  ///< The address to which the port is bound.
  std::uint16_t peer_port = 0;
  /// The other nodes. One may have several entries: all their keys are admitted, and an earlier address
  /// is preferred (outbox.h). A key speaks for the node of its first entry.
  std::vector<PeerAddress> peers;
  /// This node's key; nothing if the links have none.
  std::optional<keys::LinkKeys> key = std::nullopt;
  bool plain_links = false;  ///< The port has no keys yet, and a peer's may have none.
  /// Allows a link without keys only if its other end belongs to this process's user or to root.
  bool checks_users = false;
  /// Whether this node obeys another node's failLink.
  bool allow_faults = true;
  /// Writes a line to the log; called at a bounded rate.
  std::function<void(const std::string&)> warn;
  /// A node that was just removed still runs. It gets a warning only this long after its first refusal.
  std::chrono::seconds removal_grace = std::chrono::seconds(30);
};

/// What has passed between this node and one peer since the start.
struct PeerTraffic {
  std::uint64_t sent = 0;  ///< Bytes, like the next.
  std::uint64_t received = 0;
  std::uint64_t unsent = 0;  ///< Messages, as PeerNetwork::unsent.
};

class PeerNetwork final : public Port {
 public:
  /// Binds the port and starts to connect to all peers. Other, with the address and what to do, if
  /// the port is taken or can't be bound.
  static Result<std::unique_ptr<PeerNetwork>> Open(PeerNetworkOptions options);
  ~PeerNetwork() override;
  PeerNetwork(const PeerNetwork&) = delete;
  PeerNetwork& operator=(const PeerNetwork&) = delete;

  [[nodiscard]] int descriptor() const override;
  [[nodiscard]] bool MayReceive() override;
  void Poll() override;
  void Tick() override;
  void StayAlive() override;
  void Flush() override;
  /// Takes the place of all other calls while the node is paused: refuses new connections, and takes
  /// no message.
  void StayPaused();

  /// Returns the next message; nothing if there is none. Refused messages are dropped on the way,
  /// but only a bounded number in one call, so that a flood of garbage can't hold up the caller.
  /// Then nothing is returned, and MayReceive is true.
  std::optional<replica::Inbound> Next();
  /// Returns the peers of which a frame is arriving slowly, each with the time of its last progress. Call it
  /// once a tick, after Next. It makes a system call for each connection.
  [[nodiscard]] std::map<NodeId, Micros> SlowSenders(Micros now);

  /// Sends messages in order; the messages to one peer share as few frames as their size allows.
  /// Every frame carries `stamp` and what `seen_of` returns for the receiver (R7).
  void Send(std::span<const replica::Outbound> messages, const replica::Stamp& stamp,
            const std::function<replica::SeenStamp(NodeId)>& seen_of);
  void Send(const replica::Outbound& message, const replica::Stamp& stamp,
            const replica::SeenStamp& seen);
  /// Returns the id of the next message to be sent. The messages of a Send get consecutive ids.
  [[nodiscard]] std::uint64_t next_message_id() const;
  /// Returns the sender's id for the message that Next has just returned, or 0 if it has none.
  [[nodiscard]] std::uint64_t received_message_id() const;
  /// The peers that have an address, ascending.
  [[nodiscard]] const std::vector<NodeId>& peers() const;
  /// Replaces PeerNetworkOptions::peers. Only the connections of addresses and keys that are gone close.
  /// `former`, the oldest first: frames of their incarnations are refused, whatever `peers` has.
  void SetPeers(std::vector<PeerAddress> peers, std::vector<FormerPeer> former = {});
  /// Replaces PeerNetworkOptions::plain_links. If that is a change, all connections are opened again.
  void SetPlainLinks(bool plain_links);
  /// As the functions of Outbox.
  [[nodiscard]] bool Reaches(NodeId peer) const;
  [[nodiscard]] std::string AddressesOf(NodeId peer) const;
  [[nodiscard]] bool HasBlocksInTransit(NodeId peer) const;
  [[nodiscard]] std::size_t AnswerRoom(NodeId peer) const;

  /// Block 1 is decided and has this hash. From now on every frame names it, and a sender that
  /// names another one is refused.
  void SetFormed(const Hash& block_1);
  /// From now on every frame names this era (core/replica/fencing/era.h).
  void SetEra(const Hash& era);

  /// Cuts (or mends) the link to `peer`, here and, by a message, at the other end.
  void FailLink(NodeId peer);
  void FixLink(NodeId peer);
  [[nodiscard]] bool IsCut(NodeId peer) const;
  /// Closes the connections to all peers, and opens them again except those to `leave_out`. Until
  /// the next Reconnect nothing is sent to those nodes or accepted from them.
  void Reconnect(const std::vector<NodeId>& leave_out);

  /// The address from which the node's frames of that life come, "address:port"; or words that say
  /// that none have come lately.
  [[nodiscard]] std::string AddressOf(NodeId node, std::uint64_t life) const;

  /// Tells the node that the chain has replaced this incarnation of it, so that all nodes ignore
  /// it.
  void TellReplaced(NodeId node, Incarnation incarnation);
  /// Whether a peer has said so of this node since the last call. The peer may be wrong, or lie.
  [[nodiscard]] bool TakeReplaced();
  /// The slot at which this node was removed, if a peer has said so since the last call; else 0. The peer
  /// may be wrong, or lie.
  [[nodiscard]] Slot TakeRemoved();

  [[nodiscard]] Traffic traffic() const override;
  [[nodiscard]] PeerTraffic TrafficWith(NodeId peer) const;
  /// Messages that were invalid, or not meant for this node or its cluster.
  [[nodiscard]] std::uint64_t dropped() const;
  /// Messages that could not be sent: no connection, a full queue, too large.
  [[nodiscard]] std::uint64_t unsent() const;

 private:
  struct Impl;
  explicit PeerNetwork(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace cairn::net
