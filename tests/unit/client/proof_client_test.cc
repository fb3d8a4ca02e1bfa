#include "client/proof_client.h"

#include <gtest/gtest.h>

#include "tests/unit/base/common/contains.h"
#include "tests/unit/client/fake_cluster.h"
#include "tests/unit/core/chain/proof_stage.h"
#include "tests/unit/core/chain/regroup_stage.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::client {
namespace {

using chain::ProofStage;

/// A cluster that shows one of two histories, up to some size.
class ProofClientTest : public ::testing::Test {
 protected:
  static const ProofStage& Honest() {
    static const ProofStage stage;
    return stage;
  }

  void Show(const ProofStage& stage, std::uint64_t size) {
    for (auto& [id, node] : fake_.nodes) {
      node.formed = stage.At(1).hash;
    }
    fake_.SetAnswers([&stage, size](const api::CallBody& call) -> api::ReplyBody {
      const std::string note = stage.HeadOf(size, {1, 4, 5});
      const auto* head = std::get_if<api::HeadCall>(&call);
      const Slot slot = head != nullptr ? head->slot : std::get<api::ReceiptCall>(call).slot;
      if (slot >= size) {
        return FakeCluster::Failed(Code::kUnavailable, "this node has not reached the slot");
      }
      return api::ProofFile{FormatProof(
          head != nullptr
              ? ProveHead(stage.archive(), stage.At(size - 1), head->older, note).value()
              : ProveRequest(stage.archive(), stage.At(slot), 0, true, note).value())};
    });
  }

  /// Each command of a person is a client of its own.
  template <typename Call>
  Result<HeadStore::CheckedProof> Ask(const Call& call, chain::TrustAnchors trusted = {}) {
    Environment environment = fake_.MakeEnvironment();
    environment.heads_at = directory_.Sub("heads");
    Client client(fake_.cluster, {}, std::move(environment));
    ProofClient proofs(&client, std::move(trusted));
    return call(proofs);
  }
  Result<HeadStore::CheckedProof> AskHead() {
    return Ask([](ProofClient& proofs) { return proofs.GetHead(0); });
  }

  const storage::TempDirectory directory_;
  FakeCluster fake_{3};
};

TEST_F(ProofClientTest, ANewerHeadContinuesTheRememberedOne) {
  Show(Honest(), 30);
  const auto first = AskHead();
  ASSERT_TRUE(first.ok()) << first.status().message();
  EXPECT_TRUE(first->first_use);
  Show(Honest(), 38);
  const auto second = AskHead();
  ASSERT_TRUE(second.ok()) << second.status().message();
  EXPECT_FALSE(second->first_use);
  EXPECT_EQ(second->proof.older.size, 30U);
}

TEST_F(ProofClientTest, AClusterThatHidesTheEndOfItsHistoryIsNotBelieved) {
  Show(Honest(), 38);
  ASSERT_TRUE(AskHead().ok());
  Show(Honest(), 30);
  EXPECT_EQ(AskHead().status().code(), Code::kUnavailable);
}

TEST_F(ProofClientTest, ARewrittenHistoryIsRefusedWithHeadsAndReceipts) {
  const ProofStage rewritten("rewritten");
  Show(Honest(), 30);
  ASSERT_TRUE(AskHead().ok());
  Show(rewritten, 38);
  EXPECT_EQ(AskHead().status().code(), Code::kIntegrity);
  Show(rewritten, 30);
  const auto receipt =
      Ask([](ProofClient& proofs) { return proofs.GetReceipt(api::ReceiptCall{.slot = 25}); });
  EXPECT_EQ(receipt.status().code(), Code::kIntegrity);
}

TEST_F(ProofClientTest, ANodeThatIgnoresTheKeptFileIsReported) {
  Show(Honest(), 30);
  const Result<HeadStore::CheckedProof> kept = AskHead();
  ASSERT_TRUE(kept.ok()) << kept.status().message();
  Show(Honest(), 40);
  const Status status =
      Ask([](ProofClient& proofs) { return proofs.GetHeadSince(0, 0); },
          {.cluster_key = "", .kept_proof = std::make_shared<chain::VerifiedProof>(kept->verified)})
          .status();
  EXPECT_EQ(status.code(), Code::kIntegrity);
  EXPECT_TRUE(Contains(status.message(), "it was not made after")) << status.message();
}

TEST_F(ProofClientTest, TheKeyInTheClusterFileCounts) {
  Show(Honest(), 30);
  fake_.cluster.cluster_key = chain::MakeOrigin(Honest().At(5).hash);
  EXPECT_EQ(AskHead().status().code(), Code::kIntegrity);
}

/// A cluster that has renewed its keys twice.
class RenewedClusterTest : public ProofClientTest {
 protected:
  RenewedClusterTest() {
    for (int round = 0; round < 2; ++round) {
      stage_.RotateKeys(5, &keys_);
      stage_.Renew();
      stage_.Keep(keys_);
    }
    fake_.cluster.cluster_key = stage_.origin();
    fake_.SetAnswers([this](const api::CallBody& call) -> api::ReplyBody {
      if (const auto* head = std::get_if<api::HeadCall>(&call)) {
        return api::ProofFile{FormatProof(stage_.HeadProof(keys_, head->older))};
      }
      const Slot slot = std::min(std::get<api::ReceiptCall>(call).slot, newest_proven_);
      return api::ProofFile{FormatProof(
          ProveRequest(stage_.archive(), *stage_.At(slot), 0, true, stage_.SignedBy(keys_))
              .value())};
    });
  }

  chain::RegroupStage stage_;
  chain::RegroupStage::KeyNames keys_ = {"1", "2", "3"};
  Slot newest_proven_ = 100;  // The receipt of a later slot shows this one.
};

TEST_F(RenewedClusterTest, AClientConfirmsEachRenewalWithTheKeysBeforeIt) {
  const std::string value =
      chain::FormatRecovery({stage_.size() - 1, stage_.At(stage_.size() - 1)->hash});
  for (int run = 0; run < 2; ++run) {
    const auto head = AskHead();
    ASSERT_TRUE(head.ok()) << head.status().message();
    EXPECT_TRUE(head->notices.ends_with("--accept-recovery " + value)) << head->notices;
  }
}

TEST_F(RenewedClusterTest, ARenewalThatTheEarlierKeysDidNotSignIsRefused) {
  stage_.Recover({"1x", "2x", "3x"});
  keys_ = {"1x", "2x", "3x"};
  stage_.Keep(keys_);
  stage_.Renew();
  stage_.Keep(keys_);
  EXPECT_EQ(AskHead().status().code(), Code::kIntegrity);
}

TEST_F(RenewedClusterTest, TheProofOfAnotherBlockConfirmsNothing) {
  newest_proven_ = 8;  // the first renewal
  EXPECT_EQ(AskHead().status().code(), Code::kIntegrity);
}

}  // namespace
}  // namespace cairn::client
