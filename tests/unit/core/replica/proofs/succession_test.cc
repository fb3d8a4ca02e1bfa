#include "core/replica/proofs/succession.h"

#include <gtest/gtest.h>

#include "tests/unit/core/chain/regroup_stage.h"

namespace cairn::replica {
namespace {

class SuccessionTest : public ::testing::Test {
 protected:
  /// Of a node that starts now, with these heads on its disk.
  [[nodiscard]] Succession Started(const std::vector<std::string>& kept = {}) const {
    KnownHeads known =
        ReadSigners(stage_.list().last, [this](Slot slot) { return stage_.At(slot); });
    known.kept = kept;
    return {std::move(known), stage_.size() - 1};
  }
  bool Keeps(Succession& succession, const chain::RegroupStage::KeyNames& keys) const {
    return succession.Keep(stage_.SignedBy(keys), stage_.size() - 1);
  }

  chain::RegroupStage stage_;
};

TEST_F(SuccessionTest, ANewNodeFollowsTheKeptHeadsFromTheFirstList) {
  stage_.ReplaceAll();
  Succession succession = Started();
  EXPECT_EQ(succession.regrouped_at(), 8U);
  EXPECT_FALSE(Keeps(succession, {"1b", "4", "5"}));
  for (const std::string& note : stage_.archive().heads) {
    EXPECT_TRUE(succession.MustKeep());
    EXPECT_TRUE(succession.Keep(note, stage_.size() - 1));
  }
  EXPECT_FALSE(succession.MustKeep());
  EXPECT_EQ(Started(stage_.archive().heads).KeptSize(), 9U);
}

// A node that has kept a head of the list in between could not go on with it.
TEST_F(SuccessionTest, AHeadNeedsAMajorityOfEachListThatItPasses) {
  stage_.Regroup({"1", "2", "3", "4"});
  const std::string between = stage_.SignedBy({"1", "2", "4"});
  stage_.Regroup({"1", "2", "3", "4", "5"});
  Succession skipping = Started();
  EXPECT_FALSE(Keeps(skipping, {"1", "2", "5"}));
  EXPECT_TRUE(Keeps(skipping, {"1", "2", "4"}));
  EXPECT_EQ(Started({between, skipping.kept().back().note}).kept().size(), 2U);
}

TEST_F(SuccessionTest, ARemovedNodeSignsUntilAHeadCoversItsRemoval) {
  stage_.Regroup({"1", "2"});
  Succession succession = Started();
  ASSERT_NE(succession.KeyAt(3, stage_.size()), nullptr);
  EXPECT_EQ(*succession.KeyAt(3, stage_.size()), chain::PublicHalf(chain::SeedOf("3")));
  EXPECT_EQ(succession.KeyAt(4, stage_.size()), nullptr);
  EXPECT_FALSE(Keeps(succession, {"1", "3"})) << "that is no majority of the new list";
  EXPECT_TRUE(Keeps(succession, {"1", "2"}));
  EXPECT_EQ(succession.KeyAt(3, stage_.size()), nullptr);
}

TEST_F(SuccessionTest, OnlyAFlaggedListNeedsNobodyToVouchForIt) {
  stage_.Regroup({"1", "4", "5"});
  Succession regrouped = Started();
  EXPECT_FALSE(Keeps(regrouped, {"1", "4", "5"}));
  stage_.Recover({"1", "4", "5"});
  Succession recovered = Started();
  EXPECT_TRUE(Keeps(recovered, {"4", "5"}));
}

TEST_F(SuccessionTest, NoFlippedBitOfAHeadIsKept) {
  stage_.Rekey("3b");
  const std::string intact = stage_.SignedBy({"1", "2", "3b"});
  const std::string without_third = stage_.SignedBy({"1", "2"});
  ASSERT_TRUE(Started().HeadIfIntact(intact).has_value());
  std::size_t repaired = 0;
  for (std::size_t at = 0; at < intact.size(); ++at) {
    std::string damaged = intact;
    damaged[at] ^= 1;
    const Succession succession = Started({damaged});
    EXPECT_FALSE(succession.HeadIfIntact(damaged).has_value()) << at;
    for (const HeadToKeep& head : succession.kept()) {
      EXPECT_EQ(head.note, without_third) << at;
      ++repaired;
    }
  }
  EXPECT_GT(repaired, 0U);
}

// Otherwise the nodes would lose the heads that the proof of the renewal needs.
TEST_F(SuccessionTest, ANewNodeKeepsTheHeadsBeforeARenewal) {
  chain::RegroupStage::KeyNames keys = {"1", "2", "3"};
  stage_.RotateKeys(3, &keys);
  EXPECT_EQ(Started().KeyChanges(), 4U);
  stage_.Renew();
  Succession empty = Started();
  EXPECT_EQ(empty.KeyChanges(), 0U);
  EXPECT_FALSE(Keeps(empty, keys));
  Succession complete = Started(stage_.archive().heads);
  EXPECT_TRUE(Keeps(complete, keys));
}

}  // namespace
}  // namespace cairn::replica
