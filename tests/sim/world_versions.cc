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

bool World::Upgrade(NodeId id, std::uint32_t without, OnAnswer on_answer) {
  left_out_ = left_out_.value_or(0) | without;
  const api::ManageCall call{
      .kind = api::ManageCall::Kind::kUpgrade, .version = kSecondVersion, .without = without};
  return Manage(id, call, [this, done = std::move(on_answer)](const api::Answer& answer) {
    const auto is_new = [](const BlockPtr& block) { return IsNewBlock(*block); };
    if (answer.code == Code::kOk && std::ranges::none_of(invariants_.chain(), is_new)) {
      Fail("V4: an upgrade is acknowledged, and not decided");
    }
    done(answer);
  });
}

void World::MendPrograms() {
  if (std::ranges::any_of(ids_, [this](NodeId id) { return disk(id).version() > kFirstVersion; })) {
    std::ranges::for_each(ids_, [this](NodeId id) { Install(id, kNewestVersion, 0); });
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
    const bool raises = std::ranges::any_of(
        block->requests, [](const Request& request) { return request.op == Op::kVersion; });
    if (!raises || !gates_.insert(block->hash).second) {
      continue;  // only the node that has sealed the block sees it first
    }
    if (block->slot() > 1 && !left_out_) {
      Fail("V4: node " + std::to_string(id) + " raises the cluster version, and nobody has asked");
    }
    const std::uint32_t spared = block->slot() > 1 ? left_out_.value_or(0) : 0;
    for (const NodeId other : ids_) {
      const bool is_known =
          other == id ? node.speaks > kFirstVersion : (node.heard_new >> other & 1U) != 0;
      if (!is_known && (other == id || (spared >> other & 1U) == 0)) {
        Fail("V4: node " + std::to_string(id) + " raises the cluster version, and node " +
             std::to_string(other) + " has not said that it speaks it");
      }
    }
    situations_.Note(block->slot() > 1 ? Situation::kVersionRaised : Situation::kFormedAtVersion2);
  }
}

void World::Commit(NodeId id) {
  Node& node = nodes_.at(id);
  const replica::LedgerWrite& write = node.syncing->write;
  const ClusterVersion before = node.disk.version();
  if (write.base) {
    CheckNewBase(id, write);
  }
  node.disk.Commit(write);
  if (node.disk.version() < before) {
    Fail("V3: the version in the head of node " + std::to_string(id) + " has fallen");
  }
  const auto is_new = [](const BlockPtr& block) { return IsNewBlock(*block); };
  if (node.disk.version() == kFirstVersion && std::ranges::any_of(write.blocks, is_new)) {
    Fail("V3: node " + std::to_string(id) + " has a block above the version in its head");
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
  const auto* read = std::get_if<replica::ForwardRead>(&message.message);
  if ((IsNewMessage(message.message) || (read != nullptr && read->manage)) &&
      node.speaks > kFirstVersion && node.disk.version() == kFirstVersion &&
      (node.heard_new >> message.to & 1U) == 0) {
    Fail("V2: node " + std::to_string(id) + " sends a new message to node " +
         std::to_string(message.to) + ", which may not know it");
  }
}

}  // namespace cairn::sim
