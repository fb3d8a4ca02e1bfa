#include "sim/proofs.h"

#include <algorithm>

#include "chain/closing.h"
#include "chain/head.h"

namespace cairn::sim {

void Prover::Follow(NodeId node) {
  while (tree_.size() <= world_->machine(node).applied()) {
    const BlockPtr& block = world_->disk(node).Read(tree_.size());
    const std::vector<Hash> entries = tree_.Append(block->hash);
    levels_.resize(std::max(levels_.size(), entries.size()));
    for (std::size_t level = 0; level < entries.size(); ++level) {
      levels_[level].push_back(entries[level]);
    }
    if (chain::SkipIn(*block)) {
      trusted.recoveries.insert({block->slot(), block->hash});
    }
    if (std::ranges::any_of(block->requests, NamesSigners)) {
      changes_.push_back(block);
      trusted.cluster_key = chain::OriginOf(changes_.front()->hash);
    }
  }
}

chain::Archive Prover::ArchiveOf(NodeId node) {
  Follow(node);
  const chain::SubtreeRoot roots =
      chain::FromLevels([this](std::size_t level, std::uint64_t first, std::size_t count) {
        const auto begin = levels_.at(level).begin() + static_cast<std::ptrdiff_t>(first);
        return std::vector<Hash>(begin, begin + static_cast<std::ptrdiff_t>(count));
      });
  const auto once = [this, roots](Slot begin, Slot end) {
    const auto [known, is_new] = subtrees_.try_emplace({begin, end});
    return is_new ? known->second = roots(begin, end) : known->second;
  };
  const replica::Heads& heads = world_->replica(node).heads();
  chain::Archive archive{once, {}, {}};
  if (const CheckpointPtr& base = world_->disk(node).base()) {
    archive.tiles = base->tiles;
  }
  for (const SignerList& list : heads.lists()) {
    archive.changes.push_back(world_->disk(node).ReadKept(list.last));
  }
  for (const replica::HeadToKeep& head : heads.kept()) {
    archive.heads.push_back(head.note);
  }
  return archive;
}

Result<chain::Proof> Prover::ProveNewestHead(NodeId node) {
  const auto& head = world_->replica(node).heads().newest();
  return chain::ProveHead(ArchiveOf(node), *world_->disk(node).Read(head.size - 1), 0, head.note);
}

Status Prover::Check(NodeId node) {
  const Result<chain::Proof> proof =
      chain::ProveRequest(ArchiveOf(node), *world_->disk(node).Read(1), 0, true,
                          world_->replica(node).heads().newest().note);
  return proof.ok() ? chain::CheckProof(proof.value(), trusted).status() : proof.status();
}

Status Prover::Prove(NodeId node) {
  const auto has_head = [&, slot = world_->machine(node).applied()] {
    return world_->Up(node) && world_->replica(node).heads().newest().size > slot;
  };
  for (int tries = 0; tries < 20 && !world_->failure(); ++tries) {
    world_->WantHead(node);
    if (world_->RunUntil(has_head, kSecond)) {
      return Check(node);
    }
  }
  return Status::Unavailable("it has no signed head within 20 s");
}

std::optional<std::string> Prover::AllProve() {
  for (const NodeId node : world_->ids()) {
    if (const Status status = world_->Up(node) ? Prove(node) : Status::Ok(); !status.ok()) {
      return world_->failure().value_or(
          "node " + std::to_string(node) +
          " serves, and gives no proof that verifies: " + status.message());
    }
  }
  return std::nullopt;
}

std::optional<std::string> Prover::AllProveAfterLosses(bool twice) {
  World& world = *world_;
  std::vector<NodeId> order = world.ids();
  const auto first = static_cast<std::ptrdiff_t>(world.random().Below(order.size()));
  std::rotate(order.begin(), order.begin() + first, order.end());
  if (!world.LoseDisk(order[0])) {
    return std::nullopt;
  }
  const std::size_t bearable = (order.size() - 1) / 2;
  for (std::size_t next = 1; twice && next <= bearable; ++next) {
    // An idle node writes what it knows as decided only with the next block.
    if (!world.RunUntil([&] { return world.LoseDisk(order[next]); }, kSecond)) {
      break;
    }
  }
  if (!world.RunUntil([&] { return world.Converged(); }, 20 * kSecond)) {
    return world.failure().value_or("R7: lost disks are not readmitted within 20 s");
  }
  world.RunFor(world.random().Below(kSecond / 2));
  return AllProve();
}

}  // namespace cairn::sim
