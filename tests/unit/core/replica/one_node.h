#pragma once
// One replica driven by hand, without a network: a test supplies the messages of the other nodes
// and the time, and checks what this node writes, sends and answers.

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/common/roster.h"
#include "core/chain/block_format.h"
#include "core/kv/table.h"
#include "core/replica/replica.h"
#include "unit/core/paxos/chain_builder.h"

namespace cairn::replica {

using paxos::BallotOf;
using paxos::LifeOf;

class OneNode {
 public:
  struct Made {
    std::vector<BlockPtr> chain{};  ///< Empty: genesis and the block that forms the cluster.
    Slot decided = 1;
    Ballot ballot = BallotOf(5, 3);  ///< Promised and accepted.
    std::size_t nodes = 3;
    NodeId self = 1;
    std::size_t slots_in_flight = 4;
    std::uint64_t max_sessions = 100;
    bool was_member = false;
    SignerKey key = {};
    std::vector<Hole> holes{};
    Base base = {};
    std::vector<HeldFile> files{};
    std::uint64_t block_bytes = 0;
    std::uint64_t checkpoint_bytes = Options{}.checkpoint_bytes;
    Micros base_patience = Options{}.base_move_timeout;
    ClusterVersion floor =
        kFirstVersion;  ///< The version of the default chain, so it is not raised.
  };
  explicit OneNode(Made made)
      : options_(OptionsOf(Completed(made))),
        machine_(&table_, made.max_sessions),
        replica_(options_, RecoveredOf(made, &machine_), &machine_, now_) {
    for (const NodeId id : options_.nodes) {
      if (id != options_.self) {
        peers_[id] = Silent(made);
      }
    }
  }
  OneNode() : OneNode(Made{}) {}

  // --- events

  Replica& operator*() { return replica_; }
  Replica* operator->() { return &replica_; }
  void Hear(NodeId from, Message message) {
    const auto life = lives.find(from);
    HearLife(from, life == lives.end() ? LifeOf(from) : life->second, std::move(message));
  }
  void HearLife(NodeId from, Incarnation life, Message message) {
    replica_.Step({from, life, std::move(message)});
  }
  /// The content of a peer's heartbeats from now on.
  paxos::Heartbeat& Peer(NodeId id) { return peers_.at(id); }
  /// A node beyond the founders begins to send heartbeats, like those of `like`.
  void Start(NodeId id, NodeId like) { peers_[id] = peers_.at(like); }
  void Lose(NodeId id) { peers_.erase(id); }
  /// Lets time pass in ticks; the peers' heartbeats arrive, and the node takes its turns.
  void Pass(Micros duration) {
    const Micros end = now_ + duration;
    while (now_ < end) {
      now_ += 10'000;
      for (auto& [id, heartbeat] : peers_) {
        heartbeat.wall = now_;
        Hear(id, heartbeat);
        if (heartbeat.leading) {
          paxos::Heartbeat copy = heartbeat;
          copy.behind_blocks = true;
          Hear(id, copy);
        }
      }
      replica_.Tick(now_, now_);
      Turns();
    }
  }
  [[nodiscard]] Micros now() const { return now_; }
  [[nodiscard]] const kv::StateMachine& machine() const { return machine_; }
  /// The exit reason, if it is of this kind.
  [[nodiscard]] std::optional<ExitReason> Exited(ExitReason::Kind kind) const {
    const auto& reason = replica_.exit_reason();
    return reason && reason->kind == kind ? reason : std::nullopt;
  }
  [[nodiscard]] bool installed() const { return Exited(ExitReason::Kind::kInstalled).has_value(); }
  /// The slot at which the state was found wrong; 0: it was not.
  [[nodiscard]] Slot differs() const {
    return Exited(ExitReason::Kind::kWrongState).value_or(ExitReason{}).slot;
  }

  // --- turns

  /// The first half of a turn: sends what may leave before the write.
  Effects TakeEffects() {
    Effects effects = replica_.TakeEffects();
    Take(effects.before_sync);
    return effects;
  }
  /// The second half of a turn: the write is durable, and the messages that depend on it are sent.
  void Remember(Effects& effects) {
    if (effects.write.needed) {
      writes.push_back(effects.write);
    }
    effects.before_sync.clear();
    replica_.OnDurable(&effects);
    Take(effects.after_sync);
    replica_.Apply(&effects);
    Take(effects.after_apply);
    serves.insert(serves.end(), effects.serve.begin(), effects.serve.end());
    steps.insert(steps.end(), effects.file.begin(), effects.file.end());
    answers.insert(answers.end(), effects.answers.begin(), effects.answers.end());
    signs.insert(signs.end(), effects.sign.begin(), effects.sign.end());
    discards.insert(discards.end(), effects.discard.begin(), effects.discard.end());
    if (effects.take != 0) {
      takes.push_back(effects.take);
    }
  }
  void Turn() {
    Effects effects = TakeEffects();
    Remember(effects);
  }
  void Turns() {
    Turn();
    while (replica_.HasWork()) {
      Turn();
    }
  }

  /// All messages of this type that were sent to `to` (0: to anybody) since the last Forget.
  template <typename T>
  [[nodiscard]] std::vector<T> Said(NodeId to = 0) const {
    std::vector<T> found;
    for (const Outbound& outbound : said) {
      if (std::holds_alternative<T>(outbound.message) && (to == 0 || outbound.to == to)) {
        found.push_back(std::get<T>(outbound.message));
      }
    }
    return found;
  }
  void Forget() {
    said.clear();
    writes.clear();
    answers.clear();
    serves.clear();
    steps.clear();
    signs.clear();
    takes.clear();
    discards.clear();
  }

  // --- roles

  /// The node stands for election; the others hear it and have no leader.
  [[nodiscard]] Ballot Campaign() {
    for (int i = 0; i < 200 && Said<paxos::Prepare>().empty(); ++i) {
      Pass(10'000);
    }
    return Said<paxos::Prepare>().empty() ? Ballot{} : Said<paxos::Prepare>().front().ballot;
  }
  void HearPromise(NodeId from, const Ballot& ballot) {
    const paxos::Heartbeat& peer = peers_.at(from);
    Hear(from, paxos::Promise{ballot, peer.accepted, peer.tip, peer.decided, {}});
  }
  /// The node leads, elected by all others, with the log that it has.
  Ballot Lead() {
    const Ballot ballot = Campaign();
    for (auto& [id, heartbeat] : peers_) {
      HearPromise(id, ballot);
    }
    Turns();
    for (auto& [id, heartbeat] : peers_) {
      heartbeat.promised = heartbeat.accepted = ballot;
      heartbeat.satisfied = true;
      Hear(id, paxos::Accepted{ballot, Tip()});
    }
    Turns();
    Pass(10'000);
    Forget();
    return ballot;
  }
  /// The node follows `leader`, and has its whole log.
  Ballot Follow(NodeId leader, std::uint64_t round = 6) {
    const Ballot ballot = BallotOf(round, leader);
    const paxos::Log& log = replica_.acceptor().log();
    Hear(leader, paxos::AcceptSync{ballot, log.decided(), log.tip(), log.tip_hash(),
                                   log.From(log.decided() + 1)});
    for (auto& [id, heartbeat] : peers_) {
      heartbeat.promised = heartbeat.accepted = ballot;
      heartbeat.leading = id == leader;
      heartbeat.satisfied = true;
    }
    Pass(20'000);
    return ballot;
  }
  [[nodiscard]] Slot Tip() const { return replica_.acceptor().log().tip(); }
  [[nodiscard]] Slot Decided() const { return replica_.acceptor().log().decided(); }

  std::vector<Outbound> said;
  std::vector<LedgerWrite> writes;
  std::vector<LocalAnswer> answers;
  std::vector<ServeBlocks> serves;
  std::vector<FileStep> steps;
  std::vector<SignHead> signs;
  std::vector<Slot> takes;
  std::vector<Slot> discards;
  std::map<NodeId, Incarnation> lives;  ///< Of peers with a new incarnation (R7).

 private:
  static const Made& Completed(Made& made) {
    if (made.chain.empty()) {
      made.chain = {paxos::Genesis(),
                    paxos::Forming(paxos::Roster(static_cast<NodeId>(made.nodes)))};
    }
    return made;
  }
  static Options OptionsOf(const Made& made) {
    std::vector<NodeId> nodes;
    for (NodeId id = 1; id <= made.nodes; ++id) {
      nodes.push_back(id);
    }
    Options options = DefaultOptions(made.self, LifeOf(made.self), nodes, 1);
    options.max_slots_in_flight = made.slots_in_flight;
    options.was_member = made.was_member;
    options.signer_key = made.key;
    options.floor = options.max_forming_version = made.floor;
    options.checkpoint_bytes = made.checkpoint_bytes;
    options.base_move_timeout = made.base_patience;
    return options;
  }
  static RecoveredState RecoveredOf(const Made& made, kv::StateMachine* machine) {
    for (Slot slot = 1; slot <= made.decided; ++slot) {
      machine->Apply(*made.chain[slot]);
    }
    const Slot tip = made.chain.back()->slot();
    return {.head = {made.ballot, made.ballot, tip, made.decided},
            .blocks = paxos::Part(made.chain, made.decided, tip),
            .holes = made.holes,
            .base = made.base,
            .files = made.files,
            .block_bytes = made.block_bytes};
  }
  /// The heartbeat of a peer that hears this node and follows no leader.
  static paxos::Heartbeat Silent(const Made& made) {
    paxos::Heartbeat heartbeat;
    heartbeat.promised = heartbeat.accepted = made.ballot;
    heartbeat.heard = 1U << made.self;
    heartbeat.tip = made.chain.back()->slot();
    heartbeat.decided = made.decided;
    return heartbeat;
  }
  void Take(const std::vector<Outbound>& messages) {
    said.insert(said.end(), messages.begin(), messages.end());
  }

  Micros now_ = 1'000'000;
  Options options_;
  kv::MemoryTable table_;
  kv::StateMachine machine_;
  Replica replica_;
  std::map<NodeId, paxos::Heartbeat> peers_;
};

/// Two followers accept all that the leader has, and the leader takes its turns.
inline void AcceptAll(OneNode& node, const Ballot& ballot) {
  for (const NodeId id : {2U, 3U}) {
    node.Hear(id, paxos::Accepted{ballot, node.Tip()});
  }
  node.Turns();
}

/// A client's put with the sequence `sequence`.
inline Request PutOf(ClientId client, Sequence sequence, const std::string& key = "key",
                     const std::string& value = "value") {
  Request request;
  request.client = client;
  request.sequence = request.first_open = sequence;
  request.key = key;
  request.value = value;
  return request;
}

}  // namespace cairn::replica
