#pragma once
// The connections of a node that must fetch something before it can start (fetch_before_replay.h). It
// serves its own blocks and parts over them, because the others may be in the same state, and tells
// clients why it serves nothing else.

#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "config/cluster.h"
#include "door/door.h"
#include "net/peers/peer_network.h"
#include "storage/checkpoints/checkpoint_file.h"
#include "storage/directory/data_directory.h"
#include "storage/ledger/ledger.h"

namespace cairn::start {

class FetchLinks {
 public:
  /// The time that a peer has for an answer.
  static constexpr Micros kPatience = 300'000;

  /// Whether there is no peer to ask.
  [[nodiscard]] static bool IsAlone(const config::Cluster& cluster, const Members& members,
                                    const storage::DataDirectory& directory);
  /// The peers are the nodes of the file and the members. Errors: those of PeerNetwork::Open and
  /// ClientDoor::Open. `ledger` must outlive the links.
  static Result<std::unique_ptr<FetchLinks>> Open(const config::Cluster& cluster,
                                                  const Members& members,
                                                  const storage::DataDirectory& directory,
                                                  const storage::Ledger* ledger);

  /// Waits a moment for messages, answers the questions of peers, and passes all others on.
  void Turn(const std::function<void(const replica::Inbound&)>& take);
  void Send(const replica::Outbound& message) { network_->Send(message, stamp_, {}); }
  /// From now on peers get the parts of this file, which is the base's. It may be null.
  void Offer(std::shared_ptr<storage::CheckpointFile> file) { file_ = std::move(file); }

  /// Something that was lacking has arrived.
  void NoteProgress() { led_since_ = led_last_ = 0; }
  /// Whether a leader with a majority was heard for some seconds without any progress.
  [[nodiscard]] bool LedInVain() const;
  /// The greatest base that a heartbeat has named.
  [[nodiscard]] Slot greatest_base() const { return greatest_base_; }
  /// Whether a peer has lately said that it remembers more commits of this node than the ledger has (R7).
  [[nodiscard]] bool IsAccused() const;
  [[nodiscard]] const std::vector<NodeId>& peers() const { return network_->peers(); }

 private:
  FetchLinks(std::unique_ptr<net::PeerNetwork> network, std::unique_ptr<door::Door> door,
             const storage::Ledger* ledger, Incarnation incarnation);
  void Hear(const paxos::Heartbeat& beat);
  void Serve(NodeId to, const paxos::Fetch& fetch);

  std::unique_ptr<net::PeerNetwork> network_;
  std::unique_ptr<door::Door> door_;
  const storage::Ledger* ledger_;
  Incarnation incarnation_;
  replica::Stamp stamp_;
  std::shared_ptr<storage::CheckpointFile> file_;
  Slot greatest_base_ = 0;
  std::optional<Micros> accused_at_;
  Micros led_since_ = 0;  // A leader with a majority was heard, without a pause, from then
  Micros led_last_ = 0;   // until then.
};

}  // namespace cairn::start
