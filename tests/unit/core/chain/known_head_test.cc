#include "core/chain/known_head.h"

#include <gtest/gtest.h>

#include "tests/unit/base/common/contains.h"
#include "tests/unit/core/chain/proof_stage.h"
#include "tests/unit/core/chain/regroup_stage.h"

namespace cairn::chain {
namespace {

class KnownHeadTest : public testing::Test {
 protected:
  /// Both proofs must hold by themselves.
  static Result<VerifiedProof> Check(const Proof& known, const Proof& proof) {
    VerifiedProof proven = CheckProof(proof, ClaimedAnchors(proof)).value();
    const Status status =
        CheckAgainstKnownHead(CheckProof(known, ClaimedAnchors(known)).value(), proof, &proven);
    return status.ok() ? Result<VerifiedProof>(proven) : status;
  }
  static bool IsForged(const Proof& known, const Proof& proof) {
    return Contains(Check(known, proof).status().message(), "forged with retired keys");
  }
  [[nodiscard]] Proof WithoutLaterLists(const RegroupStage::KeyNames& keys) const {
    return ProveHead(BeforeRegrouping(stage_.archive()), *stage_.At(stage_.size() - 1), 0,
                     stage_.SignedBy(keys))
        .value();
  }

  RegroupStage stage_;
};

TEST_F(KnownHeadTest, RetiredKeysProveOnlyHeadsOfTheirOwnTime) {
  const Proof early = stage_.HeadProof({"1", "2"});
  stage_.ReplaceAll();
  const Proof known = stage_.HeadProof({"4", "5"});
  EXPECT_EQ(Check(known, early)->retired_at, 3U);
  EXPECT_EQ(Check(early, known)->retired_at, 0U);
  EXPECT_TRUE(IsForged(known, WithoutLaterLists({"1", "2"})));
  stage_.Put();
  EXPECT_TRUE(IsForged(known, WithoutLaterLists({"1", "2"})));
}

TEST_F(KnownHeadTest, UnderAHeadOfBothListsOnlyTheNewListSignsStatements) {
  stage_.Regroup({"1", "2", "3", "4"});
  const Proof known = stage_.HeadProof({"1", "2", "4"});
  const Proof for_old_client = WithoutLaterLists({"1", "2", "4"});
  EXPECT_TRUE(Check(known, for_old_client).ok());
  const Statement empty{.question = {.kind = Question::Kind::kEntries, .revision = 2},
                        .revision = 2};
  EXPECT_TRUE(Check(known, ProofStage::WithSigned(known, empty, {1, 2, 4})).ok());
  EXPECT_TRUE(IsForged(known, ProofStage::WithSigned(for_old_client, empty, {1, 2})));
}

TEST_F(KnownHeadTest, RetiredKeysCannotAppendAListOfTheirOwn) {
  stage_.ReplaceAll();
  const Proof known = stage_.HeadProof({"4", "5"});
  stage_.Regroup({"7"});
  EXPECT_TRUE(Check(known, stage_.HeadProof({"4", "5", "7"})).ok());
  EXPECT_TRUE(IsForged(known, stage_.HeadProof({"1", "2", "7"})));
}

TEST_F(KnownHeadTest, AGenuineProofMayPassTheKnownListWithoutItsMajority) {
  stage_.Regroup({"1", "2", "3", "4"});
  const Proof known = stage_.HeadProof({"1", "2", "4"});
  stage_.Regroup({"1", "2", "4"});
  EXPECT_TRUE(Check(known, stage_.HeadProof({"1", "2"})).ok());
}

TEST_F(KnownHeadTest, ListsThatARenewalLeavesOutAreNotTakenForInvented) {
  stage_.ReplaceAll();
  const Proof before = stage_.HeadProof({"4", "5"});
  stage_.Renew();
  const Proof after = stage_.HeadProof({"4", "5"});
  EXPECT_EQ(Check(after, before)->retired_at, 0U);
  EXPECT_EQ(Check(before, after)->abandoned_at, 0U);
}

}  // namespace
}  // namespace cairn::chain
