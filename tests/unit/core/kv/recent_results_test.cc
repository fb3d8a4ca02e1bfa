#include "core/kv/recent_results.h"

#include <gtest/gtest.h>

#include <string>

#include "api/transaction_format.h"
#include "core/chain/block_format.h"
#include "core/kv/state_machine.h"

namespace cairn::kv {
namespace {

TEST(RecentResultsTest, DropsTheOldestWhenThereIsNoRoom) {
  RecentResults results(420);
  results.Add(1, 1, "12345");
  results.Add(1, 2, "12345");
  EXPECT_EQ(results.Find(1, 1), "12345");
  results.Add(2, 1, std::string(80, '1'));
  results.Trim();
  EXPECT_EQ(results.Find(1, 1), "");
  EXPECT_EQ(results.Find(1, 2), "12345");
  EXPECT_EQ(results.Find(2, 1).size(), 80U);
}

TEST(RecentResultsTest, KeepsTheNewestHoweverLongItIs) {
  RecentResults results(3);
  results.Add(1, 1, "12345");
  EXPECT_EQ(results.Find(1, 1), "12345");
  results.Add(1, 1, "67890");
  results.Trim();
  EXPECT_EQ(results.Find(1, 1), "67890");
}

TEST(RecentResultsTest, AllResultsOfTheLastBlockAreThereForItsAnswers) {
  MemoryTable table;
  StateMachine machine(&table, 100);
  std::vector<Request> requests = {{1, 1, 1, 0, Op::kPut, "large", std::string(1'000'000, 'v')}};
  const std::string get = api::EncodeTransaction({.then = {api::TxnGet{.keys = {"large", {}}}}});
  for (ClientId client = 2; client < 22; ++client) {
    requests.push_back({client, 1, 1, 0, Op::kTxn, {}, get});
  }
  machine.Apply(*chain::Seal(1, {}, 1, requests));
  EXPECT_FALSE(machine.ResultOf(2, 1).empty());
  machine.Apply(*chain::Seal(2, machine.applied_hash(), 2, {{1, 2, 2, 0, Op::kPut, "a", "1"}}));
  EXPECT_TRUE(machine.ResultOf(2, 1).empty());
  EXPECT_FALSE(machine.ResultOf(21, 1).empty());
}

}  // namespace
}  // namespace cairn::kv
