#include "node/door/native/old_clients.h"

#include <gtest/gtest.h>

#include "api/transaction_format.h"
#include "base/common/limits.h"
#include "base/common/retention.h"
#include "core/chain/block_format.h"

namespace cairn::door {
namespace {

TEST(OldClientsTest, TheChainEndsBeforeABlockWithAnAuthor) {
  const Request plain{.client = 1, .sequence = 1, .key = "k"};
  Request authored = plain;
  authored.author = {{1}};
  const BlockPtr first = chain::Seal(2, {}, 0, {plain});
  const BlockPtr second = chain::Seal(3, first->hash, 0, {plain, authored});
  const auto blocks = [](std::vector<BlockPtr> all) {
    return std::get<api::ChainPart>(ForOldClient({.blocks = std::move(all)})).blocks;
  };
  EXPECT_EQ(blocks({first, second}), std::vector{first});
  EXPECT_TRUE(blocks({}).empty());
  EXPECT_EQ(std::get<api::Answer>(ForOldClient({.blocks = {second}})).code, Code::kUsage);
}

TEST(OldClientsTest, TheRecordsOfPruningAreHiddenBelowVersionThree) {
  const api::ChainPart part{.blocks = {chain::Seal(2, {}, 0, {RetainRequest({}), SkipRequest(7)})}};
  const auto shown = [&part](ClusterVersion speaks) {
    return std::get<api::ChainPart>(InOlderTerms({.max_version = speaks}, part).value())
        .blocks.at(0);
  };
  EXPECT_FALSE(InOlderTerms({.max_version = kNewestVersion}, part));
  EXPECT_EQ(shown(kThirdVersion)->requests, part.blocks[0]->requests);
  const BlockPtr block = shown(kSecondVersion);
  EXPECT_EQ(block->requests.at(0).op, Op::kHidden);
  EXPECT_EQ(block->requests.at(1).op, Op::kSkip);
}

TEST(OldClientsTest, AClientOfVersionFourSeesTheUpgradeToVersionFive) {
  const api::ChainPart part{.blocks = {chain::Seal(2, {}, 0, {VersionRequest(kFifthVersion)})}};
  EXPECT_FALSE(InOlderTerms({.max_version = kFourthVersion}, part));
}

class FirstVersionClientTest : public ::testing::Test {
 protected:
  [[nodiscard]] api::Answer AnswerTo(const api::ReplyBody& body) const {
    return std::get<api::Answer>(InOlderTerms(to_, body).value());
  }

  ReturnAddress to_{.max_version = kFirstVersion};
  api::Entry small_{.key = "small", .value = std::string(kMaxValueBytesAtFirst, 'v')};
  api::Entry large_{.key = "large", .value = std::string(kMaxValueBytesAtFirst + 1, 'v')};
};

TEST_F(FirstVersionClientTest, ALargeValueMakesAReadTooLarge) {
  const api::Answer large{Code::kOk, {}, 3, large_.value, 0};
  EXPECT_FALSE(InOlderTerms({}, large));
  EXPECT_FALSE(InOlderTerms(to_, api::Answer{Code::kOk, {}, 3, small_.value, 0}));
  EXPECT_FALSE(InOlderTerms(to_, api::RangePart{.entries = {small_}}));
  EXPECT_EQ(AnswerTo(large).code, Code::kTooLarge);
  EXPECT_EQ(AnswerTo(api::RangePart{.entries = {small_, large_}}).code, Code::kTooLarge);
  EXPECT_EQ(AnswerTo(api::RangePart{.entries = {small_}, .previous = {large_}}).code,
            Code::kTooLarge);
}

TEST_F(FirstVersionClientTest, ATransactionIsTooLargeOnlyIfItWroteNothing) {
  const api::Transaction transaction{.then = {api::TxnPut{.key = "large", .previous = true}},
                                     .otherwise = {api::TxnGet{.keys = {"large", {}}}}};
  to_.txn_writes =
      WritingBranches(api::Write{{.op = Op::kTxn, .value = api::EncodeTransaction(transaction)}});
  const auto answer = [this](Code code) {
    return AnswerTo(api::Answer{
        code, {}, 3, api::EncodeResult({code == Code::kOk, {{.entries = {large_}}}}), 0});
  };
  EXPECT_EQ(answer(Code::kConditionFailed).code, Code::kTooLarge);
  EXPECT_EQ(answer(Code::kOk).code, Code::kOk);
  EXPECT_EQ(api::DecodeResult(answer(Code::kOk).value).value(),
            (api::TxnResult{true, {{.more = true}}}));
}

TEST_F(FirstVersionClientTest, NewerRequestsAreHiddenAndTheBlockStillVerifies) {
  const BlockPtr block = chain::Seal(2, {}, 0,
                                     {{.key = "secret"},
                                      VersionRequest(kSecondVersion),
                                      {.key = "k", .value = large_.value},
                                      {.key = "k"}});
  const BlockPtr for_its_key =
      chain::Mask(block, [](const Request& request) { return request.key != "secret"; });
  const api::ReplyBody reply = InOlderTerms(to_, api::ChainPart{.blocks = {for_its_key}}).value();
  const Result<BlockPtr> seen =
      chain::DecodeMasked(std::get<api::ChainPart>(reply).blocks.at(0)->encoded);
  ASSERT_TRUE(seen.ok()) << seen.status().message();
  EXPECT_EQ(seen.value()->hash, block->hash);
  for (std::size_t i = 0; i < 4; ++i) {
    EXPECT_EQ(seen.value()->requests.at(i).op, i < 3 ? Op::kHidden : Op::kPut) << i;
  }
}

}  // namespace
}  // namespace cairn::door
