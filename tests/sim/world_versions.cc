// The programs that the nodes of a world run, and the rules of cluster versions.

#include <algorithm>
#include <utility>

#include "sim/old_program.h"
#include "sim/world.h"

namespace cairn::sim {

void World::Install(NodeId id, ClusterVersion speaks, Micros down) {
  Node& node = nodes_.at(id);
  if (node.speaks == speaks) {
    return;
  }
  Trace("install a program of version " + std::to_string(speaks) + " at " + std::to_string(id));
  situations_.Note(speaks > node.speaks ? Situation::kProgramReplaced
                                        : Situation::kProgramTakenBack);
  KillFor(id, down);
  node.speaks = speaks;
}

bool World::Upgrade(NodeId id, ClusterVersion version, std::uint32_t without, OnAnswer on_answer) {
  left_out_[version] |= without;
  const api::ManageCall call{
      .kind = api::ManageCall::Kind::kUpgrade, .version = version, .without = without};
  return Manage(id, call, [this, version, done = std::move(on_answer)](const api::Answer& answer) {
    const auto is_new = [version](const BlockPtr& block) { return FirstToRead(*block) >= version; };
    if (answer.code == Code::kOk && std::ranges::none_of(invariants_.chain(), is_new)) {
      Fail("V4: an upgrade is acknowledged, and not decided");
    }
    done(answer);
  });
}

void World::MendPrograms() {
  for (const NodeId id : ids_) {
    const auto is_newer = [&](NodeId other) { return disk(other).version() > speaks(id); };
    if (std::ranges::any_of(ids_, is_newer)) {
      Install(id, kNewestVersion, 0);
    }
  }
}

bool World::MayStart(NodeId id) {
  const Node& node = nodes_.at(id);
  if (node.speaks >= node.disk.version()) {
    return true;
  }
  situations_.Note(Situation::kOldProgramRefusedTheHead);
  At(now_ + 300'000, [this, id] { Install(id, kNewestVersion, 0); });
  return false;
}

void World::CheckGate(NodeId id, std::span<const BlockPtr> blocks) {
  const Node& node = nodes_.at(id);
  for (const BlockPtr& block : blocks) {
    CheckRecords(id, *block);
    const bool raises = std::ranges::any_of(
        block->requests, [](const Request& request) { return request.op == Op::kVersion; });
    if (!raises || !gates_.insert(block->hash).second) {
      continue;  // only the node that has sealed the block sees it first
    }
    const ClusterVersion version = FirstToRead(*block);
    const bool forms = block->slot() == 1;
    if (!forms && !left_out_.contains(version)) {
      return Fail("V4: node " + std::to_string(id) +
                  " raises the cluster version, and nobody has asked");
    }
    const std::uint32_t spared = forms ? 0 : left_out_.at(version);
    for (const Member& member : node.replica->acceptor().log().MembersAt(block->slot()).all) {
      if (member.admitted > block->slot()) {
        continue;  // A single voter may have decided later blocks already.
      }
      const NodeId other = member.id;
      const bool is_known = (other == id ? node.speaks : node.heard_speak.at(other)) >= version;
      if (!is_known && (other == id || (spared >> other & 1U) == 0)) {
        Fail("V4: node " + std::to_string(id) + " raises the cluster version, and node " +
             std::to_string(other) + " has not said that it speaks it");
      }
    }
    situations_.Note(forms                                 ? Situation::kFormedAboveVersion1
                     : node.disk.version() > kFirstVersion ? Situation::kSecondVersionRaised
                                                           : Situation::kVersionRaised);
  }
}

void World::CommitWrite(NodeId id, const replica::LedgerWrite& write) {
  Node& node = nodes_.at(id);
  const ClusterVersion before = node.disk.version();
  node.disk.Commit(write);
  if (node.disk.version() < before) {
    Fail("V3: the version in the head of node " + std::to_string(id) + " has fallen");
  }
  const auto is_above = [&node](const BlockPtr& block) {
    return FirstToRead(*block) > node.disk.version();
  };
  if (std::ranges::any_of(write.blocks, is_above) || (write.base && is_above(write.base->block))) {
    Fail("V3: node " + std::to_string(id) + " has a block above the version in its head");
  }
  if (const auto breach = Invariants::OneChangeAtATime(id, write, node.disk)) {
    Fail(*breach);
  }
  if (healed_ && node.disk.version() > before) {
    At(now_, [this] { MendPrograms(); });
  }
}

void World::CheckVersionOf(NodeId id, const replica::Outbound& message) {
  const Node& node = nodes_.at(id);
  if (const auto* accept = std::get_if<paxos::Accept>(&message.message)) {
    return CheckGate(id, {&accept->block, 1});
  }
  if (const auto* sync = std::get_if<paxos::AcceptSync>(&message.message)) {
    return CheckGate(id, sync->blocks);
  }
  const ClusterVersion needed = FirstToKnow(message.message);
  if (node.speaks >= needed && node.disk.version() < needed &&
      node.heard_speak.at(message.to) < needed) {
    Fail("V2: node " + std::to_string(id) + " sends a new message to node " +
         std::to_string(message.to) + ", which may not know it");
  }
}

}  // namespace cairn::sim
