#pragma once
// The core of node 1 of three, to test one part of a replica: a test sets the peers' last
// heartbeats and the time.

#include <utility>
#include <variant>
#include <vector>

#include "core/kv/table.h"
#include "core/replica/core.h"
#include "unit/core/paxos/chain_builder.h"

namespace cairn::replica {

using paxos::BallotOf;
using paxos::LifeOf;

/// The heartbeat of a node whose log ends at `tip`.
inline paxos::Heartbeat Words(Slot tip, Slot decided, bool full = false) {
  paxos::Heartbeat heartbeat;
  heartbeat.tip = tip;
  heartbeat.decided = decided;
  heartbeat.full = full;
  return heartbeat;
}

class OneCore {
 public:
  struct Made {
    std::vector<BlockPtr> chain = paxos::Chain(3);
    Slot decided = 3;
    std::vector<Hole> holes{};
    bool was_member = false;
  };
  explicit OneCore(const Made& made)
      : recovered(RecoveredOf(made, &machine)),
        core(OptionsOf(made), recovered, &machine, 1'000'000) {}
  OneCore() : OneCore(Made{}) {}

  Core* operator->() { return &core; }

  /// Receives a heartbeat of a node that hears this one.
  void Hear(NodeId from, const paxos::Heartbeat& words = {}) {
    HearLife(from, LifeOf(from), words);
  }
  void HearLife(NodeId from, Incarnation life, paxos::Heartbeat words = {}) {
    words.heard = 1U << core.options.self;
    core.election.OnHeartbeat(from, life, words, core.now);
  }
  /// This node leads from now on.
  void Lead() { core.leader.emplace(BallotOf(6), core.log().tip()); }

  /// Returns the messages of type T that were sent to that node, and removes them.
  template <typename T>
  std::vector<T> TakeSaid(NodeId to) {
    std::vector<T> found;
    for (auto* messages : {&core.effects.before_sync, &core.effects.after_sync}) {
      std::erase_if(*messages, [&](const Outbound& outbound) {
        const T* verb = outbound.to == to ? std::get_if<T>(&outbound.message) : nullptr;
        if (verb != nullptr) {
          found.push_back(*verb);
        }
        return verb != nullptr;
      });
    }
    return found;
  }

  kv::MemoryTable table;
  kv::StateMachine machine{&table, 100};
  RecoveredState recovered;
  Core core;

 private:
  static Options OptionsOf(const Made& made) {
    Options options = DefaultOptions(1, LifeOf(1), {1, 2, 3}, 1);
    options.was_member = made.was_member;
    return options;
  }
  static RecoveredState RecoveredOf(const Made& made, kv::StateMachine* machine) {
    for (Slot slot = 1; slot <= made.decided; ++slot) {
      machine->Apply(*made.chain[slot]);
    }
    const Slot tip = made.chain.back()->slot();
    return {{BallotOf(5, 3), BallotOf(5, 3), tip, made.decided},
            paxos::Part(made.chain, made.decided, tip),
            made.holes,
            0};
  }
};

}  // namespace cairn::replica
