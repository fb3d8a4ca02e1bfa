#include "core/chain/audit.h"

#include <gtest/gtest.h>

#include "tests/unit/base/common/contains.h"
#include "tests/unit/core/chain/regroup_stage.h"

namespace cairn::chain {
namespace {

/// These tests show that nodes make the proofs that an audit needs. Forgeries are in tests/proofs.
class AuditTest : public testing::Test {
 protected:
  void KeepFile(const RegroupStage::KeyNames& keys) {
    const Proof head = stage_.HeadProof(keys);
    trusted_.kept_proof =
        std::make_shared<VerifiedProof>(CheckProof(head, ClaimedAnchors(head)).value());
  }
  [[nodiscard]] Proof ProveAfter(const RegroupStage::KeyNames& keys, KeptTiles tiles = {}) const {
    ProofSource archive = stage_.archive();
    archive.after = trusted_.kept_proof->head.head.size;
    archive.tiles = std::move(tiles);
    const Proof proof =
        ProveHead(archive, *stage_.At(stage_.size() - 1), 0, stage_.SignedBy(keys)).value();
    return ParseProof(FormatProof(proof)).value();
  }
  [[nodiscard]] Result<VerifiedProof> Check(const Proof& proof) const {
    return Audit(trusted_).Check(proof);
  }

  RegroupStage stage_;
  TrustAnchors trusted_ = stage_.trusted();
};

TEST_F(AuditTest, ANodeDoesNotPassTheKeptListWithoutItsMajority) {
  stage_.Regroup({"1", "2", "3", "4"});
  stage_.Keep({"1", "2", "4"});
  KeepFile({"1", "2", "4"});
  stage_.Regroup({"1", "2", "4"});
  stage_.Keep({"1", "2", "4"});
  stage_.Put();
  const Proof shortest = stage_.HeadProof({"1", "2"}, trusted_.kept_proof->head.head.size);
  EXPECT_TRUE(
      Contains(Check(shortest).status().message(), "keys of slot 3 confirms the keys of slot 4"));
  const Result<VerifiedProof> proven = Check(ProveAfter({"1", "2"}));
  ASSERT_TRUE(proven.ok()) << proven.status().message();
  EXPECT_EQ(proven->continuation->kept_list.nodes, (std::vector<NodeId>{1, 2, 3, 4}));
  EXPECT_EQ(proven->continuation->smallest_list->slot, 4U);
}

TEST_F(AuditTest, ProofsCarryTheListsAcrossRenewals) {
  RegroupStage::KeyNames keys{"1", "2", "3"};
  for (int renewal = 0; renewal < 3; ++renewal) {
    stage_.RotateKeys(4, &keys);
    KeepFile(keys);
    for (int later = 0; later < 2; ++later) {
      stage_.RotateKeys(3, &keys);
      stage_.Renew();
      stage_.Keep(keys);
      stage_.Put();
      const Result<VerifiedProof> proven = Check(ProveAfter(keys));
      EXPECT_TRUE(proven.ok()) << proven.status().message();
      EXPECT_TRUE(Contains(
          Check(stage_.HeadProof(keys, trusted_.kept_proof->head.head.size)).status().message(),
          "lacks the keys"));
    }
  }
}

TEST_F(AuditTest, AnAcceptedRecoveryConfirmsNothing) {
  KeepFile({"1", "2"});
  stage_.Recover({"1r", "2r", "3r"});
  const Proof proof = ProveAfter({"1r", "2r"});
  trusted_.recoveries = ClaimedAnchors(proof).recoveries;
  EXPECT_TRUE(CheckProof(proof, trusted_).ok());
  EXPECT_TRUE(Contains(Check(proof).status().message(), "start a new audit"));

  KeepFile({"1r", "2r"});
  trusted_.recoveries.clear();
  stage_.Put();
  EXPECT_TRUE(Check(ProveAfter({"2r", "3r"})).ok());
}

TEST_F(AuditTest, ADroppedPathMustBeAcceptedByItsSize) {
  while (stage_.size() < 600) {
    stage_.Put();
    if (stage_.size() == 300) {
      KeepFile({"1", "2"});
    }
  }
  const Proof proof = ProveAfter({"1", "2"}, KeptTiles(2, {}, 599));
  EXPECT_TRUE(Contains(Check(proof).status().message(), "--accept-unlinked 300"));
  trusted_.unlinked_sizes = {300};
  EXPECT_EQ(Check(proof)->continuation->unlinked_sizes, std::vector<std::uint64_t>{300});
  EXPECT_TRUE(Check(ProveAfter({"1", "2"}))->continuation->unlinked_sizes.empty());
}

}  // namespace
}  // namespace cairn::chain
