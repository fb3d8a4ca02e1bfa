
#include <gtest/gtest.h>

#include "unit/node/fixture.h"

namespace cairn::node {
namespace {

using testing::Nodes;

api::RangePart RangeOf(Nodes& nodes, NodeId id, const api::RangeCall& range) {
  api::ReplyBody reply = nodes.Call(id, range);
  EXPECT_TRUE(std::holds_alternative<api::RangePart>(reply));
  return std::get<api::RangePart>(reply);
}

// R9: at whichever node.
TEST(RangesTest, AtEveryNodeARangeSeesWhatWasAcknowledgedBefore) {
  Nodes nodes(3);
  nodes.Start();
  nodes.AwaitLeader();
  for (int turn = 0; turn < 20; ++turn) {
    const std::string value = std::to_string(turn);
    const api::Answer put = nodes.Put(turn % 3 + 1, "a/key", value);
    ASSERT_EQ(put.code, Code::kOk) << put.message;
    const api::RangePart part = RangeOf(nodes, (turn + 1) % 3 + 1, {.from = "a/", .to = "a0"});
    ASSERT_EQ(part.entries.size(), 1U);
    EXPECT_EQ(part.entries[0].value, value);
    EXPECT_GE(part.slot, put.slot);
  }
}

TEST(RangesTest, AStaleRangeNeedsNoMajorityAndALinearizableOneDoes) {
  Nodes nodes(3);
  nodes.Start();
  const NodeId leader = nodes.AwaitLeader();
  ASSERT_EQ(nodes.Put(leader, "key", "value").code, Code::kOk);
  for (NodeId id = 1; id <= 3; ++id) {
    if (id != leader) {
      nodes.Crash(id);
    }
  }
  EXPECT_EQ(RangeOf(nodes, leader, {.from = "key", .stale = true}).count, 1U);
  const api::ReplyBody refused = nodes.Call(leader, api::RangeCall{.from = "key"});
  ASSERT_TRUE(std::holds_alternative<api::Answer>(refused));
  EXPECT_EQ(std::get<api::Answer>(refused).code, Code::kUnavailable);
}

}  // namespace
}  // namespace cairn::node
