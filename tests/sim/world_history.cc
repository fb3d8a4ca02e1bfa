// What the nodes of a world sign: heads of the history (core/replica/proofs/heads.h).

#include "core/chain/head.h"
#include "sim/world.h"

namespace cairn::sim {
namespace {

constexpr double kWantedInATick = 0.0004;

}  // namespace

void World::WantHeads(replica::Replica* replica) {
  if (random_.Chance(kWantedInATick)) {
    replica->heads().RequestHead();
  }
}

void World::WantHead(NodeId id, bool recover) {
  if (!Up(id)) {
    return;
  }
  Happen(id, [recover](replica::Replica& replica) {
    if (recover) {
      replica.heads().RequestRecovery();
    }
    replica.heads().RequestHead();
  });
}

void World::WorkOnHistory(NodeId id, const replica::Effects& effects) {
  Node& node = nodes_.at(id);
  if (replica::Heads& heads = node.replica->heads();
      heads.unreadable_slot() != 0 && !node.disk.IsRotten(heads.unreadable_slot())) {
    heads.SetSigners(node.disk.ReadSigners(node.machine->signers().last_slot));
  }
  for (const replica::HeadToKeep& head : effects.keep) {
    node.disk.KeepHead(head.note);
    node.kept = head.size;
    situations_.Note(Situation::kHeadKept);
  }
  for (const replica::SignHead& wanted : effects.sign) {
    const std::optional<Hash> root =
        invariants_.RootOf(wanted.size, node.disk.Read(wanted.size - 1));
    if (!root || wanted.size > node.machine->applied() + 1) {
      if (!IsCopy(id)) {
        Fail("R5: node " + std::to_string(id) + " signs a head of " + std::to_string(wanted.size) +
             " blocks, and does not know all of them as decided");
      }
      continue;
    }
    if (node.disk.base() && !node.disk.base()->tiles.Covers(wanted.size - 1)) {
      continue;  // it has dropped the hashes for that head
    }
    const chain::Head head{wanted.origin, wanted.size, *root};
    const replica::Cosigned cosigned{wanted.size, *root,
                                     chain::Cosign(head, node.disk.seed(), now_ / kSecond)};
    if (wanted.to == IdOf(id)) {
      node.replica->heads().OnOwnSignature(cosigned,
                                           chain::MakeLogSignatureLine(head, node.disk.seed()));
    } else {
      SayAll(id, {{wanted.to, cosigned}});
    }
  }
  if (node.replica->heads().newest().size > 0) {
    situations_.Note(Situation::kHeadGathered);
  }
  if (!node.replica->heads().forks().empty()) {
    Fail(node.replica->heads().forks().begin()->second);
  }
}

}  // namespace cairn::sim
