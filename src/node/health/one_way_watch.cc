#include "node/health/one_way_watch.h"

#include <fmt/format.h>

#include <utility>

namespace cairn::node {
namespace {

/// A handshake may take this long.
constexpr Micros kOneWayAfter = 5 * kSecond;
constexpr Micros kBetweenOneWayLines = 60 * kSecond;

}  // namespace

bool OneWayWatch::Look(const Link& link, Micros now) {
  const auto [place, added] = links_.try_emplace(link.node);
  Seen& seen = place->second;
  if (added || link.hears != seen.link.hears || link.reaches != seen.link.reaches) {
    seen.link = link;
    seen.since = now;
  }
  seen.heard_once = seen.heard_once || link.hears;
  // A peer that was heard before knows this node's address, so it is hung or paused.
  const bool is_odd = link.hears ? !link.reaches : link.reaches && !seen.heard_once;
  const bool was_one_way = std::exchange(seen.one_way, is_odd && now - seen.since >= kOneWayAfter);
  if (was_one_way || !seen.one_way ||
      (seen.logged_at && now - *seen.logged_at < kBetweenOneWayLines)) {
    return false;
  }
  seen.logged_at = now;
  return true;
}

std::vector<NodeId> OneWayWatch::nodes() const {
  std::vector<NodeId> found;
  for (const auto& [node, seen] : links_) {
    if (seen.one_way) {
      found.push_back(node);
    }
  }
  return found;
}

std::string OneWayWatch::Describe(NodeId node, const std::string& addresses,
                                  bool update_helps) const {
  const auto remedy = [update_helps](NodeId moved) {
    return update_helps
               ? fmt::format(
                     "run `cairn member update {}` with a cluster file that has the new address",
                     moved)
               : std::string(
                     "put the new address into every cluster file, and run `cairn keys reload`");
  };
  if (links_.at(node).link.hears) {
    return fmt::format("hears node {}, but can't reach it{}. If node {} has moved, {}", node,
                       addresses.empty() ? "" : " at " + addresses, node, remedy(node));
  }
  return fmt::format("reaches node {}, but has never heard it. If node {} has moved, {}", node,
                     self_, remedy(self_));
}

}  // namespace cairn::node
