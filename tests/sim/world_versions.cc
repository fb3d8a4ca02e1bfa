// The releases that the nodes of a world run, and the rules of cluster versions.

#include <algorithm>
#include <utility>

#include "sim/world.h"

namespace cairn::sim {

void World::Install(NodeId id, Release release, Micros down) {
  Node& node = nodes_.at(id);
  if (node.release == release) {
    return;
  }
  Trace("install release " + std::to_string(static_cast<int>(release)) + " at " +
        std::to_string(id));
  situations_.Note(release > node.release ? Situation::kProgramReplaced
                                          : Situation::kProgramTakenBack);
  KillFor(id, down);
  node.release = release;
}

bool World::Upgrade(NodeId id, ClusterVersion version, std::uint32_t without, OnAnswer on_answer) {
  left_out_[version] |= without;
  const api::ManageCall call{
      .kind = api::ManageCall::Kind::kUpgrade, .version = version, .skipped_nodes = without};
  return Manage(id, call, [this, version, done = std::move(on_answer)](const api::Answer& answer) {
    const auto is_new = [version](const BlockPtr& block) {
      return RequiredVersion(*block) >= version;
    };
    if (answer.code == Code::kOk && std::ranges::none_of(invariants_.chain(), is_new)) {
      Fail("V4: an upgrade is acknowledged, and not decided");
    }
    done(answer);
  });
}

bool World::MayStart(NodeId id) {
  const Node& node = nodes_.at(id);
  if (SupportedBy(node.release) >= node.disk.version()) {
    return true;
  }
  situations_.Note(Situation::kOldProgramRefusedTheHead);
  At(now_ + 300'000, [this, id] { Install(id, Release::kPresent, 0); });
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
    const ClusterVersion version = RequiredVersion(*block);
    const bool forms = block->slot() == 1;
    if (!forms && version == kFloorVersion && node.release == Release::kPresent) {
      NoteRaise(id);
      continue;
    }
    if (!forms && !left_out_.contains(version)) {
      return Fail("V4: node " + std::to_string(id) +
                  " raises the cluster version, and nobody has asked");
    }
    const std::uint32_t spared = forms ? 0 : left_out_.at(version);
    for (const Member& member : node.replica->acceptor().log().MembersAt(block->slot()).entries) {
      if (member.added_slot > block->slot()) {
        continue;  // A single voter may have decided later blocks already.
      }
      const NodeId other = member.id;
      const bool is_known =
          (other == id ? SupportedBy(node.release) : node.heard_speak.at(other)) >= version;
      if (!is_known && (other == id || (spared >> other & 1U) == 0)) {
        Fail("V4: node " + std::to_string(id) + " raises the cluster version, and node " +
             std::to_string(other) + " has not said that it speaks it");
      }
      // The node has gone back since its last heartbeat, and the cluster can't form without it.
      if (forms && SupportedBy(release(other)) < version) {
        At(now_ + 300'000, [this, other] { Install(other, Release::kPresent, 0); });
      }
    }
    situations_.Note(forms                                 ? Situation::kFormedAboveVersion1
                     : node.disk.version() > kFirstVersion ? Situation::kSecondVersionRaised
                                                           : Situation::kVersionRaised);
  }
}

void World::NoteRaise(NodeId id) {
  const kv::StateMachine& state = machine(id);
  Note(Situation::kRaisedToTheFloor);
  if (nodes_.at(id).room != replica::DiskSpace::kAvailable) {
    Note(Situation::kRaisedOnFullDisks);
  }
  if (state.version() == kFirstVersion && !state.leases().all().empty()) {
    Note(Situation::kRaisedFromVersion1WithLeases);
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
    return RequiredVersion(*block) > node.disk.version();
  };
  if (std::ranges::any_of(write.blocks, is_above) || (write.base && is_above(write.base->block))) {
    Fail("V3: node " + std::to_string(id) + " has a block above the version in its head");
  }
  if (const auto breach = Invariants::OneChangeAtATime(id, write, node.disk)) {
    Fail(*breach);
  }
}

void World::CheckVersionOf(NodeId id, const replica::Outbound& message) {
  if (const auto* sync = std::get_if<paxos::AcceptSync>(&message.message)) {
    return CheckGate(id, sync->blocks);
  }
  const auto* accept = std::get_if<paxos::Accept>(&message.message);
  if (accept == nullptr) {
    return;
  }
  CheckGate(id, {&accept->block, 1});
  const replica::Replica& leader = replica(id);
  const Slot slot = accept->block->slot();
  if (release(id) != Release::kPresent || machine(id).version() >= kFloorVersion ||
      !leader.leading() || leader.leadership().ballot != accept->ballot ||
      slot <= leader.leadership().tip || accept->block->requests.front().client == 0) {
    return;
  }
  if (slot <= accept->decided) {
    return;  // An outdated leader passes on the decided blocks that it fetches from a newer one.
  }
  for (Slot before = machine(id).applied() + 1; before < slot; ++before) {
    if (RequiredVersion(*leader.acceptor().log().At(before)) >= kFloorVersion) {
      return;
    }
  }
  Fail("V5: node " + std::to_string(id) + " seals a write below the floor");
}

}  // namespace cairn::sim
