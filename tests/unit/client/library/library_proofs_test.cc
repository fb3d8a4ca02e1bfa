#include <gtest/gtest.h>

#include "client/library/library.h"
#include "tests/unit/client/fake_cluster.h"
#include "tests/unit/core/chain/proof_stage.h"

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
      if (const auto* const asked = std::get_if<api::HeadCall>(&call)) {
        const api::EntriesQuery query = asked->entries.value_or(api::EntriesQuery{});
        return api::ProofFile{FormatProof(query.of_changes
                                              ? Stage().ProofOfChanges(query.offset != 0)
                                              : Stage().ProofOfEntries("key", "kez"))};
      }
      if (!std::holds_alternative<api::ReceiptCall>(call)) {
        return client::FakeCluster::Ok(kWritten);
      }
      outcomes_requested_ += std::get<api::ReceiptCall>(call).with_outcome ? 1 : 0;
      const std::string head = Stage().HeadOf(30, {1, 4, 5});
      return majority_ ? api::ReplyBody(api::ProofFile{FormatProof(
                             ProveRequest(Stage().archive(), Stage().At(proven_), 0, true, head)
                                 .value())})
                       : client::FakeCluster::NoMajority();
    });
  }

  std::atomic<Slot> proven_ = kWritten;
  std::atomic<bool> majority_ = true;
  std::atomic<int> outcomes_requested_ = 0;
  client::FakeCluster fake_{3};
  Client client_{client::MakeLibraryClient(&fake_)};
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

TEST_F(ReceiptTest, OtherValuesOfATransactionAreHiddenUnlessRequested) {
  proven_ = chain::ProofStage::kTransaction;
  for (const bool whole : {false, true}) {
    std::string receipt;
    ASSERT_TRUE(client_.Receipt("color", &receipt).ok());
    const chain::Proof proof = chain::ParseProof(receipt).value();
    EXPECT_TRUE(CheckProof(proof, Stage().trusted()).ok());
    EXPECT_EQ(proof.request->record.find("green") != std::string::npos, whole);
    client_.ShowWholeRequests(true);
  }
}

TEST_F(ReceiptTest, OutcomesAreRequestedUnlessOmitted) {
  for (const bool omit : {true, false}) {
    client_.OmitOutcomes(omit);
    std::string receipt;
    ASSERT_TRUE(client_.Put("key 0", "value", &receipt).ok());
    ASSERT_TRUE(client_.Receipt("key 0", &receipt).ok());
    EXPECT_EQ(outcomes_requested_, omit ? 0 : 2);
  }
}

TEST_F(ReceiptTest, AReceiptThatIsWrongSaysSo) {
  std::string receipt;
  ASSERT_TRUE(client_.Put("key 0", "value", &receipt).ok());
  Client::Proven proven;
  const std::string other = chain::MakeOrigin(Stage().At(5).hash);
  EXPECT_EQ(Client::CheckReceipt(receipt, other, &proven).outcome, Outcome::kIntegrity);
  EXPECT_EQ(Client::CheckReceipt(receipt, "cairn/", &proven).outcome, Outcome::kUsage);
  receipt[receipt.size() / 2] ^= 1;
  const std::string& key = Stage().trusted().cluster_key;
  EXPECT_EQ(Client::CheckReceipt(receipt, key, &proven).outcome, Outcome::kIntegrity);
  EXPECT_TRUE(proven.request.key.empty());
}

TEST_F(ReceiptTest, AnOutcomeIsReadOnlyFromAReceiptThatHasOne) {
  const std::string& key = Stage().trusted().cluster_key;
  Client::ProvenOutcome outcome;
  ASSERT_TRUE(
      Client::CheckOutcome(FormatProof(Stage().ReceiptWithOutcome()), key, {}, &outcome).ok());
  EXPECT_EQ(outcome.revision, 9U);
  ASSERT_EQ(outcome.changes.size(), 3U);
  EXPECT_EQ(outcome.changes[0].deleted, 70U);
  EXPECT_EQ(outcome.changes[1].value_hash, chain::Sha256("value").Hex());
  std::string old;
  ASSERT_TRUE(client_.Receipt("key 0", &old).ok());
  EXPECT_EQ(Client::CheckOutcome(old, key, {}, &outcome).outcome, Outcome::kUsage);
}

TEST_F(ReceiptTest, AProofOfEntriesMustAnswerTheQuestion) {
  std::vector<std::string> parts;
  ASSERT_EQ(client_.ProvePrefix("key", 0, &parts).revision, 9U);
  Client::ProvenEntries entries;
  ASSERT_TRUE(Client::CheckEntries(parts.at(0), Stage().trusted().cluster_key, {}, &entries).ok());
  EXPECT_TRUE(entries.is_newest);
  EXPECT_EQ(entries.items.at(0).value, "value");
  EXPECT_EQ(client_.ProvePrefix("key", 8, &parts).outcome, Outcome::kIntegrity);
  EXPECT_TRUE(parts.empty());
  std::string proof;
  EXPECT_EQ(client_.ProveKey("key", 0, &proof).outcome, Outcome::kIntegrity);
}

TEST_F(ReceiptTest, AProofOfChangesNeedsAllItsParts) {
  const std::string key = Stage().trusted().cluster_key;
  std::vector<std::string> parts;
  EXPECT_EQ(client_.ProveChanges("key", 3, 0, &parts).outcome, Outcome::kIntegrity);
  ASSERT_EQ(client_.ProveChanges("key", 0, 0, &parts).revision, 9U);
  Client::ProvenChanges changes;
  ASSERT_TRUE(Client::CheckChanges({parts.at(1), parts.at(0)}, key, {}, &changes).ok());
  EXPECT_EQ(changes.first_revision, 1U);
  EXPECT_TRUE(changes.is_newest);
  EXPECT_FALSE(changes.is_append_only);
  EXPECT_EQ(changes.items.at(0).value, "value");
  EXPECT_EQ(changes.items.at(1).value_hash, "");
  for (const auto& some : std::vector<std::vector<std::string>>{
           {}, {parts[0]}, {parts[1]}, {parts[0], parts[1], parts[1]}}) {
    EXPECT_EQ(Client::CheckChanges(some, key, {}, &changes).outcome, Outcome::kIntegrity);
  }
  Client::ProvenEntries entries;
  EXPECT_EQ(Client::CheckEntries(parts[0], key, {}, &entries).outcome, Outcome::kUsage);
}

TEST_F(ReceiptTest, DemandsAreCheckedAgainstAKnownHead) {
  const auto check = [](const Client::Demands& demands) {
    return Client::CheckDemands({FormatProof(Stage().ProofOfEntries("key", "kez"))},
                                Stage().trusted().cluster_key, {}, demands);
  };
  const std::string head = FormatProof(
      ProveHead(Stage().archive(), Stage().At(49), 0, Stage().HeadOf(50, {1, 4, 5})).value());
  EXPECT_TRUE(check({.newest = true, .prefix = "key", .absent = {"key 1"}}).ok());
  EXPECT_TRUE(check({.head = head}).ok());
  EXPECT_EQ(check({.head = head, .newest = true}).outcome, Outcome::kIntegrity);
  EXPECT_TRUE(check({.at = 9}).ok());
  EXPECT_EQ(check({.at = 8}).outcome, Outcome::kIntegrity);
  EXPECT_EQ(check({.head = ""}).outcome, Outcome::kIntegrity);
  EXPECT_EQ(check({.prefix = "k"}).outcome, Outcome::kIntegrity);
  EXPECT_EQ(check({.absent = {"key 0"}}).outcome, Outcome::kIntegrity);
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
