// The driver of P1 to P3 on a stage.

#include <string>
#include <utility>

#include "scenarios/stage.h"

namespace cairn::scenarios {

void Stage::Prune(NodeId id) {
  const replica::Token token = next_token_++;
  asked_[token] = "prune";
  Happen(id, [token](replica::Replica& replica) {
    replica.Manage(
        token, {.kind = api::ManageCall::Kind::kPrune, .slot = replica.acceptor().log().decided()});
  });
}

void Stage::FinishFile(NodeId id) {
  Node& node = nodes_.at(id);
  const sim::CheckpointPtr file = std::exchange(node.taking, nullptr);
  if (file == nullptr) {
    return Tell("node " + std::to_string(id) + " writes no checkpoint");
  }
  Tell("node " + std::to_string(id) + " has the checkpoint of slot " +
       std::to_string(file->base.slot));
  node.disk.StoreFile(file);
  Happen(id,
         [file](replica::Replica& replica) { replica.transfer().OnCheckpointTaken(file->held); });
}

void Stage::WorkOnCheckpoints(NodeId id, const replica::Effects& effects) {
  Node& node = nodes_.at(id);
  for (const Slot slot : effects.discard) {
    TellTurn(id, "discard the checkpoint of slot " + std::to_string(slot));
    node.disk.RemoveFile(slot);
    if (node.taking && node.taking->base.slot == slot) {
      node.taking.reset();
    }
  }
  if (effects.take != 0) {
    const Result<sim::CheckpointPtr> made = maker_.Make(node.disk, *node.table, effects.take);
    TellTurn(id, made.ok() ? "take    the checkpoint of slot " + std::to_string(effects.take)
                           : "BROKEN " + made.status().message());
    node.taking = made.ok() ? made.value() : nullptr;
  }
  if (const std::optional<replica::Base> base = node.replica->transfer().BaseToMove()) {
    TellTurn(id, "base    moves to slot " + std::to_string(base->slot));
    node.disk.MoveBase(node.disk.FileAt(base->slot));
    node.replica->transfer().SetBase(*base);
  }
}

}  // namespace cairn::scenarios
