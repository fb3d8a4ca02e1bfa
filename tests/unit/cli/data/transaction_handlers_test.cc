#include <gtest/gtest.h>

#include "unit/cli/command_fixture.h"

namespace cairn::cli {
namespace {

using TransactionVerbsTest = CommandFixture;

TEST_F(TransactionVerbsTest, AFailureNamesTheVerbThatWasTyped) {
  fake_.SetAnswers([](const api::CallBody&) { return client::FakeCluster::NoMajority(); });
  EXPECT_EQ(Run({"del", "k/", "--prefix", "--config", File()}), 4);
  EXPECT_TRUE(err_.starts_with("cairn del: del was not applied: ")) << err_;
  EXPECT_EQ(Run({"cas", "k", "old", "new", "--config", File()}), 4);
  EXPECT_TRUE(err_.starts_with("cairn cas: cas was not applied: ")) << err_;

  fake_.SetAnswers([](const api::CallBody&) { return std::nullopt; });
  EXPECT_EQ(Run({"del", "k/", "--prefix", "--config", File()}), 5);
  EXPECT_TRUE(err_.starts_with("cairn del: the outcome of this del is unknown: ")) << err_;
}

TEST_F(TransactionVerbsTest, AWriteWhoseReadValuesAreLostExitsWith8) {
  fake_.SetAnswers([](const api::CallBody&) { return client::FakeCluster::Ok(11); });
  EXPECT_EQ(Run({"txn", "--config", File()}, "\nput a 1\n"), 0) << err_;
  EXPECT_EQ(Run({"txn", "--config", File()}, "\nput a 1\nget b\n"), 8) << err_;
  EXPECT_EQ(Run({"put", "a", "1", "--prev", "--config", File()}), 8) << err_;
  EXPECT_NE(err_.find("no longer available"), std::string::npos) << err_;
}

}  // namespace
}  // namespace cairn::cli
