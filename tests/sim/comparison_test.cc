// C1 to C3: nodes find a wrong state without a checkpoint or a proof (core/replica/state_comparison.h).

#include <gtest/gtest.h>

#include <algorithm>

#include "sim/load.h"
#include "sim/scenario.h"
#include "sim/wrong_states.h"

namespace cairn::sim {
namespace {

class ComparisonTest : public ::testing::Test {
 protected:
  ComparisonTest() {
    EXPECT_TRUE(cluster_.Form());
    world_.EndAllFaults();
    EXPECT_TRUE(cluster_.Writes(1, kSecond));
    world_.RunFor(2 * kSecond);
  }
  ~ComparisonTest() override { EXPECT_EQ(world_.failure(), std::nullopt); }

  [[nodiscard]] std::uint64_t Count(Situation situation) const {
    return world_.situations().count(static_cast<std::size_t>(situation));
  }
  [[nodiscard]] api::ComparisonStatus StatusOf(NodeId id) const {
    return world_.replica(id).comparison().Report();
  }
  [[nodiscard]] std::uint64_t Rebuilds() const { return Count(Situation::kOutvotedInComparison); }
  bool RebuildsWithin(Micros limit) {
    return world_.RunUntil([&] { return Rebuilds() > 0; }, limit);
  }
  /// Runs until a majority has confirmed each node's state, and no node reports a difference.
  bool AllAgreeWithin(Micros limit) {
    const auto agrees = [&](NodeId id) {
      return world_.Up(id) && StatusOf(id).confirmed == StatusOf(id).requested &&
             world_.replica(id).comparison().Differences().empty();
    };
    return world_.RunUntil([&] { return std::ranges::all_of(world_.ids(), agrees); }, limit);
  }
  [[nodiscard]] NodeId Follower() const { return cluster_.Except({world_.Leader()}).front(); }

  // Each write of a Load begins a session, so old sessions must give way at once.
  Scenario cluster_{{.nodes = 3, .session_rest = 0, .labour = {}}};
  World& world_ = cluster_.world;
};

TEST_F(ComparisonTest, ANodeThatStartsWithAWrongStateRebuildsIt) {
  const NodeId wrong = Follower();
  ASSERT_TRUE(world_.SpoilState(wrong));
  world_.RestartWithItsState(wrong);
  ASSERT_TRUE(world_.table(wrong).Get(kStrayRow));
  ASSERT_TRUE(RebuildsWithin(2 * kSecond));
  EXPECT_TRUE(AllAgreeWithin(5 * kSecond));
  EXPECT_FALSE(world_.table(wrong).Get(kStrayRow));
  EXPECT_EQ(Rebuilds(), 1U);
}

TEST_F(ComparisonTest, ALeaderWhoseWriteHasAnotherOutcomeStopsWithinASecond) {
  const std::uint64_t hashed = Count(Situation::kStateHashed);
  ASSERT_TRUE(world_.AddStrayKey(world_.Leader()));
  DeleteStrayKey(&world_);
  ASSERT_TRUE(RebuildsWithin(kSecond));
  // The leader did not wait for a round of its own, which takes long for a large state.
  EXPECT_LT(Count(Situation::kStateHashed), hashed + 3);
  EXPECT_TRUE(AllAgreeWithin(5 * kSecond));
}

TEST_F(ComparisonTest, AnotherOutcomeIsFoundUnderLoad) {
  const Load load(&world_, 4, 100);
  world_.RunFor(kSecond / 2);
  ASSERT_TRUE(world_.AddStrayKey(Follower()));
  DeleteStrayKey(&world_);
  EXPECT_TRUE(RebuildsWithin(2 * kSecond));
}

TEST_F(ComparisonTest, WholeStatesAreComparedUnderLoad) {
  const Load load(&world_, 4, 100);
  for (const NodeId id : {1, 2, 3}) {
    world_.RunFor(kSecond / 2);
    world_.Compare(id);
    EXPECT_TRUE(AllAgreeWithin(3 * kSecond));
  }
  ASSERT_TRUE(world_.SpoilState(2));
  world_.Compare(1);
  EXPECT_TRUE(RebuildsWithin(3 * kSecond));
}

TEST_F(ComparisonTest, AStateThatGoesWrongLaterIsFoundByTheNextRegularRound) {
  ASSERT_TRUE(AllAgreeWithin(5 * kSecond));
  const std::uint64_t hashed = Count(Situation::kStateHashed);
  ASSERT_TRUE(world_.SpoilState(world_.Leader()));
  world_.RunFor(500 * kSecond);
  EXPECT_EQ(Count(Situation::kStateHashed), hashed);
  EXPECT_GE(StatusOf(1).age, 500U);
  ASSERT_TRUE(RebuildsWithin(110 * kSecond));
  ASSERT_TRUE(AllAgreeWithin(5 * kSecond));
  EXPECT_LT(StatusOf(1).age, 10U);
}

TEST_F(ComparisonTest, TwoNodesThatDifferReportItAndKeepTheirStatesUntilTheThirdReturns) {
  world_.Kill(3);
  ASSERT_TRUE(world_.SpoilState(1));
  world_.Compare(2);
  const std::uint64_t hashed = Count(Situation::kStateHashed);
  world_.RunFor(60 * kSecond);
  EXPECT_TRUE(StatusOf(1).is_disputed);
  EXPECT_TRUE(StatusOf(2).is_disputed);
  EXPECT_EQ(Rebuilds(), 0U);
  EXPECT_LT(Count(Situation::kStateHashed), hashed + 20) << "the rounds back off";

  world_.Start(3);
  ASSERT_TRUE(RebuildsWithin(5 * kSecond));
  EXPECT_TRUE(AllAgreeWithin(5 * kSecond));
  EXPECT_FALSE(world_.table(1).Get(kStrayRow));
  EXPECT_EQ(Rebuilds(), 1U);
}

TEST_F(ComparisonTest, NodesWithDifferentBasesHaveEqualStates) {
  world_.HoldBase(1, 20 * kSecond);
  ASSERT_TRUE(world_.Prune(1, world_.decided(), [](const api::Answer& /*answer*/) {}));
  ASSERT_TRUE(world_.RunUntil([&] { return world_.disk(2).base_slot() > 0; }, 10 * kSecond));
  ASSERT_EQ(world_.disk(1).base_slot(), 0U);
  world_.Compare(1);
  EXPECT_TRUE(AllAgreeWithin(3 * kSecond));
  EXPECT_EQ(Rebuilds(), 0U);
}

}  // namespace
}  // namespace cairn::sim
