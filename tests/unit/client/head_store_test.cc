#include "client/head_store.h"

#include <gtest/gtest.h>

#include <fstream>
#include <iterator>

#include "tests/unit/base/common/contains.h"
#include "tests/unit/core/chain/proof_stage.h"
#include "tests/unit/core/chain/regroup_stage.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::client {
namespace {

using chain::ProofStage;

class HeadMemoryTest : public testing::Test {
 protected:
  static const ProofStage& Honest() {
    static const ProofStage stage;
    return stage;
  }

  /// What a cluster with this history answers to "your newest head, and its root at that size".
  Status Meet(const ProofStage& stage, std::uint64_t size, std::uint64_t since) {
    const chain::Proof proof =
        ProveHead(stage.archive(), stage.At(size - 1), since, stage.HeadOf(size, {1, 4, 5}))
            .value();
    return memory_.Update(proof, CheckProof(proof, Honest().trusted()).value());
  }

  const storage::TempDirectory directory_;
  const HeadStore memory_{directory_.Sub("heads")};
};

TEST_F(HeadMemoryTest, ItGoesForwardOnly) {
  EXPECT_TRUE(Meet(Honest(), 30, 0).ok());
  EXPECT_TRUE(Meet(Honest(), 30, 0).ok());
  EXPECT_EQ(Meet(Honest(), 35, 0).code(), Code::kUsage);
  EXPECT_TRUE(Meet(Honest(), 35, 30).ok());
  const Status behind = Meet(Honest(), 30, 0);
  EXPECT_EQ(behind.code(), Code::kUnavailable);
  EXPECT_TRUE(Contains(behind, "30 blocks, and you have seen one of 35")) << behind.message();
  EXPECT_TRUE(Meet(Honest(), 38, 35).ok());
}

TEST_F(HeadMemoryTest, ARewrittenHistoryIsRefusedAndTheEvidenceIsKept) {
  const ProofStage rewritten("rewritten");
  ASSERT_TRUE(Meet(Honest(), 30, 0).ok());
  const Status forked = Meet(rewritten, 38, 30);
  EXPECT_EQ(forked.code(), Code::kIntegrity);
  const std::string path =
      directory_.Sub("heads") + "/" + Honest().trusted().cluster_key.substr(6) + "/fork-30-38";
  EXPECT_TRUE(Contains(forked, path)) << forked.message();
  std::ifstream file(path, std::ios::binary);
  EXPECT_TRUE(chain::ParseFork(std::string(std::istreambuf_iterator<char>(file), {})).ok());
  EXPECT_TRUE(Meet(Honest(), 38, 30).ok());  // what was remembered is still there
}

// Otherwise a rewritten history would be taken for that of a new cluster.
TEST_F(HeadMemoryTest, WhatIsRememberedAndCantBeReadIsAnError) {
  ASSERT_TRUE(Meet(Honest(), 30, 0).ok());
  const std::string path =
      directory_.Sub("heads") + "/" + Honest().trusted().cluster_key.substr(6) + "/head";
  for (const char* const damage : {"", "no proof"}) {
    std::ofstream(path) << damage;
    const Status status = Meet(Honest(), 35, 30);
    EXPECT_EQ(status.code(), Code::kOther);
    EXPECT_TRUE(Contains(status, path)) << status.message();
  }
}

TEST_F(HeadMemoryTest, TheKeyOfAClusterIsThatOfItsFirstUse) {
  const Hash formed = chain::Sha256("block 1");
  const std::string file = FormatProof(
      ProveHead(Honest().archive(), Honest().At(29), 0, Honest().HeadOf(30, {1, 4, 5})).value());
  EXPECT_EQ(memory_.LoadClusterKey(formed).value(), "");
  const auto first = memory_.Verify(formed, {}, file);
  ASSERT_TRUE(first.ok()) << first.status().message();
  EXPECT_TRUE(first->first_use);
  EXPECT_EQ(memory_.LoadClusterKey(formed).value(), Honest().trusted().cluster_key);
  const auto second = memory_.Verify(formed, {}, file);
  ASSERT_TRUE(second.ok()) << second.status().message();
  EXPECT_FALSE(second->first_use);
  const chain::TrustAnchors other{chain::MakeOrigin(formed), {}};
  EXPECT_EQ(memory_.Verify(formed, other, file).status().code(), Code::kIntegrity);
}

TEST_F(HeadMemoryTest, ARecoveryIsAcceptedOnce) {
  const ProofStage& stage = Honest();
  const std::string head = stage.HeadOf(100, {1, 2, 3});
  const std::string file = FormatProof(ProveHead(stage.archive(), stage.At(99), 0, head).value());
  EXPECT_FALSE(memory_.Verify({}, stage.trusted(), file).ok());
  const auto accepted = memory_.Verify({}, stage.WithRecovery(), file);
  ASSERT_TRUE(accepted.ok()) << accepted.status().message();
  ASSERT_TRUE(memory_.Update(accepted->proof, accepted->verified).ok());
  EXPECT_EQ(memory_.HeadSize(stage.trusted().cluster_key), 100U);
  EXPECT_TRUE(memory_.Verify({}, stage.trusted(), file).ok());
}

TEST_F(HeadMemoryTest, AHeadOfOtherMembersReplacesTheOldOneInItsFile) {
  chain::RegroupStage stage;
  const auto take = [&](const chain::Proof& proof) {
    return memory_.Update(proof, CheckProof(proof, stage.trusted()).value());
  };
  const chain::Proof first = stage.HeadProof({"1", "2"});
  ASSERT_TRUE(take(first).ok());
  const std::string path = memory_.HeadPath(stage.origin());
  stage.ReplaceAll();
  ASSERT_TRUE(take(stage.HeadProof({"4", "5"}, 3)).ok());
  EXPECT_EQ(memory_.HeadSize(stage.origin()), stage.size());
  EXPECT_EQ(take(first).code(), Code::kUnavailable);
  EXPECT_EQ(memory_.HeadPath(stage.origin()), path);
}

TEST_F(HeadMemoryTest, TheFileHeadV4OfAnEarlierReleaseIsReadAndContinued) {
  chain::RegroupStage stage;
  const auto take = [&](const chain::Proof& proof) {
    return memory_.Update(proof, CheckProof(proof, stage.trusted()).value());
  };
  ASSERT_TRUE(take(stage.HeadProof({"1", "2"})).ok());
  stage.ReplaceAll();
  const Slot size = stage.size();
  std::ofstream(memory_.HeadPath(stage.origin()) + "-v4")
      << FormatProof(stage.HeadProof({"4", "5"}));
  EXPECT_EQ(memory_.HeadSize(stage.origin()), size);
  stage.Put();
  ASSERT_TRUE(take(stage.HeadProof({"4", "5"}, size)).ok());
  EXPECT_EQ(memory_.HeadSize(stage.origin()), size + 1);
}

TEST_F(HeadMemoryTest, WithoutADirectoryEveryHeadIsTaken) {
  const HeadStore none("");
  const chain::Proof proof =
      ProveHead(Honest().archive(), Honest().At(29), 0, Honest().HeadOf(30, {1, 4, 5})).value();
  EXPECT_TRUE(none.Update(proof, CheckProof(proof, Honest().trusted()).value()).ok());
}

}  // namespace
}  // namespace cairn::client
