#include "sim/invariants.h"

#include <algorithm>
#include <utility>

namespace cairn::sim {
namespace {

std::string NodeName(NodeId node) { return "node " + std::to_string(node); }

}  // namespace

Invariants::Breach Invariants::BallotsOnlyGoUp(NodeId node, const paxos::Acceptor& acceptor) {
  auto& [promised, accepted] = ballots_[node];
  if (acceptor.accepted() > acceptor.promised()) {
    return "R1: " + NodeName(node) + " has accepted above its promise";
  }
  if (acceptor.promised() < promised || acceptor.accepted() < accepted) {
    return "R1: " + NodeName(node) + " went back from promise " + promised.ToString() + " to " +
           acceptor.promised().ToString();
  }
  return std::nullopt;
}

Invariants::Breach Invariants::AcceptsNothingBelowItsPromise(NodeId node,
                                                             const paxos::Acceptor& acceptor) {
  const Ballot before = std::exchange(seen_accepted_[node], acceptor.accepted());
  const Ballot& promised = ballots_[node].first;  // sent to others in an earlier turn
  if (acceptor.accepted() > before && acceptor.accepted() < promised) {
    return "R3/R4: " + NodeName(node) + " has accepted in " + acceptor.accepted().ToString() +
           " after it had promised " + promised.ToString();
  }
  return std::nullopt;
}

const char* Invariants::Decide(const BlockPtr& block) {
  decided_.push_back(block);
  return roll_.Take(*block);
}

void Invariants::BeginWith(const std::vector<BlockPtr>& chain) {
  std::ranges::for_each(chain, [this](const BlockPtr& block) { Decide(block); });
  formed_ = true;
}

Invariants::Breach Invariants::UsedOnlyWhatIsDurable(NodeId node, const replica::Replica& replica,
                                                     Slot applied, const Disk& disk) {
  const Slot tip = disk.head().tip;
  if (applied > tip) {
    return "R6: " + NodeName(node) + " has applied slot " + std::to_string(applied) +
           " before it was durable";
  }
  if ((replica.AcceptedBy(tip + 1) >> node & 1U) != 0) {
    return "R5: " + NodeName(node) + " counts its own vote for slot " + std::to_string(tip + 1) +
           " before it is durable";
  }
  return std::nullopt;
}

Invariants::Breach Invariants::DecidedNeverChanges(NodeId node, Slot decided, const Disk& disk) {
  Slot& seen = seen_decided_[node];
  for (Slot slot = std::min(seen, decided); slot <= decided; ++slot) {
    const BlockPtr& block = disk.Read(slot);
    if (block == nullptr) {
      return "R6: " + NodeName(node) + " takes slot " + std::to_string(slot) +
             " for decided and does not have it on its disk";
    }
    if (slot == decided_.size()) {
      if (slot > 0 && decided_.back()->hash != block->header.parent) {
        return "R5: the block decided at slot " + std::to_string(slot) +
               " does not name its parent";
      }
      if (const char* wrong = Decide(block)) {
        return "R12: the block decided at slot " + std::to_string(slot) + " " + wrong;
      }
    } else if (block != decided_[slot] && !IsDecided(slot, block->hash)) {
      return "R5: " + NodeName(node) + " has another block decided at slot " + std::to_string(slot);
    }
  }
  seen = decided;
  return std::nullopt;
}

Invariants::Breach Invariants::FormedByAll(NodeId node, const Disk& disk) {
  if (formed_) {
    return std::nullopt;
  }
  if (const BlockPtr& block = disk.Read(1)) {
    founders_[block->hash].insert(node);
  }
  formed_ = decided_.size() > 1;
  if (formed_ && founders_[decided_[1]->hash].size() < nodes_) {
    return "R7: the cluster is formed before all nodes have accepted block 1";
  }
  return std::nullopt;
}

Invariants::Breach Invariants::SaidOnlyWhatIsDurable(NodeId node, const Disk& disk,
                                                     const replica::Message& message) {
  const replica::LedgerHead& head = disk.head();
  auto& [promised, accepted] = ballots_[node];
  if (const auto* promise = std::get_if<paxos::Promise>(&message)) {
    if (head.promised < promise->ballot || head.accepted < promise->accepted) {
      return "R6: " + NodeName(node) + " said Promise " + promise->ballot.ToString() +
             " before it was durable";
    }
    promised = std::max(promised, promise->ballot);
  }
  if (const auto* yes = std::get_if<paxos::Accepted>(&message)) {
    if (head.accepted != yes->ballot || head.tip < yes->tip) {
      return "R6: " + NodeName(node) + " said Accepted slot " + std::to_string(yes->tip) +
             " before it was durable";
    }
    accepted = std::max(accepted, yes->ballot);
  }
  if (const auto* sync = std::get_if<paxos::AcceptSync>(&message)) {
    for (const BlockPtr& block : sync->blocks) {
      logs_[sync->ballot][block->slot()] = block->hash;
    }
    logs_[sync->ballot][sync->tip] = sync->tip_hash;
  }
  if (const auto* accept = std::get_if<paxos::Accept>(&message)) {
    logs_[accept->ballot][accept->block->slot()] = accept->block->hash;
  }
  if (const auto* prepare = std::get_if<paxos::Prepare>(&message)) {
    if (head.promised < prepare->ballot) {
      return "R6: " + NodeName(node) + " said Prepare before its own promise was durable";
    }
  }
  return std::nullopt;
}

Invariants::Breach Invariants::LogIsTheLeaders(NodeId node, const Disk& disk) const {
  const replica::LedgerHead& head = disk.head();
  if (head.accepted.IsNone() || head.accepted.node == node || head.tip == 0) {
    return std::nullopt;
  }
  const Hash& tip = disk.Read(head.tip)->hash;
  if (IsDecided(head.tip, tip)) {
    return std::nullopt;
  }
  const auto log = logs_.find(head.accepted);
  const bool said =
      log != logs_.end() && log->second.contains(head.tip) && log->second.at(head.tip) == tip;
  return said ? Breach{}
              : "R4: the log of " + NodeName(node) + " is accepted in " + head.accepted.ToString() +
                    " and ends at slot " + std::to_string(head.tip) +
                    " in a block that this ballot's leader never said was its own";
}

Invariants::Breach Invariants::AnsweredOnlyWhatAMajorityHas(Slot slot,
                                                            const std::vector<const Disk*>& disks,
                                                            std::size_t lost) {
  if (slot >= decided_.size()) {
    return "R5: a write was answered for slot " + std::to_string(slot) +
           ", which nobody has decided";
  }
  const auto have = std::ranges::count_if(disks, [&](const Disk* disk) {
    const BlockPtr& block = disk->Read(slot);
    return block != nullptr && IsDecided(slot, block->hash);
  });
  if (static_cast<std::size_t>(have) + lost < QuorumOf(nodes_)) {
    return "R6: a write was answered with its block (slot " + std::to_string(slot) + ") on " +
           std::to_string(have) + " disks only";
  }
  return std::nullopt;
}

Invariants::Breach Invariants::HandedOutOnlyWhatIsDecided(NodeId node, const Disk& disk,
                                                          const replica::Message& message) const {
  const auto* handed = std::get_if<paxos::Blocks>(&message);
  if (handed == nullptr || handed->by_hash) {
    return std::nullopt;
  }
  // Before its replay, a node knows only what its disk says.
  const Slot known = std::max(seen_decided_[node], disk.head().decided);
  for (const BlockPtr& block : handed->blocks) {
    if (block->slot() > known || !IsDecided(block->slot(), block->hash)) {
      return "R5: " + NodeName(node) + " hands out slot " + std::to_string(block->slot()) +
             " as decided, and does not know that it is";
    }
  }
  return std::nullopt;
}

std::optional<Hash> Invariants::RootOf(Slot size, const BlockPtr& last) {
  if (size == 0 || last == nullptr || !IsDecided(size - 1, last->hash)) {
    return std::nullopt;
  }
  const auto [root, is_new] = roots_.try_emplace(size);
  if (is_new) {
    if (history_.size() > size) {
      history_ = {};
    }
    while (history_.size() < size) {
      history_.Append(decided_[history_.size()]->hash);
    }
    root->second = history_.Root();
  }
  return root->second;
}

Invariants::Breach Invariants::OneChangeAtATime(NodeId node, const replica::LedgerWrite& write,
                                                const Disk& disk) {
  const Slot known = std::max<Slot>(disk.head().decided, 1);
  const auto is_undecided_table = [known](const BlockPtr& block) {
    return block->slot() > known && ChangesMembers(*block);
  };
  if (std::ranges::none_of(write.blocks, is_undecided_table) ||
      std::ranges::count_if(disk.blocks(), is_undecided_table) < 2) {
    return std::nullopt;
  }
  Roll roll;
  std::size_t changes = 0;
  for (const BlockPtr& block : disk.blocks()) {
    const std::pair before(roll.voters(), roll.open());
    const bool is_wrong = roll.Take(*block) != nullptr;
    if (block->slot() > known && (is_wrong || before != std::pair(roll.voters(), roll.open()))) {
      ++changes;
    }
  }
  return changes < 2 ? Breach{}
                     : "R12: the log of " + NodeName(node) + " has two changes above slot " +
                           std::to_string(known) + ", the last that it durably knows as decided";
}

Invariants::Breach Invariants::OneLeaderABallot(NodeId node, const replica::Replica& replica) {
  if (!replica.leading()) {
    return std::nullopt;
  }
  const auto [leader, is_new] = leaders_.try_emplace(replica.acceptor().promised(), node);
  if (leader->second != node) {
    return "R1: two nodes lead in ballot " + replica.acceptor().promised().ToString();
  }
  return std::nullopt;
}

}  // namespace cairn::sim
