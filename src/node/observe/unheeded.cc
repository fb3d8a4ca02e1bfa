#include "node/observe/unheeded.h"

#include <spdlog/spdlog.h>

#include <string>

#include "base/common/roster.h"
#include "base/system/log_context.h"

namespace cairn::node {
namespace {

std::string EraText(const Hash& era) { return era.IsZero() ? "the first era" : "era " + era.Hex(); }

}  // namespace

void TellOfStrangers(replica::Replica* replica, net::PeerNetwork* peers) {
  using Kind = replica::Stranger::Kind;
  for (const replica::Stranger& stranger : replica->fencing().TakeStrangers()) {
    const std::string at = peers->AddressOf(stranger.node, stranger.life);
    const std::string incarnation = FormatIncarnation(stranger.incarnation);
    const system::LogPeer about{stranger.node};
    switch (stranger.kind) {
      case Kind::kReplaced:
        peers->TellReplaced(stranger.node, stranger.incarnation);
        spdlog::warn(
            "node {} at {} runs as incarnation {}, which the chain has replaced: its messages "
            "are ignored. If it does not start over within seconds, stop it, move its data "
            "directory away, and start it with the one that the chain knows, or with an empty one",
            stranger.node, at, incarnation);
        break;
      case Kind::kRemoved:  // The network notifies it (net/peers/farewells.h).
        spdlog::warn("node {} at {} was removed at slot {} and still runs: it may be switched off",
                     stranger.node, at, stranger.removed);
        break;
      case Kind::kOldRelease:
        spdlog::error(
            "node {} at {} runs a release that does not support cluster version {}, so its "
            "messages are ignored. Restart it with this release",
            stranger.node, at, kFloorVersion);
        break;
      case Kind::kOtherEra:
        if (stranger.era.IsZero()) {  // A release without eras understands only this notice.
          peers->TellReplaced(stranger.node, stranger.incarnation);
        }
        spdlog::error(
            "node {} at {} is of {}, and this node of {}: they refuse each other. Stop the one "
            "that runs on a data directory from before the last `cairn restore` or `cairn "
            "recover`, move that directory away, and start the node with the one that the command "
            "made, or with an empty one",
            stranger.node, at, EraText(stranger.era), EraText(replica->fencing().era()));
        break;
      case Kind::kForked:
      case Kind::kSaysForked:
        spdlog::error(
            "node {} at {} has another chain than this node: their decided blocks do not link, so "
            "the two do not work together. One of them runs on a directory from before `cairn "
            "recover`, or from a copy of the cluster. Stop that one, move its data directory away, "
            "and start it with the one that the recovery made, or with an empty one",
            stranger.node, at);
        break;
      case Kind::kOlderMemory:
        spdlog::warn(
            "node {} at {} runs on an older copy of its data directory: it has made commits that "
            "this copy does not hold, so it is ignored until it has started over",
            stranger.node, at);
        break;
      case Kind::kSecondLife:
        spdlog::error(
            "two processes claim to be node {} (incarnation {}): the one at {} is accepted, the "
            "one at {} is ignored. One of them runs on a copy of the other's data directory: stop "
            "the copy, and compare the addresses in the cluster files of both",
            stranger.node, incarnation, peers->AddressOf(stranger.node, stranger.heard), at);
        break;
    }
  }
}

}  // namespace cairn::node
