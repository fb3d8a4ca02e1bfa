#include "chain/closing.h"

#include <string>
#include <utility>
#include <vector>

#include "chain/block_format.h"

namespace cairn::chain {
namespace {

/// Half of what a double holds exactly: the other half is left for writes. The clock reaches it in 2112.
constexpr Micros kLatestSkip = Micros{1} << 52;

}  // namespace

Status CheckClock(Micros wall, Slot slot, Micros time) {
  if (wall <= time) {
    return Status::Usage(
        "the clock of this machine is " + std::to_string((time - wall) / kSecond + 1) +
        " s behind the block of slot " + std::to_string(slot) +
        ". The new revisions are taken from the clock, so they could repeat old ones. Set the "
        "clock, or wait until it has passed that block.");
  }
  return wall < kLatestSkip
             ? Status::Ok()
             : Status::Usage(
                   "the clock of this machine is past the year 2111, and the new revisions are "
                   "taken from it. Set the clock.");
}

Result<BlockPtr> SealClosing(const Block& last, const Signers& nodes, Slot listed, Micros wall,
                             Slot doubted, const std::optional<Request>& prune,
                             ClusterVersion version) {
  if (Status clock = CheckClock(wall, last.slot(), last.header.time); !clock.ok()) {
    return clock;
  }
  Incarnations incarnations;
  for (const auto& [node, signer] : nodes) {
    incarnations[node] = signer.incarnation;
  }
  std::vector<Request> requests = {VersionRequest(version), MakeRecoverRequest(incarnations)};
  if (listed != 0) {
    requests.push_back(MakeIdentifyRequest(listed, nodes));
  }
  if (prune) {
    requests.push_back(*prune);
  }
  requests.push_back(SkipRequest(wall, doubted));
  return Seal(last.slot() + 1, last.hash, wall, std::move(requests));
}

std::optional<Revision> SkipIn(const Block& block) {
  return block.requests.empty() ? std::nullopt : SkipOf(block.requests.back());
}

}  // namespace cairn::chain
