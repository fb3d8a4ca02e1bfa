#include "sim/wrong_states.h"

#include <algorithm>
#include <utility>

#include "sim/insist.h"

namespace cairn::sim {

void PutStrayKey(const kv::StateMachine& machine) {
  auto& store = const_cast<kv::Store&>(machine.store());  // NOLINT(*-const-cast)
  kv::UndoLog undo_log = std::exchange(store.undo_log(), {});
  store.Put(kStrayKey, "stray", /*lease=*/0, {.slot = 1, .revision = 1});
  store.undo_log() = std::move(undo_log);
}

void DeleteStrayKey(World* world) {
  const Request request{.client = world->now(),
                        .sequence = 1,
                        .first_open = 1,
                        .session_base = world->decided(),
                        .op = Op::kDel,
                        .key = std::string(kStrayKey)};
  const auto ask = [&](NodeId node, const World::OnAnswer& take) {
    return world->Write(node, request, take);
  };
  Insist(world, ask, [](Code code) { return code == Code::kOk || code == Code::kNotFound; });
}

std::optional<std::string> FindsAWrongState(World* world) {
  const NodeId wrong = AnyNodeOf(*world, world->random());
  if (world->roll().voters().size() < 3 || !world->IsMember(wrong) || !world->SpoilState(wrong)) {
    return std::nullopt;
  }
  const std::uint64_t dice = world->random().Below(3);
  if (dice == 0) {
    world->RestartWithItsState(wrong);
  } else if (dice == 1) {
    world->Compare(wrong);
  } else {
    world->RunFor(2 * kSecond);  // The delete begins a new second of block time.
    if (world->Up(wrong) && world->table(wrong).Get(kStrayRow) && world->AddStrayKey(wrong)) {
      DeleteStrayKey(world);
    }
  }
  const auto is_rebuilt = [&] {
    return world->Up(wrong) && world->Converged() && !world->table(wrong).Get(kStrayRow);
  };
  return AwaitCatchingUp(world, is_rebuilt, 60 * kSecond)
             ? std::nullopt
             : std::optional(world->failure().value_or("C3: node " + std::to_string(wrong) +
                                                       " keeps a wrong state for 60 s"));
}

}  // namespace cairn::sim
