#pragma once
// The ballot: which attempt to lead a promise or a vote belongs to.

#include <compare>
#include <cstdint>
#include <string>

#include "base/common/types.h"

namespace cairn {

/// The greatest possible round. On the wire every number is less than 2^56 (net/codec/wire.h): every
/// node would refuse a greater round, so no node creates one.
inline constexpr std::uint64_t kMaxRound = (std::uint64_t{1} << 56) - 1;
/// One message raises the greatest round that a node knows by no more than this. Rounds count
/// elections, so a message that claims more is false, or the node was away for very long and will
/// hear it again. So no single message can use up the remaining rounds.
inline constexpr std::uint64_t kMaxRoundLeap = std::uint64_t{1} << 20;
/// Slots by which a leader's decided slot may be above a block that it sends: a leader resends only
/// blocks that it has in memory.
inline constexpr Slot kMaxSlotLeap = Slot{1} << 20;

/// R1: (round, node, incarnation), compared in this order. Round 0 is no ballot. The incarnation
/// distinguishes the ballots of a lost directory from those of the directory that replaced it.
struct Ballot {
  std::uint64_t round = 0;
  NodeId node = 0;
  Incarnation incarnation = 0;

  friend auto operator<=>(const Ballot&, const Ballot&) = default;  // NOLINT(modernize-use-nullptr)
  [[nodiscard]] bool IsNone() const { return round == 0; }
  /// "round.node", or "-" for none: the form for people.
  [[nodiscard]] std::string ToString() const {
    return IsNone() ? "-" : std::to_string(round) + "." + std::to_string(node);
  }
};

}  // namespace cairn
