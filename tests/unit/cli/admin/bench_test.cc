// What `cairn bench` refuses before its load. process/bench_test.py has its runs.

#include "cli/admin/bench.h"

#include <gtest/gtest.h>

#include "unit/cli/command_fixture.h"

namespace cairn::cli {
namespace {

class BenchTest : public CommandFixture {
 protected:
  BenchTest() {
    for (auto& [id, node] : fake_.nodes) {
      node.delay = 10'000;
    }
    Lead(1, client::FakeCluster::Ok(11));
  }

  /// All nodes say that this one leads, and answer everything else like this.
  void Lead(NodeId leader, const api::ReplyBody& answer) {
    for (auto& [id, node] : fake_.nodes) {
      node.answer = [self = id, leader, answer](const api::CallBody& body) {
        if (std::holds_alternative<api::RangeCall>(body)) {
          return api::ReplyBody(api::RangePart{.slot = 10, .revision = 1});
        }
        if (!std::holds_alternative<api::StatusCall>(body)) {
          return answer;
        }
        api::StatusReport report;
        report.replica.node = self;
        report.replica.role = self == leader ? api::NodeRole::kLeader : api::NodeRole::kFollower;
        report.replica.leader = leader;
        report.replica.quorum = true;
        return api::ReplyBody(report);
      };
    }
  }
  int RunHere(std::vector<std::string> words) {
    words.insert(words.begin(),
                 {"bench", "--config", File(), "--warmup", "0.1", "--seconds", "0.1", "--keep"});
    return Run(words);
  }
};

TEST_F(BenchTest, NodesThatRefuseTheClientAreNamedAndNotCountedAsSilent) {
  for (auto& [id, node] : fake_.nodes) {
    node.speaks_as = id % 3 + 1;
  }
  EXPECT_EQ(RunHere({}), ExitCode(Code::kUsage));
  EXPECT_NE(err_.find("node 2 answers in place of node 1 (127.0.0.1:5001)"), std::string::npos)
      << err_;
}

TEST_F(BenchTest, ANodeThatIsNotThereIsAUsageErrorThatNamesThoseThatAre) {
  EXPECT_EQ(RunHere({"--node", "4"}), 2);
  EXPECT_NE(err_.find("nodes 1, 2 and 3"), std::string::npos) << err_;
  EXPECT_EQ(RunHere({"--node", "2x"}), 2);
}

TEST_F(BenchTest, WithoutAnyNodeItDoesNotBegin) {
  for (auto& [id, node] : fake_.nodes) {
    node.up = false;
  }
  EXPECT_EQ(RunHere({"--node", "all", "--op", "get"}), 4);
  EXPECT_NE(err_.find("nodes 1, 2 and 3 did not answer"), std::string::npos) << err_;
}

TEST_F(BenchTest, WrongWordsAreRefused) {
  EXPECT_EQ(RunHere({"--op", "delete"}), 2);
  EXPECT_EQ(RunHere({"--clients", "0"}), 2);
  EXPECT_EQ(RunHere({"--clients", "4,x"}), 2);
  EXPECT_EQ(RunHere({"--rate", "-1"}), 2);
  EXPECT_EQ(RunHere({"--value-size", "1589249"}), 2);
  EXPECT_EQ(RunHere({"--keys", "0"}), 2);
}

}  // namespace
}  // namespace cairn::cli
