#include <gtest/gtest.h>

#include "client/library/library.h"
#include "tests/chain/proof_stage.h"
#include "tests/client/fake_cluster.h"

namespace cairn {
namespace {

using Outcome = Client::Outcome;

constexpr Slot kWritten = 25;

/// All writes are decided at one slot of a real chain.
class ReceiptTest : public ::testing::Test {
 protected:
  static const chain::ProofStage& Stage() {
    static const chain::ProofStage stage;
    return stage;
  }

  ReceiptTest() {
    for (auto& [id, node] : fake_.nodes) {
      node.formed = Stage().At(1).hash;
    }
    fake_.SetAnswers([this](const api::CallBody& call) -> api::ReplyBody {
      if (std::holds_alternative<api::RangeCall>(call)) {
        return api::RangePart{.entries = {{.key = "key 0", .slot = kWritten}}, .count = 1};
      }
      if (!std::holds_alternative<api::ReceiptCall>(call)) {
        return client::FakeCluster::Ok(kWritten);
      }
      const std::string head = Stage().HeadOf(30, {1, 4, 5});
      return majority_ ? api::ReplyBody(api::ProofFile{FormatProof(
                             ProveRequest(Stage().archive(), Stage().At(kWritten), 0, true, head)
                                 .value())})
                       : client::FakeCluster::NoMajority();
    });
  }

  std::atomic<bool> majority_ = true;
  client::FakeCluster fake_{3};
  Client client_{
      std::make_unique<Client::Impl>(fake_.cluster, client::Options{}, fake_.MakeEnvironment())};
};

TEST_F(ReceiptTest, WhoHasTheClusterKeyNeedsNoClusterToCheckAReceipt) {
  std::string of_put;
  std::string of_key;
  ASSERT_TRUE(client_.Put("key 0", "value", &of_put).ok());
  ASSERT_TRUE(client_.Receipt("key 0", &of_key).ok());
  for (const std::string& receipt : {of_put, of_key}) {
    Client::Proven proven;
    const Client::Reply checked =
        Client::CheckReceipt(receipt, Stage().trusted().cluster_key, &proven);
    ASSERT_TRUE(checked.ok()) << checked.message;
    EXPECT_EQ(proven.request.key, "key 0");
    EXPECT_EQ(proven.request.value, "value");
    EXPECT_EQ(proven.slot, kWritten);
    EXPECT_GT(proven.signed_at, 0U);
  }
}

TEST_F(ReceiptTest, AReceiptThatIsWrongSaysSo) {
  std::string receipt;
  ASSERT_TRUE(client_.Put("key 0", "value", &receipt).ok());
  Client::Proven proven;
  const std::string other = chain::OriginOf(Stage().At(5).hash);
  EXPECT_EQ(Client::CheckReceipt(receipt, other, &proven).outcome, Outcome::kIntegrity);
  EXPECT_EQ(Client::CheckReceipt(receipt, "cairn/", &proven).outcome, Outcome::kUsage);
  receipt[receipt.size() / 2] ^= 1;
  const std::string& key = Stage().trusted().cluster_key;
  EXPECT_EQ(Client::CheckReceipt(receipt, key, &proven).outcome, Outcome::kIntegrity);
  EXPECT_TRUE(proven.request.key.empty());
}

// Rule: what is said about a write does not depend on its receipt.
TEST_F(ReceiptTest, APutWithoutAReceiptIsStillAPut) {
  majority_ = false;
  std::string receipt = "old";
  const Client::Reply put = client_.Put("key 0", "value", &receipt);
  EXPECT_TRUE(put.ok());
  EXPECT_EQ(put.slot, kWritten);
  EXPECT_TRUE(receipt.empty());
  EXPECT_FALSE(put.message.empty());
  EXPECT_EQ(client_.Receipt("key 0", &receipt).outcome, Outcome::kUnavailable);
}

}  // namespace
}  // namespace cairn
