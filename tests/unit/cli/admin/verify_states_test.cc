#include "cli/admin/verify_states.h"

#include <gtest/gtest.h>

#include <functional>

#include "unit/client/fake_cluster.h"

namespace cairn::cli {
namespace {

class VerifyStatesTest : public ::testing::Test {
 protected:
  /// Changes a node's status, which has one open request. `poll` counts the node's replies from 0.
  using Script = std::function<void(std::uint64_t poll, api::StatusReport* report)>;

  VerifyStatesTest() {
    for (const NodeId node : {1, 2, 3}) {
      Play(node, [](std::uint64_t poll, api::StatusReport* report) {
        report->comparison.confirmed = poll < 3 ? 1 : 2;
      });
    }
  }
  void Play(NodeId node, const Script& script) {
    fake_.nodes[node].answer = [node, script, poll = std::uint64_t{0}](
                                   const api::CallBody& body) mutable -> api::ReplyBody {
      EXPECT_EQ(std::get<api::StatusCall>(body).compare, poll == 0);
      api::StatusReport report;
      report.replica.node = node;
      report.replica.quorum = true;
      report.comparison = {.requested = 2, .confirmed = 1};
      script(poll++, &report);
      return report;
    };
  }
  Result<std::vector<NodeId>> Verify() {
    client::Client client(fake_.cluster, {}, fake_.MakeEnvironment());
    return VerifyStates(&client, {1, 2, 3}, MembersFromIncarnations({{1, 11}, {2, 12}, {3, 13}}));
  }

  client::FakeCluster fake_{3};
};

TEST_F(VerifyStatesTest, AComparisonFromBeforeTheRequestDoesNotCount) {
  EXPECT_EQ(Verify().value(), (std::vector<NodeId>{1, 2, 3}));
  EXPECT_EQ(fake_.nodes[1].calls.size(), 4U);
}

TEST_F(VerifyStatesTest, ADifferenceFailsEvenIfTheNodeHasRebuiltItsStateMeanwhile) {
  Play(2, [](std::uint64_t poll, api::StatusReport* report) {
    report->comparison.differences = poll < 2 ? 5 : 6;
  });
  EXPECT_EQ(Verify().status().code(), Code::kIntegrity);
}

TEST_F(VerifyStatesTest, ANodeThatServesAndIsNeverConfirmedFails) {
  Play(3, [](std::uint64_t /*poll*/, api::StatusReport* /*report*/) {});
  EXPECT_EQ(Verify().status().code(), Code::kUnavailable);
}

TEST_F(VerifyStatesTest, OnlyAMinorityMayBeCutOff) {
  const Script cut_off = [](std::uint64_t /*poll*/, api::StatusReport* report) {
    report->replica.quorum = false;
  };
  Play(3, cut_off);
  EXPECT_EQ(Verify().value(), (std::vector<NodeId>{1, 2}));
  Play(1, [](std::uint64_t /*poll*/, api::StatusReport* r) { r->comparison.confirmed = 2; });
  Play(2, cut_off);
  Play(3, cut_off);
  EXPECT_EQ(Verify().status().code(), Code::kUnavailable);
}

TEST_F(VerifyStatesTest, ALargeStateMayTakeLongerThanTheTimeout) {
  Play(3, [](std::uint64_t poll, api::StatusReport* report) {
    report->comparison.hashed_bytes = poll % 1000;  // An earlier round is under way.
    report->comparison.confirmed = poll < 2000 ? 1 : 2;
  });
  EXPECT_EQ(Verify().value().size(), 3U);
}

TEST_F(VerifyStatesTest, RoundsThatNeverSucceedDoNotProlongTheWaitForEver) {
  Play(3, [](std::uint64_t poll, api::StatusReport* report) {
    report->comparison.hashed_bytes = poll % 100;
  });
  EXPECT_EQ(Verify().status().code(), Code::kUnavailable);
}

}  // namespace
}  // namespace cairn::cli
