#include "node/health/one_way_link_monitor.h"

#include <fmt/format.h>

#include <utility>

namespace cairn::node {
namespace {

/// A handshake may take this long.
constexpr Micros kOneWayTimeout = 5 * kSecond;
constexpr Micros kOneWayLogInterval = 60 * kSecond;

}  // namespace

bool OneWayLinkMonitor::Poll(const Link& link, Micros now) {
  const auto [entry, added] = links_.try_emplace(link.node);
  LinkHistory& history = entry->second;
  if (added || link.hears != history.link.hears || link.reaches != history.link.reaches) {
    history.link = link;
    history.since = now;
  }
  history.heard_once = history.heard_once || link.hears;
  // A peer that was heard before knows this node's address, so it is hung or paused.
  const bool is_asymmetric = link.hears ? !link.reaches : link.reaches && !history.heard_once;
  const bool was_one_way =
      std::exchange(history.one_way, is_asymmetric && now - history.since >= kOneWayTimeout);
  if (was_one_way || !history.one_way ||
      (history.logged_at && now - *history.logged_at < kOneWayLogInterval)) {
    return false;
  }
  history.logged_at = now;
  return true;
}

std::vector<NodeId> OneWayLinkMonitor::nodes() const {
  std::vector<NodeId> found;
  for (const auto& [node, history] : links_) {
    if (history.one_way) {
      found.push_back(node);
    }
  }
  return found;
}

std::string OneWayLinkMonitor::Describe(NodeId node, const std::string& addresses,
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
