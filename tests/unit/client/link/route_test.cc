#include "client/link/route.h"

#include <gtest/gtest.h>

#include "unit/client/fake_cluster.h"

namespace cairn::client {
namespace {

class RouteTest : public ::testing::Test {
 protected:
  RouteTest() {
    for (const config::NodeAddress& node : fake_.cluster.nodes) {
      links_.emplace(node.id, Link(node, &environment_, &view_));
    }
  }
  [[nodiscard]] Route MakeRoute() const { return {options_, &links_, &view_}; }
  /// The node refuses this client, and has already told it so.
  void Refuse(NodeId node, Code code, const std::string& why) {
    fake_.nodes.at(node).refuses = api::Answer{code, why, 0, "", 0};
    Link& link = links_.at(node);
    for (link.Greet(options_); link.PollGreeting(options_);) {
      (void)link.Receive(fake_.now + 10'000);
    }
  }

  FakeCluster fake_{3};
  Environment environment_ = fake_.MakeEnvironment();
  ClusterView view_;
  Options options_;
  Links links_;
};

TEST_F(RouteTest, ThePreferredNodeIsFirstThenWhoLeadsThenWhoAnsweredLast) {
  view_.last_good_node = 3;
  EXPECT_EQ(MakeRoute().First(), 3U);
  view_.leader = 2;
  EXPECT_EQ(MakeRoute().First(), 2U);
  options_.preferred = 1;
  EXPECT_EQ(MakeRoute().First(), 1U);
}

TEST_F(RouteTest, ANodeThatWasSilentIsPassedOver) {
  view_.leader = 2;
  links_.at(2).Silent();
  Route route = MakeRoute();
  EXPECT_EQ(route.First(), 1U);
  route.MarkTried(1);
  EXPECT_EQ(route.Next(1, 2), 3U) << "even if somebody says that it leads";
  fake_.now += 10 * kSecond;
  EXPECT_EQ(route.Next(1, 2), 2U);
}

TEST_F(RouteTest, WhoIsNamedAsLeaderIsNextAndEachIsAskedOnceARound) {
  Route route = MakeRoute();
  route.MarkTried(1);
  EXPECT_EQ(route.Next(1, 3), 3U);
  route.MarkTried(3);
  EXPECT_EQ(route.Next(3, 1), 2U) << "two nodes that name each other leave the third its turn";
  route.MarkTried(2);
  EXPECT_EQ(route.Next(2, 0), 3U) << "a new round";
  EXPECT_TRUE(route.IsUsable(1));
  EXPECT_EQ(route.tried(), (std::set<NodeId>{1, 2, 3}));
}

TEST_F(RouteTest, WhoWantsOneNodeOnlyIsSentToNoOther) {
  options_.preferred = 2;
  options_.only_preferred = true;
  links_.at(2).Silent();
  Route route = MakeRoute();
  EXPECT_EQ(route.First(), 2U);
  route.MarkTried(2);
  EXPECT_EQ(route.Next(2, 1), 2U);
}

TEST_F(RouteTest, ItIsHopelessWhenAllWereAskedAndEachRefusesForGood) {
  options_.preferred = 2;
  Route route = MakeRoute();
  for (const NodeId node : {1U, 2U, 3U}) {
    EXPECT_EQ(route.PermanentRefusal(), nullptr) << node;
    Refuse(node, Code::kUsage, node == 2 ? "the preferred one's reason" : "another version");
    route.MarkTried(node);
  }
  ASSERT_NE(route.PermanentRefusal(), nullptr);
  EXPECT_EQ(route.PermanentRefusal()->message(), "the preferred one's reason");
  EXPECT_EQ(route.DescribeRefusals(),
            "nodes 1 and 3 refuse: another version; node 2 refuses: the preferred one's reason; ");
  Refuse(3, Code::kUnavailable, "it mends its disk");
  EXPECT_EQ(route.PermanentRefusal(), nullptr) << "that passes";
}

}  // namespace
}  // namespace cairn::client
