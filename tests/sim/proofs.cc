#include "sim/proofs.h"

#include <algorithm>

#include "core/chain/closing.h"
#include "core/chain/head.h"
#include "sim/insist.h"

namespace cairn::sim {

void Prover::Follow(NodeId node) {
  while (tree_.size() <= world_->machine(node).applied()) {
    const BlockPtr& block = world_->disk(node).Read(tree_.size());
    const std::vector<Hash> entries = tree_.Append(block->hash);
    levels_.resize(std::max(levels_.size(), entries.size()));
    for (std::size_t level = 0; level < entries.size(); ++level) {
      levels_[level].push_back(entries[level]);
    }
    if (chain::FindSkipTarget(*block)) {
      trusted.recoveries.insert({block->slot(), block->hash});
    }
    if (std::ranges::any_of(block->requests, IsIdentifyRequest)) {
      changes_.push_back(block);
      trusted.cluster_key = chain::MakeOrigin(changes_.front()->hash);
    }
  }
}

chain::ProofSource Prover::ArchiveOf(NodeId node) {
  Follow(node);
  const chain::SubtreeRootFn roots =
      chain::MakeSubtreeRootFn([this](std::size_t level, std::uint64_t first, std::size_t count) {
        const auto begin = levels_.at(level).begin() + static_cast<std::ptrdiff_t>(first);
        return std::vector<Hash>(begin, begin + static_cast<std::ptrdiff_t>(count));
      });
  const auto once = [this, roots](Slot begin, Slot end) {
    const auto [known, is_new] = subtrees_.try_emplace({begin, end});
    return is_new ? known->second = roots(begin, end) : known->second;
  };
  const replica::Heads& heads = world_->replica(node).heads();
  chain::ProofSource archive{once, {}, {}};
  if (const CheckpointPtr& base = world_->disk(node).base()) {
    archive.tiles = base->tiles;
  }
  for (const SignerList& list : heads.signer_lists()) {
    archive.key_changes.push_back(world_->disk(node).ReadKept(list.last_slot));
  }
  for (const replica::HeadToKeep& head : heads.kept_heads()) {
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

Result<chain::Proof> Prover::ProveEntries(NodeId node) {
  Status status;
  for (int tries = 0; tries < 5 && !world_->failure(); ++tries) {
    if (status = Prove(node); !status.ok()) {
      return status;
    }
    chain::Proof proof = ProveNewestHead(node).value();
    const auto result = std::make_shared<std::optional<Result<chain::SignedStatement>>>();
    world_->WantStatement(node, {.kind = chain::Question::Kind::kEntries, .hash_only = true},
                          [result](const auto& stated) { *result = stated; });
    world_->RunUntil([&] { return result->has_value(); }, 5 * kSecond);
    status = *result ? (*result)->status() : Status::Unavailable("the collection does not end");
    if (status.ok()) {
      proof.statement = (*result)->value();
      const Result<chain::Proof> parsed = chain::ParseProof(chain::FormatProof(proof));
      status = parsed.ok() ? chain::CheckProof(parsed.value(), trusted).status() : parsed.status();
      return status.ok() ? parsed : status;
    }
    // A client's next call waits for a read point, so its head covers all that any node has applied.
    Slot read_point = 0;
    for (const NodeId id : world_->ids()) {
      read_point = std::max(read_point, world_->Up(id) ? world_->machine(id).applied() : 0);
    }
    world_->RunUntil(
        [&] { return world_->Up(node) && world_->machine(node).applied() >= read_point; }, kSecond);
  }
  return status.ok() ? Status::Unavailable("the run has failed") : status;
}

bool Prover::AcceptsSignaturesOfTheHead(chain::Proof proof) const {
  const std::string head = chain::ParseNote(proof.head)->text;
  for (auto& [node, signature] : proof.statement->signatures) {
    signature = chain::Sign(world_->disk(node).seed(), head);
  }
  return chain::CheckProof(proof, trusted).ok();
}

std::optional<std::string> Prover::ProvesEntries() {
  World& world = *world_;
  const auto is_ready = [&](NodeId id) { return world.Up(id); };
  if (!std::ranges::all_of(world.ids(), is_ready)) {
    return std::nullopt;
  }
  const NodeId node = world.ids()[world.random().Below(world.ids().size())];
  Result<chain::Proof> proof = ProveEntries(node);
  if (!proof.ok()) {
    return world.failure().value_or("node " + std::to_string(node) +
                                    " serves, and proves no entries: " + proof.status().message());
  }
  if (AcceptsSignaturesOfTheHead(proof.value())) {
    return "the signatures of a head pass for those of a statement";
  }
  const auto& signatures = proof->statement->signatures;
  const NodeId stray =
      signatures.begin()->first == node ? signatures.rbegin()->first : signatures.begin()->first;
  // Two signers can't tell which of them is wrong, and a long range may end before the stray key.
  if (stray == node || world.replica(node).heads().signer_lists().back().signers.size() < 3 ||
      !chain::DecodeStatement(proof->statement->body)->next_key.empty()) {
    return std::nullopt;
  }
  world.SetStrayNode(stray);
  const auto has_stopped = [&] { return world.stray_node() == 0; };
  bool has_signed = false;
  for (int tries = 0; tries < 5 && !has_stopped() && !world.failure(); ++tries) {
    proof = ProveEntries(node);
    // If a lease has ended since the head, the node reads its index, which has no stray key.
    has_signed = has_signed || (proof.ok() && proof->statement->signatures.contains(stray) &&
                                !has_stopped() && world.Up(stray) &&
                                chain::DecodeStatement(proof->statement->body)->revision ==
                                    world.machine(stray).revision());
    world.RunUntil(has_stopped, 3 * kSecond);
  }
  if (has_signed || !has_stopped()) {
    return world.failure().value_or("S2: node " + std::to_string(stray) + " has a stray key, and " +
                                    (has_signed ? "has signed a proof" : "keeps serving"));
  }
  if (!AwaitCatchingUp(
          &world, [&] { return world.Up(stray) && world.Converged(); }, 20 * kSecond)) {
    return world.failure().value_or("S2: a wrong state is not rebuilt within 20 s");
  }
  world.Note(Situation::kStrayKeyReported);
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
  if (!AwaitCatchingUp(&world, [&] { return world.Converged(); }, 20 * kSecond)) {
    return world.failure().value_or("R7: lost disks are not readmitted within 20 s");
  }
  world.RunFor(world.random().Below(kSecond / 2));
  return AllProve();
}

}  // namespace cairn::sim
