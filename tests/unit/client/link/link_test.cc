#include "client/link/link.h"

#include <gtest/gtest.h>

#include "unit/client/fake_cluster.h"

namespace cairn::client {
namespace {

class LinkTest : public ::testing::Test {
 protected:
  void Greet() {
    for (link_.Greet(options_); link_.PollGreeting(options_);) {
      (void)link_.Receive(fake_.now + 10'000);
    }
  }

  FakeCluster fake_{2};
  FakeNode& node_ = fake_.nodes.at(1);
  Environment environment_ = fake_.MakeEnvironment();
  ClusterView view_;
  Options options_;
  Link link_{fake_.cluster.nodes[0], &environment_, &view_};
};

TEST_F(LinkTest, AGreetingTellsWhatTheNodeKnowsOfTheCluster) {
  node_.welcome.leader = 2;
  EXPECT_FALSE(link_.greeted());
  Greet();
  EXPECT_TRUE(link_.greeted());
  EXPECT_TRUE(link_.refusal().ok());
  EXPECT_EQ(view_.decided, 10U);
  EXPECT_EQ(view_.leader, 2U);
  Greet();
  EXPECT_EQ(node_.hellos, 1) << "once is enough";
}

TEST_F(LinkTest, ARefusalEndsTheGreetingAndIsKept) {
  node_.refuses = api::Answer{Code::kUsage, "another version", 0, "", 0};
  Greet();
  EXPECT_FALSE(link_.greeted());
  EXPECT_EQ(link_.refusal().message(), "another version");
  EXPECT_EQ(node_.hellos, 1);
  node_.refuses.reset();
  Greet();
  EXPECT_TRUE(link_.greeted() && link_.refusal().ok());
}

TEST_F(LinkTest, SomebodyElseWhoAnswersIsNotGreeted) {
  node_.welcome.node = 2;
  Greet();
  EXPECT_FALSE(link_.greeted());
  EXPECT_EQ(link_.refusal().code(), Code::kUsage);
}

TEST_F(LinkTest, ANodeThatWasSilentIsQuietForAWhileAndGreetedAgain) {
  Greet();
  link_.Silent();
  EXPECT_FALSE(link_.greeted());
  EXPECT_TRUE(link_.IsQuiet());
  fake_.now += 10 * kSecond;
  EXPECT_FALSE(link_.IsQuiet());
  link_.Silent();
  Greet();
  EXPECT_FALSE(link_.IsQuiet()) << "it has answered";
}

TEST_F(LinkTest, AConnectionThatDoesNotStandIsWaitedForNoLongerThanThat) {
  node_.up = false;
  const Micros began = fake_.now;
  Greet();
  EXPECT_FALSE(link_.greeted());
  EXPECT_GE(fake_.now - began, options_.connect_timeout);
  EXPECT_LT(fake_.now - began, options_.hello_timeout);
}

TEST_F(LinkTest, EachConnectionIsToldWhichClusterIsMeant) {
  Hash formed;
  formed.bytes[0] = 0xab;
  ASSERT_TRUE(link_.Send(api::Hello{}).ok());
  EXPECT_EQ(fake_.meant_for, std::nullopt) << "nobody knows yet";
  view_.formed = formed;
  for (int connection = 1; connection <= 2; ++connection) {
    ASSERT_TRUE(link_.Send(api::Hello{}).ok());
    EXPECT_EQ(fake_.meant_for, formed) << connection;
    fake_.meant_for.reset();
    ASSERT_TRUE(link_.Send(api::Hello{}).ok());
    EXPECT_EQ(fake_.meant_for, std::nullopt) << "once is enough";
    link_.Close();
  }
}

TEST_F(LinkTest, CallsThatGreetAtOnceShareOneHello) {
  for (int call = 0; call < 3; ++call) {
    link_.Greet(options_);
    EXPECT_TRUE(link_.PollGreeting(options_));
  }
  EXPECT_EQ(node_.hellos, 1);
}

}  // namespace
}  // namespace cairn::client
