#include "replica/core.h"

#include <iterator>
#include <utility>

#include "common/check.h"
#include "common/limits.h"

namespace cairn::replica {
namespace {

std::vector<NodeId> Others(const std::vector<NodeId>& nodes, NodeId self) {
  std::vector<NodeId> others;
  std::ranges::copy_if(nodes, std::back_inserter(others), [&](NodeId id) { return id != self; });
  return others;
}

}  // namespace

Options DefaultOptions(NodeId self, Incarnation incarnation, std::vector<NodeId> nodes,
                       std::uint64_t seed) {
  Options options;
  options.self = self;
  options.incarnation = incarnation;
  options.nodes = std::move(nodes);
  options.seed = seed;
  options.life = seed == 0 ? 1 : seed;
  options.max_slots_in_flight = kMaxSlotsInFlight;
  options.max_block_requests = kMaxSealedRequests;
  options.max_block_bytes = kMaxBlockBytes;
  options.recent_blocks = kRecentBlocks;
  options.catch_up_blocks = kMaxCatchUpBlocks;
  return options;
}

Core::Core(Options given, const Recovered& recovered, kv::StateMachine* state, Micros at)
    : options(std::move(given)),
      machine(state),
      acceptor(recovered.head.promised, recovered.head.accepted,
               paxos::Log(recovered.blocks, recovered.head.decided, state->incarnations())),
      election(options.self, Others(options.nodes, options.self), options.timing, at),
      now(at),
      base(recovered.base),
      random_(options.seed) {
  CAIRN_CHECK(machine->applied() == recovered.head.decided,
              "the state is the chain up to what is known as decided");
  CAIRN_CHECK(log().tip() == recovered.head.tip, "the blocks of a ledger end at its tip");
  CAIRN_CHECK(base.slot <= recovered.head.decided, "the block of a base is decided");
  CAIRN_CHECK(std::ranges::find(options.nodes, options.self) != options.nodes.end(),
              "a replica is one of its cluster's nodes");
  CAIRN_CHECK(options.life != 0, "0 is no life");
  CAIRN_CHECK(options.max_slots_in_flight > 0 && options.max_block_requests > 0 &&
                  options.catch_up_blocks > 0,
              "a limit of 0 is none");
}

NodeId Core::LeaderHint() const {
  return leader ? options.self : election.Leader(acceptor.promised(), now);
}

Micros Core::BlockTime() const {
  const Micros parent = log().tip_block().header.time;
  return wall >= parent ? wall : parent + (now - paced_at) / 2;
}

std::uint64_t Core::Random(std::uint64_t below) {
  // SplitMix64 (Steele, Lea, Flood, OOPSLA 2014). Only the seed determines the numbers.
  random_ += 0x9e3779b97f4a7c15U;
  std::uint64_t z = random_;
  z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9U;
  z = (z ^ z >> 27) * 0x94d049bb133111ebU;
  return below == 0 ? z ^ z >> 31 : (z ^ z >> 31) % below;
}

Slot Core::GoalSlot() const {
  Slot goal = 0;
  for (const NodeId node : election.peers()) {
    if (election.Linked(node, now)) {
      goal = std::max(goal, election.Last(node)->decided);
    }
  }
  return goal;
}

Slot Core::GreatestBase() const {
  Slot greatest = 0;
  for (const NodeId node : election.peers()) {
    if (election.Linked(node, now)) {
      greatest = std::max(greatest, election.Last(node)->base);
    }
  }
  return greatest;
}

std::vector<NodeId> Core::Missing() const {
  std::vector<NodeId> missing;
  std::ranges::copy_if(election.peers(), std::back_inserter(missing),
                       [&](NodeId node) { return !election.Linked(node, now); });
  return missing;
}

std::vector<NodeId> Core::Forgetful() const {
  const Incarnations who = log().IncarnationsAt(log().decided());
  std::vector<NodeId> forgetful;
  std::ranges::copy_if(election.peers(), std::back_inserter(forgetful), [&](NodeId node) {
    const auto known = who.find(node);
    return election.Linked(node, now) && known != who.end() &&
           known->second != election.IncarnationOf(node);
  });
  return forgetful;
}

std::size_t Core::LinkedVoters() const { return election.LinkedCount(now) - Forgetful().size(); }

void Core::Send(NodeId to, Message message) {
  effects.after_sync.push_back({to, std::move(message)});
}

void Core::SendEarly(NodeId to, Message message) {
  effects.before_sync.push_back({to, std::move(message)});
}

}  // namespace cairn::replica
