#include "sim/retention_model.h"

#include <optional>

#include "core/chain/closing.h"

namespace cairn::sim {

const char* RetentionModel::Take(const Request& request, const Block& block, Revision revision,
                                 Revision compacted) {
  if (const std::optional<RetentionPolicy> policy = ParseRetainRequest(request)) {
    if (policy->drop_hashes != policy_.drop_hashes) {
      pending_ = {};
    }
    policy_ = *policy;
  } else if (const std::optional<CheckpointRecord> record = ParseCheckpointRequest(request)) {
    if (block.requests.size() > 1) {
      return "has a kCheckpoint that is not alone";
    }
    if (!record->forced && policy_.kind == RetentionPolicy::Kind::kAll) {
      return "has a kCheckpoint under `retain all`";
    }
    pending_ = {block.slot(), block.header.time, revision, record->forced};
  } else if (const std::optional<PruneRecord> prune = ParsePruneRequest(request)) {
    if (prune->slot != pending_.slot || prune->revision != pending_.revision) {
      return "has a kPrune that does not name the pending checkpoint and its revision";
    }
    // A closing block repeats the kPrune of its base, which the restore has cut off.
    if (!Allows(block.header.time, compacted) && !chain::FindSkipTarget(block)) {
      return "prunes blocks that the policy keeps";
    }
    agreed_ = *prune;
    pending_ = {};
  } else if (IsRetentionOp(request.op)) {
    return "has a malformed record";
  }
  return nullptr;
}

bool RetentionModel::Allows(Micros time, Revision compacted) const {
  switch (policy_.kind) {
    case RetentionPolicy::Kind::kCompacted:
      return pending_.ordered || compacted >= pending_.revision;
    case RetentionPolicy::Kind::kPeriod:
      return pending_.ordered || time >= pending_.time + policy_.seconds * kSecond;
    case RetentionPolicy::Kind::kAll:
      break;
  }
  return pending_.ordered;
}

}  // namespace cairn::sim
