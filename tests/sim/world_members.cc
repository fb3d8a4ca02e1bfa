// Machines that come and go in a world, and the rules of R12 that concern more than one node.

#include <algorithm>
#include <string>
#include <utility>

#include "sim/describe.h"
#include "sim/world.h"

namespace cairn::sim {
namespace {

/// As the network repeats its notice to a removed node.
constexpr Micros kNoticeEvery = kSecond;

}  // namespace

// --- machines

MemberAddress World::AddressOf(NodeId place) const {
  const NodeId id = IdOf(place);
  MemberAddress address{"sim", static_cast<std::uint16_t>(5000 + id),
                        static_cast<std::uint16_t>(5100 + id)};
  if (options_.link_keys) {
    address.key = {static_cast<std::uint8_t>(id),
                   static_cast<std::uint8_t>(nodes_.at(place).machines)};
  }
  return address;
}

void World::RenewFile(NodeId id) {
  std::vector<Member>& file = nodes_.at(id).file;
  file.clear();
  for (const NodeId other : all_ids_) {
    if (other == id || IsMember(other)) {
      file.push_back({.id = other, .address = AddressOf(other)});
    }
  }
}

bool World::IsMember(NodeId id) const {
  return roll().voters().empty() ? id <= options_.nodes
                                 : roll().voters().contains(id) || roll().Find(id) != nullptr;
}

void World::BeginChanges() {
  if (!std::exchange(changes_.begun, true)) {
    changes_.checked = decided();
    std::ranges::for_each(all_ids_, [this](NodeId id) { nodes_.at(id).joins = true; });
  }
}

void World::SwitchOn(NodeId id) {
  if (!std::exchange(nodes_.at(id).off, false)) {
    return;
  }
  Trace("switch on " + std::to_string(id));
  BeginChanges();
  ids_.insert(std::ranges::upper_bound(ids_, id), id);
  Node& node = nodes_.at(id);
  node.release = Release::kPresent;
  node.full_until = node.slow_until = 0;
  node.kill_at_commit.reset();
  RenewFile(id);
  Start(id);
}

bool World::SwitchOff(NodeId id) {
  const auto needs_it = [id](const NodeSet& voters) { return voters.test(id); };
  if (IsMember(id) || std::ranges::any_of(VotersThatMayCount(), needs_it)) {
    return false;
  }
  Trace("switch off " + std::to_string(id));
  situations_.Note(Situation::kSwitchedOff);
  Kill(id);
  std::erase(ids_, id);
  Node& node = nodes_.at(id);
  node.disk = Disk(genesis_, random_.Next() | 1);
  node.left = {};
  node.off = true;
  node.lost = node.old = false;
  node.kept = 0;
  ++node.machines;
  changes_.leaving.reset(id);
  invariants_.Forget(id);
  return true;
}

void World::RenewKeys() {
  std::ranges::for_each(ids_, [this](NodeId id) { ++nodes_.at(id).machines; });
}

void World::Reload(NodeId id, bool has_cluster_key) {
  nodes_.at(id).lacks_cluster_key = !has_cluster_key;
  Happen(id, [=](replica::Replica& replica) { replica.SetLacksClusterKey(!has_cluster_key); });
}

void World::RestartAllInSilence() {
  const auto kill_all = [this] { std::ranges::for_each(ids_, [this](NodeId id) { Kill(id); }); };
  kill_all();
  RunFor(options_.delay_max + (options_.straggling > 0 ? 2 * kSecond : kSecond / 2));
  kill_all();  // An earlier fault may have started some.
  changes_.leaving.reset();
  changes_.proposed.clear();
  for (const NodeId id : ids_) {
    RenewFile(id);
    Start(id);
  }
}

// --- how many disks may be lost

std::vector<NodeSet> World::VotersThatMayCount() const {
  std::vector<NodeSet> sets(1);
  for (const NodeId id : all_ids_) {
    sets.front().set(id, roll().voters().empty() ? IsMember(id) : roll().voters().contains(id));
  }
  if (roll().open() != 0) {
    sets.push_back(NodesIn(roll().VotersAt(roll().open() - 1)));
  }
  for (const auto& [slot, voters] : changes_.proposed) {
    if (slot > decided()) {
      sets.push_back(voters);
    }
  }
  return sets;
}

/// A leader may believe for a while in a life that is lost. So every ordered removal may still happen, and
/// every lost node without a vote may still get one.
bool World::Bears(NodeSet lost, NodeSet leaving) const {
  NodeSet there;
  for (const NodeId id : ids_) {
    there.set(id);
    lost[id] = lost[id] || HasForgotten(id);
  }
  const NodeSet stay = there & ~lost & ~leaving & ~changes_.leaving;
  return std::ranges::all_of(VotersThatMayCount(), [&](const NodeSet& voters) {
    const std::size_t gone = (lost | (voters & ~there)).count();
    return gone == 0 || (voters & stay).count() > gone;
  });
}

// --- admins

bool World::ChangeMembers(NodeId at, const api::ManageCall& call, OnAnswer on_answer) {
  BeginChanges();
  if (call.kind == api::ManageCall::Kind::kRemove) {
    changes_.leaving.set(call.node);
  }
  const auto check = [this, call, machines = nodes_.at(call.node).machines,
                      done = std::move(on_answer)](const api::Answer& answer) {
    if (answer.refusal != api::ChangeRefusal::kNone) {
      situations_.Note(Situation::kChangeRefused);
    } else if (answer.code == Code::kOk && nodes_.at(call.node).machines == machines) {
      CheckDone(call, answer.slot);
    }
    done(answer);
  };
  return Manage(at, call, check);
}

void World::CheckDone(const api::ManageCall& call, Slot slot) {
  const std::string whom = "the change of " + NodeInWords(call.node);
  if (slot > decided()) {
    return Fail("R12: " + whom + " is acknowledged, and not decided");
  }
  const Slot open = roll().open();
  if (call.kind == api::ManageCall::Kind::kPromote && open != 0 &&
      !roll().VotersAt(open - 1).contains(call.node) && roll().voters().contains(call.node)) {
    return Fail("R12: " + whom + " is acknowledged before a later block is decided");
  }
  const auto removal = roll().removals().find(slot);
  if (call.kind != api::ManageCall::Kind::kRemove || removal == roll().removals().end()) {
    return;
  }
  const Incarnations& rest = roll().VotersAt(slot);
  const Slot list = removal->second.unlisted;
  if (open == slot || !HoldsForAQuorum(rest, [slot](const Node& node) {
        return node.disk.head().decided >= slot;
      })) {
    Fail("R12: " + whom + " is acknowledged before a quorum durably knows it as decided");
  } else if (removal->second.signs &&
             (list == 0 ||
              !HoldsForAQuorum(rest, [list](const Node& node) { return node.kept > list; }))) {
    Fail("M3: " + whom + " is acknowledged before a quorum has kept the head that covers it");
  }
}

// --- the rules

bool World::HoldsForAQuorum(const Incarnations& voters,
                            const std::function<bool(const Node&)>& holds) const {
  const auto count = std::ranges::count_if(voters, [&](const auto& voter) {
    const Node& node = nodes_.at(voter.first);
    return node.old || node.disk.incarnation() != voter.second || holds(node);
  });
  return 2 * static_cast<std::size_t>(count) > voters.size();
}

void World::CheckVotes() {
  while (changes_.begun && changes_.checked < decided()) {
    const Slot slot = ++changes_.checked;
    const auto has_it = [slot, &hash = invariants_.chain()[slot]->hash](const Node& node) {
      const BlockPtr& block = node.disk.Read(slot);
      return block != nullptr && block->hash == hash;
    };
    if (slot > 1 && !HoldsForAQuorum(roll().VotersAt(slot - 1), has_it)) {
      Fail("R12: slot " + std::to_string(slot) +
           " is decided without a quorum of the voters before it");
    }
  }
}

void World::CheckChange(NodeId id, const Block& block, const MembersRecord& record) {
  const Incarnations after = VotersIn(record.entries);
  changes_.proposed.emplace(block.slot(), NodesIn(after));
  if (record.previous == 0) {
    return situations_.Note(block.slot() == 1 ? Situation::kFormedWithATable
                                              : Situation::kTableCameWithAnUpgrade);
  }
  // An overtaken leader may follow a table that was never decided.
  const BlockPtr& last = disk(id).Read(record.previous);
  const NodeSet before = NodesIn(roll().VotersAt(record.previous));
  if (record.previous > decided() || last == nullptr ||
      last->hash != invariants_.chain()[record.previous]->hash || before == NodesIn(after)) {
    return;
  }
  const Ballot& ballot = replica(id).leadership().ballot;
  const auto is_ready = [&ballot](const Node& node) { return node.disk.head().accepted >= ballot; };
  Incarnations added = after;
  std::erase_if(added, [&before](const auto& voter) { return before.test(voter.first); });
  if (!HoldsForAQuorum(after, is_ready) || (!added.empty() && !HoldsForAQuorum(added, is_ready))) {
    Fail("R12: " + NodeInWords(id) + " proposes a change for which the new voters are not ready");
  }
  situations_.Note(added.empty() ? Situation::kRemovalProposed : Situation::kPromotionProposed);
  if (changes_.on_proposal) {
    At(now_, [look = changes_.on_proposal, id] { look(id); });
  }
}

// --- the network

bool World::Admits(NodeId from, NodeId to) {
  const Members& members = replica(to).members();
  if (members.former.empty() || !options_.link_keys) {
    return true;
  }
  const LinkKey key = AddressOf(from).key;
  if (!members.IsRetiredKey(key)) {
    return true;
  }
  situations_.Note(Situation::kRetiredKeyRefused);
  if (Node& sender = nodes_.at(from); now_ >= sender.notice_at && !cuts_.contains({to, from})) {
    sender.notice_at = now_ + kNoticeEvery;
    const auto former =
        std::find_if(members.former.rbegin(), members.former.rend(),
                     [&key](const FormerMember& each) { return each.member.address.key == key; });
    TellRemoved(from, sender.disk.incarnation(), former->end_slot);
  }
  return false;
}

void World::TellRemoved(NodeId place, Incarnation incarnation, Slot slot) {
  At(now_, [=, this] {
    if (Up(place) && disk(place).incarnation() == incarnation) {
      situations_.Note(Situation::kRemovedNodeTold);
      Happen(place, [slot](replica::Replica& replica) { replica.NoteRemoved(slot); });
    }
  });
}

}  // namespace cairn::sim
