// Proofs of a cluster whose voters have come and gone.

#include <gtest/gtest.h>

#include "core/chain/recovery.h"
#include "tests/unit/core/chain/regroup_stage.h"

namespace cairn::chain {
namespace {

class RegroupTest : public ::testing::Test {
 protected:
  /// Of the put in block 1.
  Result<Proof> ReceiptBy(const RegroupStage::KeyNames& keys, const ProofSource& archive) const {
    return ProveRequest(archive, *stage_.At(1), 0, true, stage_.SignedBy(keys));
  }
  Proof ReceiptBy(const RegroupStage::KeyNames& keys) const {
    return ParseProof(FormatProof(ReceiptBy(keys, stage_.archive()).value())).value();
  }
  [[nodiscard]] TrustAnchors Accepting(Slot slot) const {
    return {stage_.origin(), {{slot, stage_.At(slot)->hash}}};
  }

  RegroupStage stage_;
};

TEST_F(RegroupTest, TheFirstKeyVerifiesAReceiptAfterAllNodesAreReplaced) {
  stage_.ReplaceAll();
  const Proof receipt = ReceiptBy({"1b", "5"});
  const Result<VerifiedProof> proven = CheckProof(receipt, stage_.trusted());
  ASSERT_TRUE(proven.ok()) << proven.status().message();
  EXPECT_EQ(proven->signers, RegroupStage::Named({"1b", "4", "5"}));
  EXPECT_TRUE(ClaimedAnchors(receipt).recoveries.empty()) << "a whole list is no recovery";
}

TEST_F(RegroupTest, RemovedNodesMakeNoMajority) {
  stage_.ReplaceAll();
  Proof receipt = ReceiptBy({"4", "5"});
  receipt.head = stage_.SignedBy({"1", "2", "3", "4"});
  EXPECT_EQ(CheckProof(receipt, stage_.trusted()).status().code(), Code::kIntegrity);
}

TEST_F(RegroupTest, AListCannotVouchForItself) {
  stage_.Regroup({"1", "4", "5"});
  EXPECT_EQ(ReceiptBy({"1", "4", "5"}, stage_.archive()).status().code(), Code::kUnavailable);
  Proof receipt = ReceiptBy({"1", "2", "4"});
  EXPECT_TRUE(CheckProof(receipt, stage_.trusted()).ok());
  receipt.head = stage_.SignedBy({"1", "4", "5"});
  const Status refused = CheckProof(receipt, stage_.trusted()).status();
  EXPECT_EQ(refused.code(), Code::kIntegrity);
  EXPECT_EQ(refused.message().find("--accept-recovery"), std::string::npos) << refused.message();
}

TEST_F(RegroupTest, AFlaggedRecoveryPassesOverListsAndMustBeNamed) {
  stage_.Regroup({"1", "2", "3", "4"});
  stage_.Rekey("4b");
  stage_.Recover({"5", "6"});
  const Proof receipt = ReceiptBy({"5", "6"});
  EXPECT_EQ(ClaimedAnchors(receipt).recoveries, Accepting(5).recoveries);
  EXPECT_TRUE(CheckProof(receipt, Accepting(5)).ok());
  const std::string why = CheckProof(receipt, stage_.trusted()).status().message();
  EXPECT_NE(why.find("add --accept-recovery 5:"), std::string::npos) << why;
}

// Against the first list of one node, each later list of version 2 would look like a recovery.
TEST_F(RegroupTest, AfterARegroupingOnlyTheFlagMakesARecovery) {
  const std::string one = EncodeSigners(2, RegroupStage::Named({"1b"}));
  SignerList alone{2, RegroupStage::Named({"1"})};
  EXPECT_TRUE(IsRecovery(alone, one));
  alone.regrouped = true;
  EXPECT_FALSE(IsRecovery(alone, one));
  EXPECT_TRUE(IsRecovery(alone, MakeRecoveryRequest(alone, RegroupStage::Named({"1b"})).value));
  EXPECT_FALSE(IsRecovery(alone, "malformed"));
}

TEST_F(RegroupTest, AProofHoldsWithAndWithoutARecoveryWhoseLostKeysAreBack) {
  stage_.Recover({"1", "2", "3", "4"});
  stage_.Keep({"1", "2", "4"});
  stage_.Regroup({"1", "2", "3", "4", "5"});
  stage_.Keep({"1", "2", "4"});
  stage_.Put();
  // A majority of the first list, and none of the recovery's.
  const Proof receipt = ReceiptBy({"1", "2", "5"});
  EXPECT_TRUE(CheckProof(receipt, stage_.trusted()).ok());
  EXPECT_TRUE(CheckProof(receipt, Accepting(3)).ok());
}

TEST_F(RegroupTest, AStoredProofThatEndsItsStepsBeforeTheFirstRegroupingVerifies) {
  stage_.Rekey("3b");
  stage_.Keep({"1", "2"});
  stage_.Regroup({"1", "2", "3b", "4"});
  stage_.Keep({"1", "2", "4"});
  stage_.Regroup({"2", "3b", "4"});
  stage_.Keep({"2", "3b", "4"});
  stage_.Put();
  const ProofSource older = BeforeRegrouping(stage_.archive());
  const Result<Proof> receipt = ReceiptBy({"2", "3b", "4"}, older);
  ASSERT_TRUE(receipt.ok()) << receipt.status().message();
  const Result<VerifiedProof> proven = CheckProof(receipt.value(), stage_.trusted());
  ASSERT_TRUE(proven.ok()) << proven.status().message();
  EXPECT_EQ(proven->signers, RegroupStage::Named({"1", "2", "3b"}));
  EXPECT_EQ(proven->head.head.size, stage_.size());
  EXPECT_EQ(ReceiptBy({"2", "4"}, older).status().code(), Code::kUnavailable);
}

TEST(RenewalTest, AProofWithMoreThanAThousandChangesOfKeysIsRead) {
  RegroupStage stage;
  RegroupStage::KeyNames keys = {"1", "2", "3"};
  stage.RotateKeys(1020, &keys);
  const Result<Proof> proof = ParseProof(FormatProof(stage.HeadProof(keys)));
  ASSERT_TRUE(proof.ok()) << proof.status().message();
  EXPECT_TRUE(CheckProof(proof.value(), stage.trusted()).ok());
}

TEST(RenewalTest, ProofsStartAtTheLastRenewalAndItsOwnProofAtTheOneBefore) {
  for (const bool regrouped : {false, true}) {
    RegroupStage stage;
    RegroupStage::KeyNames keys = {"1", "2", "3"};
    if (regrouped) {
      stage.Regroup(keys);
      stage.Keep(keys);
    }
    TrustAnchors before = stage.trusted();
    for (int round = 0; round < 3; ++round) {
      stage.RotateKeys(7, &keys);
      const Slot slot = stage.size();
      stage.Renew();
      stage.Keep(keys);
      const RecoveryId renewal{slot, stage.At(slot)->hash};
      EXPECT_EQ(stage.HeadProof(keys).legs.front().steps.size(), 2U);
      stage.RotateKeys(4, &keys);

      const Proof head = stage.HeadProof(keys);
      const TrustAnchors after{stage.origin(), {renewal}};
      EXPECT_EQ(FindRenewal(head), renewal);
      EXPECT_EQ(ClaimedAnchors(head).recoveries, after.recoveries);
      EXPECT_TRUE(CheckProof(head, after).ok());
      const std::string why = CheckProof(head, before).status().message();
      EXPECT_TRUE(why.ends_with("--accept-recovery " + FormatRecovery(renewal))) << why;

      const Proof voucher =
          ProveRequest(stage.archive(), *stage.At(slot), 0, true, stage.SignedBy(keys)).value();
      const Result<VerifiedProof> proven = CheckProof(voucher, before);
      ASSERT_TRUE(proven.ok()) << proven.status().message();
      EXPECT_EQ(proven->hash, renewal.second);
      before = after;
    }
  }
}

}  // namespace
}  // namespace cairn::chain
