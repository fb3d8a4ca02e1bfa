#include "node/health/peer_monitor.h"

#include <fmt/format.h>

#include <utility>

namespace cairn::node {
namespace {

/// A shorter silence may only mean a busy machine. The first contact may take longer, because nodes
/// are started one after another.
constexpr Micros kSilenceTimeout = kSecond;
constexpr Micros kFirstContactTimeout = 5 * kSecond;
constexpr Micros kSilenceLogInterval = 60 * kSecond;

double ToSeconds(Micros duration) { return static_cast<double>(duration) / kSecond; }

}  // namespace

std::optional<std::string> PeerMonitor::Poll(NodeId node, bool hears, Micros now) {
  const auto [entry, added] = nodes_.try_emplace(node);
  PeerHistory& history = entry->second;
  if (added) {
    history.last_heard = now;
  }
  const Micros silent = now - history.last_heard;
  if (hears) {
    const bool was_reported = history.reported;
    history.last_heard = now;
    history.heard_once = true;
    history.hears = true;
    history.reported = false;
    return was_reported
               ? std::optional(fmt::format("node {} is heard again, after {:.1f} s of silence",
                                           node, ToSeconds(silent)))
               : std::nullopt;
  }
  if (silent < (history.heard_once ? kSilenceTimeout : kFirstContactTimeout) || history.reported) {
    return std::nullopt;
  }
  history.unreported += history.hears ? 1 : 0;
  history.hears = false;
  if (history.reported_at != 0 && now - history.reported_at < kSilenceLogInterval) {
    return std::nullopt;
  }
  history.reported = true;
  history.reported_at = now;
  const int times = std::exchange(history.unreported, 0);
  return fmt::format(
      "node {} is silent: nothing has been heard from it for {:.1f} s{}. Check its process, its "
      "machine and the network",
      node, ToSeconds(silent),
      times > 1 ? fmt::format(", and it fell silent {} times since the last such line", times)
                : "");
}

}  // namespace cairn::node
