#include "base/common/node_map.h"

#include <gtest/gtest.h>

namespace cairn {
namespace {

TEST(ByNodeTest, HasWhatWasPutAndNothingOfOtherNodes) {
  NodeMap<int> table;
  table.Put(kMaxNodes, 1);
  table.Put(2, 2);
  table.Put(2, 3);
  EXPECT_EQ(table.at(2), 3);
  EXPECT_EQ(table.ids(), (std::vector<NodeId>{2, kMaxNodes}));
  EXPECT_EQ(table.Find(1), nullptr);
  EXPECT_EQ(table.Find(kMaxNodes + 1), nullptr);
}

}  // namespace
}  // namespace cairn
