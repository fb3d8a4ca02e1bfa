#pragma once
// Sends messages to peers through two DEALER sockets per peer, one for each lane
// (core/replica/lane.h). The messages of one call share frames per peer and lane. No call blocks;
// messages that could not be sent are counted.
//
// A peer may have several routes, each an address with a key (node/peer_plan.h). Messages use the
// first route that is connected and does not lead to another node. Earlier routes are still
// dialled, and later routes are closed once the peer has replied on the chosen route.

#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/common/types.h"
#include "core/replica/lane.h"
#include "core/replica/peer_message.h"
#include "net/codec/sender.h"
#include "net/peers/dealer.h"
#include "net/peers/links.h"
#include "net/peers/peer_codec.h"
#include "net/wire/endpoint.h"
#include "net/wire/host_lookup.h"
#include "net/wire/port.h"
#include "net/wire/warn_limiter.h"

namespace cairn::net {

class Outbox {
 public:
  /// `header` is the template for all frames; its `to`, `stamp` and `seen` are set per frame. The
  /// pointers are not owned and must outlive this object.
  Outbox(PeerHeader header, SocketSet* sockets, const Membership* membership, Links* links,
         WarnLimiter* limiter);

  /// Sets the keys for future connections; without `own_keys` they are not encrypted. If `plain` is
  /// set, a peer may still lack keys, so attempts alternate between encrypted and plain.
  void SetKeys(std::optional<keys::LinkKeys> own_keys, bool plain);
  /// Requires future unencrypted connections to pass CheckLocalUser. Otherwise another user could
  /// listen on the port of a stopped peer and receive its blocks.
  void CheckUsers() { checks_users_ = true; }

  /// Replaces the routes, given in order of preference. An unchanged route keeps its connections.
  void Connect(const std::vector<PeerAddress>& routes);
  /// Closes all connections. Connect and Tick open them again.
  void Close();
  /// Updates the connections' states, and reads the echoes and refusals that have come back. Call
  /// it before and after each wait.
  void Poll();
  /// Reopens the connections that have ended or whose echo is overdue. Call it regularly.
  void Tick();
  /// Skips the backoff of refused connections to the peer, because a frame shows that it is up.
  void OnFrameFrom(NodeId id);
  /// Makes later frames also identify the cluster by the hash of its block 1.
  void SetFormed(const Hash& block_1) { header_.cluster.formed = block_1; }
  void SetEra(const Hash& era) { header_.era = era; }
  /// Returns whether the last Connect included the peer.
  [[nodiscard]] bool HasPeer(NodeId id) const { return peers_.contains(id); }
  /// Returns whether a connection is open that is not known to lead to another node.
  [[nodiscard]] bool Reaches(NodeId id) const;
  /// Returns the addresses at which the peer is dialled, as in HostLookup::Describe, or "".
  [[nodiscard]] std::string AddressesOf(NodeId id) const;

  /// Implements PeerNetwork::Send. Skips unknown nodes, and links cut by a fault (links.h).
  void Send(std::span<const replica::Outbound> messages, const replica::Stamp& stamp,
            const std::function<replica::SeenStamp(NodeId)>& seen_of);
  [[nodiscard]] std::uint64_t next_message_id() const { return next_message_id_; }
  /// Sends the peer a pending notice that the link was cut or restored, if that is possible now.
  void AnnounceLinkFault(NodeId id);
  /// Sends the peer the reason why this node ignores it, if that is possible now.
  void SendRejection(NodeId id, const Unheeded& reason);
  /// Returns how many bytes of replica::ForwardAnswer may be sent to the peer now. Answers are
  /// limited at the source because they must neither be dropped nor crowd out blocks.
  [[nodiscard]] std::size_t AnswerCapacity(NodeId id) const;
  /// Returns whether the peer has yet to confirm a message for which replica::HasLargeBlocks is
  /// true. Messages on a connection that has ended do not count.
  [[nodiscard]] bool HasBlocksInTransit(NodeId id) const;
  /// Returns the number of messages dropped for lack of a connection, a full queue, or their size.
  [[nodiscard]] std::uint64_t unsent() const { return unsent_; }
  [[nodiscard]] const Traffic& traffic() const { return traffic_; }
  /// One peer's share of traffic().sent and unsent().
  struct SendStats {
    std::uint64_t bytes = 0;
    std::uint64_t unsent = 0;
  };
  [[nodiscard]] SendStats StatsFor(NodeId id) const {
    return stats_.contains(id) ? stats_.at(id) : SendStats{};
  }

 private:
  using Time = std::chrono::steady_clock::time_point;
  struct Connection {
    std::unique_ptr<Dealer> dealer;  // null between attempts
    bool with_keys = false;          // toggled by each refusal; matters only if plain_ is set
    Micros backoff = 0;              // grows with each consecutive refusal
    Micros retry_at = 0;             // by clock_

    /// Returns the dealer if its handshake has succeeded and it is still connected, or else null.
    [[nodiscard]] Dealer* open() const {
      return dealer && dealer->state() == Dealer::State::kOpen ? dealer.get() : nullptr;
    }
  };
  /// Who has replied on a route.
  enum class Responder : std::uint8_t { kUnknown, kExpectedPeer, kUnexpected };
  struct Route {
    PeerAddress address;
    HostLookup host;
    std::array<Connection, 2> lanes = {};
    Responder responder = Responder::kUnknown;

    [[nodiscard]] bool IsOpen() const {
      return lanes[0].open() != nullptr || lanes[1].open() != nullptr;
    }
    void Close();
  };
  struct Peer {
    NodeId id = 0;
    std::vector<Route> routes = {};
    std::optional<Micros> warn_at = {};  // By clock_: when to log that no route is open.

    /// Returns the route that messages use, or null if none is open.
    [[nodiscard]] const Route* Best() const;
    /// Returns the dealer for this lane of the best route, or null if the lane is not open.
    [[nodiscard]] Dealer* DealerOf(replica::Lane lane) const;
  };
  struct Batch {
    std::vector<const replica::Message*> messages;
    std::vector<std::uint64_t> ids;
  };

  void Tick(Peer* peer);
  void Tick(Route* route, Connection* connection);
  void Open(Route* route, Connection* connection);
  /// With `read_all`, also reads the sockets that have not signalled.
  void Poll(Route* route, bool read_all);
  /// Both return false if the other end is not a cairn peer port.
  bool ReadReplies(Route* route, Dealer* dealer);
  bool ReadReply(Route* route, Dealer* dealer, std::string_view frame);
  void AnnounceLinkFault(const Peer& peer, Dealer* dealer);
  void SendBatch(const Peer& peer, Dealer* dealer, const Batch& batch);
  /// Returns false if `dealer` is null or does not accept the frame.
  template <typename Body>
  bool SendNow(const Peer& peer, Dealer* dealer, const Body& body);
  bool SendFrame(const Peer& peer, Dealer* dealer, zmq::message_t& frame, bool is_tracked = false);

  PeerHeader header_;  // for the next frame
  SocketSet* sockets_;
  const Membership* membership_;
  Links* links_;
  WarnLimiter* limiter_;
  std::optional<keys::LinkKeys> keys_;
  bool plain_ = false;
  bool checks_users_ = false;
  std::map<NodeId, Peer> peers_;
  Time last_tick_;
  Time last_full_poll_;
  // Stops while the loop is stalled, so that local delays don't count against the peers.
  Micros clock_ = 0;
  PeerEncoder encoder_;
  PeerDecoder decoder_;
  std::array<Batch, 2> batches_;  // For one peer, by lane.
  std::uint64_t next_message_id_;
  std::uint64_t unsent_ = 0;
  Traffic traffic_;
  std::map<NodeId, SendStats> stats_;
};

}  // namespace cairn::net
