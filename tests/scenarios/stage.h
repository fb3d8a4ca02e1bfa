#pragma once
// A stage: real replicas and disks, where nothing happens by itself. A message that is sent stays
// in flight until the script delivers, drops or duplicates it. Time stands still until the script
// lets it pass. A disk may be slow; then its node's turn stops between the write and what depends
// on it (R6). The stage prints everything that a node does to a stream, in the order in which it
// happens:
//
//     1->2 Accept 1.1 slot 2 decided 1 (3fa2c1)     a node receives a message (3'->2: from the
//                                                   second life of node 3's directory)
//     node 2                                        the node's turn:
//       early   Accept …  -> 1 3                    sent before the write
//       write   promised 1.1 accepted 1.1 tip 2 …   one synced batch
//       late    Accepted 1.1 tip 2 -> 1             sent after the write
//       answer  put a=1: ok at slot 2               to a client of this node
//
// Heartbeats are handled separately: for each pair of nodes the stage keeps the newest one. It is
// delivered when time passes (Pass) or by name, and is printed only in verbose mode.

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <ostream>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/kv/table.h"
#include "core/replica/replica.h"
#include "sim/checkpoint_maker.h"
#include "sim/disk.h"
#include "sim/invariants.h"

namespace cairn::scenarios {

struct StageOptions {
  std::size_t nodes = 3;
  std::size_t spares = 0;  ///< Nodes with the next ids. They begin down, and never form.
  /// With which the cluster forms. It is fixed, so that a newer program changes no hash.
  ClusterVersion version = kThirdVersion;
  std::size_t recent_blocks = 256;
  std::size_t catch_up_blocks = 1024;
  std::size_t slots_in_flight = 4;
  std::size_t block_requests = 4096;
  std::uint64_t max_sessions = 100;
};

/// The messages that a command refers to: those with the given numbers, or those between two nodes
/// (0: any) whose description contains the given words.
struct Selection {
  std::vector<std::uint64_t> numbers;
  NodeId from = 0;
  NodeId to = 0;
  std::string words;
};

/// The incarnation of a node's directory in its first, second … life. It is fixed, so that hashes
/// are fixed.
inline Incarnation LifeOf(NodeId node, std::uint64_t life) {
  return Incarnation{node} * 1000 + life;
}

/// The replica receives a message; of a leader's heartbeat also the second copy
/// (paxos::Heartbeat::behind_blocks).
inline void Hear(replica::Replica& replica, replica::Inbound inbound) {
  replica.Step(inbound);
  if (auto* beat = std::get_if<paxos::Heartbeat>(&inbound.message); beat && beat->leading) {
    beat->behind_blocks = true;
    replica.Step(inbound);
  }
}

class Stage {
 public:
  Stage(const StageOptions& options, std::ostream* out);

  [[nodiscard]] const std::vector<NodeId>& ids() const { return ids_; }
  [[nodiscard]] bool Up(NodeId id) const { return nodes_.at(id).replica != nullptr; }
  void SetVerbose(bool verbose) { verbose_ = verbose; }
  /// Turns the output off or on.
  void SetMute(bool mute) { mute_ = mute; }

  // Processes.
  void Start(NodeId id);
  void Crash(NodeId id);
  /// The node dies in its next turn that writes: just before the sync, or just after it.
  void CrashAtWrite(NodeId id, bool before_sync);
  /// Removes the directory: the node is down, and its next life has a new incarnation (R7).
  void LoseDisk(NodeId id);
  /// From now on the node's writes take until Sync. Messages that arrive meanwhile wait.
  void SlowDisk(NodeId id) { nodes_.at(id).slow = true; }
  /// Completes the write; the disk is fast again.
  void Sync(NodeId id);

  // Time.
  /// Advances the clock; only this node notices.
  void Tick(NodeId id, Micros duration);
  /// Lets time pass for all nodes, in steps of ten milliseconds, and delivers heartbeats. With
  /// `deliver`, all other messages arrive at the end of each step, too.
  void Pass(Micros duration, bool deliver);
  /// The node stands for election: it and all nodes that can hear it, except present leaders, have
  /// heard nobody for long, and now these nodes hear it. Messages in flight stay there.
  void Elect(NodeId id);
  /// The node and all nodes that can hear it, except other leaders, hear each other and nobody
  /// else, until all of them know whether it leads.
  void Meet(NodeId id);
  /// Elects the node, and runs until all nodes know block 1 as decided; prints one line.
  void Form(NodeId leader);

  // Messages.
  void Deliver(const Selection& selection);
  /// Delivers all messages in flight and those that follow, until none is left.
  void DeliverAll();
  void Drop(const Selection& selection);
  void Duplicate(const Selection& selection);
  void TellFlight(const Selection& selection);
  /// Messages over a cut link are lost when they are delivered.
  void Cut(NodeId from, NodeId to) { cuts_.insert({from, to}); }
  void Heal() { cuts_.clear(); }

  // Clients.
  /// `client` 0: a new client. Each request of a client has the client's next sequence.
  void Put(NodeId id, ClientId client, const std::string& key, const std::string& value);
  /// Sends the client's last request again (0: of the client that was last active).
  void Retry(NodeId id, ClientId client);
  void Get(NodeId id, const std::string& key);
  /// Reads the node's own state: a stale read, which clients must request explicitly.
  void GetLocal(NodeId id, const std::string& key);

  /// An admin at `id` adds the node as a learner, promotes it, or removes it.
  void ChangeMembers(NodeId id, const std::string& verb, NodeId node);

  // Pruning. The stage passes no files between nodes.
  /// An admin at the node orders a prune of all that the node knows as decided.
  void Prune(NodeId id);
  /// The checkpoint that the node writes becomes durable.
  void FinishFile(NodeId id);

  // Inspection.
  void TellLog(NodeId id);
  void TellStatus(NodeId id);

 private:
  using Event = std::function<void(replica::Replica&)>;
  struct Node {
    explicit Node(sim::Disk d) : disk(std::move(d)) {}
    sim::Disk disk;
    std::unique_ptr<kv::MemoryTable> table;
    std::unique_ptr<kv::StateMachine> machine;
    std::unique_ptr<replica::Replica> replica;
    std::uint64_t life = 1;  // of the node's directory
    bool slow = false;
    std::optional<bool> crash_at_write;        // true: before the sync
    std::optional<replica::Effects> unsynced;  // a write is under way
    std::vector<Event> inbox;                  // waits for the write
    sim::CheckpointPtr taking;                 // not yet durable
  };
  struct InFlight {
    std::uint64_t number = 0;
    NodeId to = 0;
    replica::Inbound inbound;
  };

  void Happen(NodeId id, Event event);
  void Turn(NodeId id);
  void FinishTurn(NodeId id);
  void Say(NodeId id, const std::vector<replica::Outbound>& late);
  void Speak(NodeId id, const replica::Effects& effects);
  void WorkOnCheckpoints(NodeId id, const replica::Effects& effects);
  void TellSaid(NodeId id, const std::string& when, const std::vector<replica::Outbound>& messages);
  void Post(NodeId from, const replica::Outbound& message);
  void HearAll(const std::vector<InFlight>& messages);
  /// The node sees the clock, and receives the heartbeats of the nodes in `heard`.
  void TickNow(NodeId id, const std::vector<NodeId>& heard);
  [[nodiscard]] std::vector<NodeId> Around(NodeId id) const;
  void Gather(NodeId id);
  [[nodiscard]] bool Lost(NodeId from, NodeId to) const { return !Up(to) || IsCut(from, to); }
  [[nodiscard]] bool IsCut(NodeId from, NodeId to) const { return cuts_.contains({from, to}); }
  [[nodiscard]] std::vector<InFlight> Take(const Selection& selection);
  void Check(NodeId id);
  void Submit(NodeId id, const Request& request);
  void TellMessage(const InFlight& message, const std::string& fate);
  void Tell(const std::string& line);
  /// Prints a line of the node's present turn; the first one names the node.
  void TellTurn(NodeId id, const std::string& line);

  StageOptions options_;
  std::ostream* out_;
  bool verbose_ = false;
  bool mute_ = false;
  NodeId turn_of_ = 0;             // the node whose turn was printed last; 0: none
  std::optional<Micros> passing_;  // the start of the time that is passing

  std::vector<NodeId> founders_;
  std::vector<NodeId> ids_;
  BlockPtr genesis_;
  std::map<NodeId, Node> nodes_;
  std::vector<InFlight> flight_;
  std::map<std::pair<NodeId, NodeId>, replica::Inbound> beats_;  // (to, from)
  std::set<std::pair<NodeId, NodeId>> cuts_;
  std::uint64_t next_number_ = 1;
  Micros now_ = 1'000'000;

  std::map<ClientId, Request> clients_;  // the last request of each
  ClientId last_client_ = 0;
  replica::Token next_token_ = 1;
  std::map<replica::Token, std::string> asked_;
  sim::Invariants invariants_;
  sim::CheckpointMaker maker_{0};
};

}  // namespace cairn::scenarios
