#include "core/replica/proofs/signer_history.h"

#include <gtest/gtest.h>

#include "tests/unit/core/chain/regroup_stage.h"

namespace cairn::replica {
namespace {

class SuccessionTest : public ::testing::Test {
 protected:
  /// Of a node that starts now, with these heads on its disk.
  [[nodiscard]] SignerHistory Started(const std::vector<std::string>& kept = {}) const {
    KnownHeads known =
        ReadSigners(stage_.list().last_slot, [this](Slot slot) { return stage_.At(slot); });
    known.kept = kept;
    return {std::move(known), stage_.size() - 1};
  }
  bool Keeps(SignerHistory& succession, const chain::RegroupStage::KeyNames& keys) const {
    return succession.TryKeep(stage_.SignedBy(keys), stage_.size() - 1);
  }

  chain::RegroupStage stage_;
};

TEST_F(SuccessionTest, ANewNodeFollowsTheKeptHeadsFromTheFirstList) {
  stage_.ReplaceAll();
  SignerHistory succession = Started();
  EXPECT_EQ(succession.regrouped_at(), 8U);
  EXPECT_FALSE(Keeps(succession, {"1b", "4", "5"}));
  for (const std::string& note : stage_.archive().heads) {
    EXPECT_TRUE(succession.NeedsKeptHead());
    EXPECT_TRUE(succession.TryKeep(note, stage_.size() - 1));
  }
  EXPECT_FALSE(succession.NeedsKeptHead());
  EXPECT_EQ(Started(stage_.archive().heads).KeptSize(), 9U);
}

// A node that has kept a head of the list in between could not go on with it.
TEST_F(SuccessionTest, AHeadNeedsAMajorityOfEachListThatItPasses) {
  stage_.Regroup({"1", "2", "3", "4"});
  const std::string between = stage_.SignedBy({"1", "2", "4"});
  stage_.Regroup({"1", "2", "3", "4", "5"});
  SignerHistory skipping = Started();
  EXPECT_FALSE(Keeps(skipping, {"1", "2", "5"}));
  EXPECT_TRUE(Keeps(skipping, {"1", "2", "4"}));
  EXPECT_EQ(Started({between, skipping.kept_heads().back().note}).kept_heads().size(), 2U);
}

TEST_F(SuccessionTest, ARemovedNodeSignsUntilAHeadCoversItsRemoval) {
  stage_.Regroup({"1", "2"});
  SignerHistory succession = Started();
  ASSERT_NE(succession.KeyAt(3, stage_.size()), nullptr);
  EXPECT_EQ(*succession.KeyAt(3, stage_.size()), chain::DerivePublicKey(chain::SeedOf("3")));
  EXPECT_EQ(succession.KeyAt(4, stage_.size()), nullptr);
  EXPECT_FALSE(Keeps(succession, {"1", "3"})) << "that is no majority of the new list";
  EXPECT_TRUE(Keeps(succession, {"1", "2"}));
  EXPECT_EQ(succession.KeyAt(3, stage_.size()), nullptr);
}

TEST_F(SuccessionTest, OnlyAFlaggedListNeedsNobodyToVouchForIt) {
  stage_.Regroup({"1", "4", "5"});
  SignerHistory regrouped = Started();
  EXPECT_FALSE(Keeps(regrouped, {"1", "4", "5"}));
  stage_.Recover({"1", "4", "5"});
  SignerHistory recovered = Started();
  EXPECT_TRUE(Keeps(recovered, {"4", "5"}));
}

TEST_F(SuccessionTest, NoFlippedBitOfAHeadIsKept) {
  stage_.Rekey("3b");
  const std::string intact = stage_.SignedBy({"1", "2", "3b"});
  const std::string without_third = stage_.SignedBy({"1", "2"});
  ASSERT_TRUE(Started().VerifyHead(intact).has_value());
  std::size_t repaired = 0;
  for (std::size_t at = 0; at < intact.size(); ++at) {
    std::string damaged = intact;
    damaged[at] ^= 1;
    const SignerHistory succession = Started({damaged});
    EXPECT_FALSE(succession.VerifyHead(damaged).has_value()) << at;
    for (const HeadToKeep& head : succession.kept_heads()) {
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
  SignerHistory empty = Started();
  EXPECT_EQ(empty.KeyChanges(), 0U);
  EXPECT_FALSE(Keeps(empty, keys));
  SignerHistory complete = Started(stage_.archive().heads);
  EXPECT_TRUE(Keeps(complete, keys));
}

}  // namespace
}  // namespace cairn::replica
