#pragma once
// The records of pruning in a decided chain, judged without the product's rules: a leader seals only those
// that the policy allows, and each of them has an effect.

#include "base/common/block.h"
#include "base/common/retention.h"

namespace cairn::sim {

class RetentionModel {
 public:
  /// Takes a request of the cluster itself. `revision`: of the store before it. `compacted`: as clients
  /// and earlier records have left it. Returns what is wrong with the request, or null.
  [[nodiscard]] const char* Take(const Request& request, const Block& block, Revision revision,
                                 Revision compacted);
  /// The checkpoint of the last kPrune.
  [[nodiscard]] const PruneRecord& agreed() const { return agreed_; }

 private:
  struct Pending {
    Slot slot = 0;
    Micros time = 0;
    Revision revision = 0;
    bool ordered = false;
  };

  [[nodiscard]] bool Allows(Micros time, Revision compacted) const;

  RetentionPolicy policy_;
  Pending pending_;
  PruneRecord agreed_;
};

}  // namespace cairn::sim
