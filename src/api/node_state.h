#pragma once
// Defines a node's role and the states of its links, as a status report shows them. The protocol
// and JSON carry their names.

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace cairn::api {

enum class NodeRole : std::uint8_t {
  kUnknown,  ///< A role that only a newer release knows.
  kLeader,
  kCandidate,
  kFollower,
  kLearner,  ///< Has no vote: a learner, a joining node, or an incarnation that the chain lacks.
  kRemoved,
  kForming,  ///< The cluster has no block 1 yet.
  kPaused,   ///< An injected fault has paused the node.
};
inline constexpr std::array<std::string_view, 8> kNodeRoleNames = {
    "unknown", "leader", "candidate", "follower", "learner", "removed", "forming", "paused"};

enum class LinkState : std::uint8_t {
  kUnknown,  ///< A state that only a newer release knows.
  kUp,
  kSilent,    ///< No message has arrived recently.
  kCut,       ///< failLink has cut the link.
  kReplaced,  ///< The chain has replaced the peer's incarnation, so its messages are rejected.
  kForked,    ///< The two nodes have decided different chains.
  kOtherEra,  ///< One of the two nodes is from before a restore or recovery.
};
inline constexpr std::array<std::string_view, 7> kLinkStateNames = {
    "unknown", "up", "silent", "cut", "replaced", "forked", "other era"};

inline std::string NameOf(NodeRole role) {
  return std::string(kNodeRoleNames.at(static_cast<std::size_t>(role)));
}
inline std::string NameOf(LinkState state) {
  return std::string(kLinkStateNames.at(static_cast<std::size_t>(state)));
}

/// Returns the enumerator that has this name in `names`, or kUnknown.
template <typename Enum, std::size_t N>
Enum FromName(const std::array<std::string_view, N>& names, std::string_view name) {
  const auto found = std::ranges::find(names, name);
  return found == names.end() ? Enum::kUnknown : static_cast<Enum>(found - names.begin());
}

}  // namespace cairn::api
