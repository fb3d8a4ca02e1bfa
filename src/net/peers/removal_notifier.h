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

class RemovalNotifier {
 public:
  /// `sockets` must outlive this object.
  explicit RemovalNotifier(SocketSet* sockets) : sockets_(sockets) {}

  /// Replaces the former peers, given oldest first. Without `own_keys`, notices are not encrypted.
  void SetFormerPeers(std::vector<FormerPeer> former, std::optional<keys::LinkKeys> own_keys);

  /// Each of these returns the newest matching former peer, or null.
  [[nodiscard]] const FormerPeer* FindByKey(const keys::PublicKey& key) const;
  [[nodiscard]] const FormerPeer* FindRemoved(NodeId id, Incarnation incarnation) const;
  [[nodiscard]] const FormerPeer* FindRemoved(NodeId id) const;

  /// Records a connection attempt or a frame from `former`. No effect unless it was removed.
  void OnContact(const FormerPeer& former);
  [[nodiscard]] bool busy() const { return !targets_.empty(); }
  /// Dials, and sends the due notices with this header. Call it after each wait while busy().
  void Tick(PeerHeader header);

 private:
  using Time = std::chrono::steady_clock::time_point;
  struct Target {
    FormerPeer peer;
    HostLookup host;
    std::unique_ptr<Dealer> dealer = nullptr;
    Time last_contact = {};
    Time next_dial = {};
    Time next_notice = {};
  };

  void Dial(Target* target, Time now);
  /// Updates the state of the connection, and drops the connection if it has ended.
  static void Poll(Target* target);

  SocketSet* sockets_;
  std::vector<FormerPeer> former_;  // newest first
  std::optional<keys::LinkKeys> own_keys_;
  std::map<std::pair<NodeId, Slot>, Target> targets_;  // by node and slot of removal
  PeerEncoder encoder_;
};

}  // namespace cairn::net
