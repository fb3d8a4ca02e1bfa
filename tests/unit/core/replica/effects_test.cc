#include "core/replica/effects.h"

#include <gtest/gtest.h>

#include "core/chain/block_format.h"

namespace cairn::replica {
namespace {

TEST(HeadVersionAfter, RisesWithNewAndRepairedBlocksAndNeverFalls) {
  const BlockPtr plain = chain::Seal(2, {}, 0, {{.client = 1, .sequence = 1, .key = "k"}});
  const BlockPtr gate = chain::Seal(2, {}, 0, {MakeVersionRequest(kSecondVersion)});
  const auto after = [](std::vector<BlockPtr> blocks, std::vector<BlockPtr> repaired,
                        ClusterVersion before) {
    LedgerWrite write;
    write.blocks = std::move(blocks);
    write.repaired = std::move(repaired);
    return HeadVersionAfter(write, before);
  };
  EXPECT_EQ(after({plain}, {plain}, kFirstVersion), kFirstVersion);
  EXPECT_EQ(after({gate, plain}, {}, kFirstVersion), kSecondVersion);
  EXPECT_EQ(after({}, {gate}, kFirstVersion), kSecondVersion);
  EXPECT_EQ(after({plain}, {}, kSecondVersion), kSecondVersion);
}

}  // namespace
}  // namespace cairn::replica
