#pragma once
// Tells removed nodes that they are removed. A node that was down during its removal can't learn that
// from the chain, because no member admits it. So a member that meets such a node dials its last address,
// and sends it a notice each second for as long as it keeps coming. No call blocks.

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

  /// `former`: the oldest first. `own`: nothing if the notices are not encrypted.
  void Set(std::vector<FormerPeer> former, std::optional<keys::LinkKeys> own);

  /// Each returns the newest that fits; null if none does.
  [[nodiscard]] const FormerPeer* WithKey(const keys::PublicKey& key) const;
  [[nodiscard]] const FormerPeer* Removed(NodeId id, Incarnation incarnation) const;
  [[nodiscard]] const FormerPeer* Removed(NodeId id) const;

  /// It has tried to connect, or sent a frame. No effect unless it was removed.
  void Meet(const FormerPeer& former);
  [[nodiscard]] bool busy() const { return !visits_.empty(); }
  /// Dials, and sends the notices that are due with this header. Call it after each wait while busy.
  void Tend(PeerHeader header);

 private:
  using Time = std::chrono::steady_clock::time_point;
  struct Visit {
    FormerPeer whom;
    HostLookup host;
    std::unique_ptr<Dealer> dealer = nullptr;
    Time met_at = {};
    Time dial_at = {};  // not before then, like the next
    Time tell_at = {};
  };

  void Dial(Visit* visit, Time now);
  /// Follows the connection, and drops it if it has ended.
  static void Look(Visit* visit);

  SocketSet* sockets_;
  std::vector<FormerPeer> former_;  // the newest first
  std::optional<keys::LinkKeys> own_;
  std::map<std::pair<NodeId, Slot>, Visit> visits_;  // at most one for each former peer
  PeerEncoder encoder_;
};

}  // namespace cairn::net
