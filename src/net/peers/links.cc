#include "net/peers/links.h"

#include <algorithm>

namespace cairn::net {

void Links::SetPeers(const std::vector<NodeId>& peers) {
  std::erase_if(links_,
                [&](const auto& link) { return std::ranges::count(peers, link.first) == 0; });
  for (const NodeId peer : peers) {
    links_.emplace(peer, Link{});
  }
}

void Links::Set(NodeId peer, bool cut) {
  if (const auto found = links_.find(peer); found != links_.end()) {
    Link& link = found->second;
    link.cut = cut;
    link.untold = link.commanded = true;
    link.reminder = false;
  }
}

void Links::Hear(NodeId peer, bool cut, bool reminder) {
  const auto found = links_.find(peer);
  if (found == links_.end() || (reminder && found->second.commanded)) {
    return;
  }
  found->second.cut = cut;
  found->second.untold = false;
  found->second.commanded = found->second.commanded || !reminder;
}

void Links::Met(NodeId peer, std::uint64_t life) {
  const auto found = links_.find(peer);
  if (found == links_.end() || life == 0 || found->second.life == life) {
    return;
  }
  Link& link = found->second;
  if (!link.untold && link.life != 0 && link.cut) {
    link.untold = link.reminder = true;
  }
  link.life = life;
}

bool Links::IsCut(NodeId peer) const {
  const auto found = links_.find(peer);
  return found != links_.end() && found->second.cut;
}

std::optional<bool> Links::Untold(NodeId peer) const {
  const auto found = links_.find(peer);
  if (found == links_.end() || !found->second.untold) {
    return std::nullopt;
  }
  return found->second.cut;
}

bool Links::IsReminder(NodeId peer) const {
  const auto found = links_.find(peer);
  return found != links_.end() && found->second.reminder;
}

void Links::Told(NodeId peer) {
  if (const auto found = links_.find(peer); found != links_.end()) {
    found->second.untold = false;
  }
}

}  // namespace cairn::net
