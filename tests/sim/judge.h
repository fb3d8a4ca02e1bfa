#pragma once
// The checks at the end of a run: the chain of each era is the witness of the nodes' tables and of all
// that clients were told.

#include <optional>
#include <set>
#include <string>

#include "sim/answer_check.h"
#include "sim/history.h"
#include "sim/world.h"

namespace cairn::sim {

/// `refused`: the writes that clients were told are surely not applied. Returns nothing, or a sentence
/// about the first breach. Requires: the world has converged.
[[nodiscard]] std::optional<std::string> Judge(const World& world, const History& history,
                                               const AnswerCheck& answers,
                                               const std::set<Replay::Name>& refused);

}  // namespace cairn::sim
