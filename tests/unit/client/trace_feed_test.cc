#include "client/trace_feed.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "unit/client/fake_cluster.h"

namespace cairn::client {
namespace {

using News = TraceFeed::Update;

/// Nodes that report one more event in each answer.
class TraceFeedTest : public ::testing::Test {
 protected:
  TraceFeedTest() {
    fake_.SetAnswers([this](const api::CallBody& body) -> std::optional<api::ReplyBody> {
      asked_.push_back(std::get<api::TraceCall>(body));
      return api::TracePart{.life = life_, .last = ++last_, .events = {api::TraceEvent{}}};
    });
  }

  /// Counts the news of this kind in some rounds.
  int Count(News::Kind kind, int rounds = 10) {
    int count = 0;
    for (int i = 0; i < rounds; ++i) {
      for (const News& news : feed_.Poll()) {
        count += news.kind == kind ? 1 : 0;
      }
    }
    return count;
  }

  FakeCluster fake_{2};
  std::uint64_t life_ = 77;
  std::uint64_t last_ = 100;
  std::vector<api::TraceCall> asked_;
  TraceFeed feed_{
      fake_.cluster, {1}, api::kTraceAll, fake_.MakeEnvironment(), fake_.MakeEnvironment().now()};
};

TEST_F(TraceFeedTest, EachQuestionGoesOnWhereTheLastAnswerEnded) {
  EXPECT_EQ(Count(News::Kind::kEvents, 3), 3);
  ASSERT_EQ(asked_.size(), 3U);
  EXPECT_LT(asked_[0].within, kSecond / 100) << "what was before is not told";
  EXPECT_EQ(asked_[1].after, 101U);
  EXPECT_EQ(asked_[1].life, 77U);
  EXPECT_EQ(asked_[2].after, 102U);
  EXPECT_TRUE(fake_.nodes[2].calls.empty()) << "node 2 was not asked for";
}

TEST_F(TraceFeedTest, ANodeThatComesUpLaterTellsOfItsStart) {
  fake_.nodes[1].up = false;
  EXPECT_EQ(Count(News::Kind::kEvents, 20), 0);
  EXPECT_EQ(Count(News::Kind::kUnreachable), 0) << "it has not answered yet";
  fake_.nodes[1].up = true;
  EXPECT_EQ(Count(News::Kind::kReachable), 1);
  EXPECT_GT(asked_.at(0).within, kSecond / 2);
}

TEST_F(TraceFeedTest, ANodeThatReadsTheFirstCallLateLeavesNothingOut) {
  const Micros began = fake_.now;
  constexpr Micros kDelay = 300'000;
  fake_.nodes[1].delay = kDelay;
  EXPECT_EQ(Count(News::Kind::kReachable, 30), 1);
  const auto continues = std::ranges::find(asked_, life_, &api::TraceCall::life);
  ASSERT_NE(continues, asked_.end());
  const auto first_used = static_cast<std::size_t>(continues - asked_.begin()) - 1;
  const Micros read_at = fake_.nodes[1].calls.at(first_used).first + kDelay;
  EXPECT_LE(read_at - asked_.at(first_used).within, began);
}

TEST_F(TraceFeedTest, ANodeThatGoesAndComesBackIsNewsOnceEach) {
  EXPECT_EQ(Count(News::Kind::kReachable), 1);
  fake_.nodes[1].up = false;
  EXPECT_EQ(Count(News::Kind::kUnreachable, 100), 1);
  fake_.nodes[1].up = true;
  EXPECT_EQ(Count(News::Kind::kReachable, 100), 1);
  EXPECT_EQ(Count(News::Kind::kUnreachable, 100), 0);
}

TEST_F(TraceFeedTest, ANodeThatStandsStillIsSilentOnceAndAskedAgain) {
  EXPECT_EQ(Count(News::Kind::kReachable), 1);
  fake_.nodes[1].mute = true;
  EXPECT_EQ(Count(News::Kind::kUnreachable, 100), 1);
  fake_.nodes[1].mute = false;
  EXPECT_EQ(Count(News::Kind::kReachable, 100), 1);
}

TEST_F(TraceFeedTest, ANodeThatRefusesIsNotAskedAgain) {
  fake_.nodes[1].refuses = api::Answer{Code::kUsage, "not you", 0, "", 0};
  EXPECT_EQ(Count(News::Kind::kRefused, 100), 1);
}

}  // namespace
}  // namespace cairn::client
