#pragma once
// Notifies removed nodes of their removal. A node that was down at the time can't learn of it from
// the chain, because no member admits it. So a member that is contacted by such a node dials its
// last address, and sends a notice each second until the contacts stop. No call blocks.

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "net/peers/dealer.h"
#include "net/peers/former_peer.h"
#include "net/peers/peer_codec.h"
#include "net/wire/host_lookup.h"

namespace cairn::net {

class Farewells {
 public:
  /// `sockets` must outlive this object.
  explicit Farewells(SocketSet* sockets) : sockets_(sockets) {}

  /// Replaces the former peers, given oldest first. Without `own_keys`, notices are not encrypted.
  void Set(std::vector<FormerPeer> former, std::optional<keys::LinkKeys> own);

  /// Each of these returns the newest matching former peer, or null.
  [[nodiscard]] const FormerPeer* WithKey(const keys::PublicKey& key) const;
  [[nodiscard]] const FormerPeer* Removed(NodeId id, Incarnation incarnation) const;
  [[nodiscard]] const FormerPeer* Removed(NodeId id) const;

  /// Records a connection attempt or a frame from `former`. No effect unless it was removed.
  void Meet(const FormerPeer& former);
  [[nodiscard]] bool busy() const { return !visits_.empty(); }
  /// Dials, and sends the due notices with this header. Call it after each wait while busy().
  void Tend(PeerHeader header);

 private:
  using Time = std::chrono::steady_clock::time_point;
  struct Visit {
    FormerPeer whom;
    HostLookup host;
    std::unique_ptr<Dealer> dealer = nullptr;
    Time met_at = {};
    Time dial_at = {};
    Time tell_at = {};
  };

  void Dial(Visit* visit, Time now);
  /// Updates the state of the connection, and drops the connection if it has ended.
  static void Look(Visit* visit);

  SocketSet* sockets_;
  std::vector<FormerPeer> former_;  // newest first
  std::optional<keys::LinkKeys> own_;
  std::map<std::pair<NodeId, Slot>, Visit> visits_;  // by node and slot of removal
  PeerEncoder encoder_;
};

}  // namespace cairn::net
