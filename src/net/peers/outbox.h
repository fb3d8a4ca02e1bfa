#pragma once
// Sends messages to peers, through two DEALER sockets for each peer, one for each lane
// (core/replica/lane.h). Messages that are sent to a peer in one call share one frame per lane. No call
// blocks; messages that could not be sent are counted.
//
// A peer may have several ways, each an address with a key (node/peer_plan.h).
// Messages take the first way that is connected and does not lead to somebody else. The ways before it
// are still dialled. Those behind it are closed once the peer has answered on it.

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
  /// `header` is used in all frames; the receiver, the stamp and what was seen are filled in for
  /// each. The pointers are not owned and must outlive this object.
  Outbox(PeerHeader header, SocketSet* sockets, const Membership* membership, Links* links,
         WarnLimiter* limiter);

  /// The keys of later connections. Nothing: they are not encrypted. `plain`: a peer may still be
  /// without keys, so it is dialled with and without them in turn.
  void SetKeys(std::optional<keys::LinkKeys> own, bool plain);
  /// Later connections without keys must pass CheckLocalUser. Otherwise another user could listen at the
  /// port of a stopped peer, and receive its blocks.
  void CheckUsers() { checks_users_ = true; }

  /// From now on the peers have these ways, in this order. A way that stays keeps its connections.
  void Connect(const std::vector<PeerAddress>& ways);
  /// Closes all connections. Connect and Tend open them again.
  void Close();
  /// Follows the connections, and reads the echoes and refusals that come back over them. Call it
  /// before and after each wait.
  void Look();
  /// Opens the connections that have ended. Call it regularly.
  void Tend();
  /// A frame of the peer has come, so a refused connection to it is worth another attempt.
  void Heard(NodeId id);
  /// Later frames also name the cluster by the hash of its block 1.
  void SetFormed(const Hash& block_1) { header_.cluster.formed = block_1; }
  void SetEra(const Hash& era) { header_.era = era; }
  /// Whether the last Connect named the peer.
  [[nodiscard]] bool Knows(NodeId id) const { return peers_.contains(id); }
  /// Whether there is a connection to the peer, as far as this end can tell.
  [[nodiscard]] bool Reaches(NodeId id) const;
  /// The addresses at which the peer is dialled, "host:port or host:port"; empty: there is none.
  [[nodiscard]] std::string AddressesOf(NodeId id) const;

  /// As PeerNetwork::Send. Sends nothing over a cut link, and nothing to an unknown node.
  void Send(std::span<const replica::Outbound> messages, const replica::Stamp& stamp,
            const std::function<replica::Seen(NodeId)>& seen_of);
  /// Tells a peer that the link was cut or mended, if that is still to be done and possible now.
  void Announce(NodeId id);
  /// Tells a peer why this node ignores it, if that is possible now.
  void Tell(NodeId id, const Unheeded& why);
  /// The number of bytes of answers (replica::ForwardAnswer) that may be sent to the peer now.
  /// Answers are never dropped, and must not take the room of blocks.
  [[nodiscard]] std::size_t AnswerRoom(NodeId id) const;
  /// Whether the peer has yet to confirm a message for which replica::HasLargeBlocks is true. The messages
  /// of a connection that has ended do not count.
  [[nodiscard]] bool HasBlocksInTransit(NodeId id) const;
  /// Messages that could not be sent: no connection, a full queue, too large.
  [[nodiscard]] std::uint64_t unsent() const { return unsent_; }
  [[nodiscard]] const Traffic& traffic() const { return traffic_; }
  /// One peer's share of these two.
  struct Sent {
    std::uint64_t bytes = 0;
    std::uint64_t unsent = 0;
  };
  [[nodiscard]] Sent SentTo(NodeId id) const { return sent_.contains(id) ? sent_.at(id) : Sent{}; }

 private:
  using Time = std::chrono::steady_clock::time_point;
  struct Connection {
    std::unique_ptr<Dealer> dealer;  // null between two attempts
    bool with_keys = false;          // although the peer may be without
    Micros rest = 0;                 // after the last refusal; it grows with each
    Micros open_at = 0;              // by clock_

    /// Null unless the handshake has succeeded and the connection lasts.
    [[nodiscard]] Dealer* open() const {
      return dealer && dealer->state() == Dealer::State::kOpen ? dealer.get() : nullptr;
    }
  };
  /// Who has answered on a way.
  enum class Answerer : std::uint8_t { kNobody, kThePeer, kAnother };
  struct Way {
    PeerAddress address;
    HostLookup host;
    std::array<Connection, 2> lanes = {};
    Answerer answerer = Answerer::kNobody;

    [[nodiscard]] bool IsOpen() const {
      return lanes[0].open() != nullptr || lanes[1].open() != nullptr;
    }
    void Close();
  };
  struct Peer {
    NodeId id = 0;
    std::vector<Way> ways = {};

    /// The way that messages take; null if none is open.
    [[nodiscard]] const Way* Best() const;
    /// Null unless that lane of the best way is open.
    [[nodiscard]] Dealer* DealerOf(replica::Lane lane) const;
  };
  using Batch = std::vector<const replica::Message*>;

  void Tend(Peer* peer);
  void Tend(Way* way, Connection* connection);
  void Open(Way* way, Connection* connection);
  /// `all`: also reads the sockets that have not signalled.
  void Look(Way* way, bool all);
  /// Both are false if the connection does not lead to a peer port.
  bool ReadAnswers(Way* way, Dealer* dealer);
  bool ReadAnswer(Way* way, Dealer* dealer, std::string_view frame);
  void Announce(const Peer& peer, Dealer* dealer);
  void SendBatch(const Peer& peer, Dealer* dealer, std::span<const replica::Message* const> batch);
  /// False if `dealer` is null or does not take the frame.
  template <typename Body>
  bool SendNow(const Peer& peer, Dealer* dealer, const Body& body);
  bool SendFrame(const Peer& peer, Dealer* dealer, zmq::message_t& frame, bool is_tracked = false);

  PeerHeader header_;  // Of the next frame.
  SocketSet* sockets_;
  const Membership* membership_;
  Links* links_;
  WarnLimiter* limiter_;
  std::optional<keys::LinkKeys> keys_;
  bool plain_ = false;
  bool checks_users_ = false;
  std::map<NodeId, Peer> peers_;
  Time tended_at_;
  Time read_all_at_;
  // Stands still while the loop is held up, so that its delays don't count against the peers.
  Micros clock_ = 0;
  PeerEncoder encoder_;
  PeerDecoder decoder_;
  std::array<Batch, 2> batches_;  // For one peer, by lane.
  std::uint64_t unsent_ = 0;
  Traffic traffic_;
  std::map<NodeId, Sent> sent_;
};

}  // namespace cairn::net
