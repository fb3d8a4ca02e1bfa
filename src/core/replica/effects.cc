#include "core/replica/effects.h"

#include <algorithm>

namespace cairn::replica {

ClusterVersion HeadVersionAfter(const LedgerWrite& write, ClusterVersion before) {
  ClusterVersion version =
      write.base ? std::max({before, write.base->version, kThirdVersion}) : before;
  for (const std::vector<BlockPtr>* blocks : {&write.blocks, &write.repaired}) {
    for (const BlockPtr& block : *blocks) {
      version = std::max(version, RequiredVersion(*block));
    }
  }
  return version;
}

}  // namespace cairn::replica
