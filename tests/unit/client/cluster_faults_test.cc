#include "client/cluster_faults.h"

#include <gtest/gtest.h>

#include "unit/client/fake_cluster.h"

namespace cairn::client {
namespace {

/// Each of the three nodes reports a slow disk.
class ClusterFaultsTest : public ::testing::Test {
 protected:
  ClusterFaultsTest() {
    for (NodeId node = 1; node <= 3; ++node) {
      fake_.nodes[node].answer = [this, node](const api::CallBody& body) -> api::ReplyBody {
        if (std::holds_alternative<api::FaultCall>(body)) {
          healed_.push_back(node);
          return api::FaultDone{"done"};
        }
        api::StatusReport report;
        report.replica.node = node;
        report.AddNote(api::NoteCode::kSlowDisk, "slow");
        return report;
      };
    }
  }

  FakeCluster fake_{3};
  Client client_{fake_.cluster, {}, fake_.MakeEnvironment()};
  std::vector<NodeId> healed_;
};

TEST_F(ClusterFaultsTest, HealWaitsForASlowNodeAndSkipsADeadOne) {
  fake_.nodes[2].delay = 2 * kSecond;
  fake_.nodes[3].up = false;
  EXPECT_EQ(Heal(client_).status().message(), "");
  EXPECT_EQ(healed_, (std::vector<NodeId>{1, 2}));
}

TEST_F(ClusterFaultsTest, HealReportsAFrozenNodeAndStillHealsTheOthers) {
  fake_.nodes[1].mute = true;
  EXPECT_EQ(Heal(client_).status().code(), Code::kUnavailable);
  EXPECT_EQ(healed_, (std::vector<NodeId>{2, 3}));
}

TEST_F(ClusterFaultsTest, ANodeThatIsDownDoesNotHideALostReply) {
  for (const NodeId running : {1U, 2U}) {
    for (auto& [id, node] : fake_.nodes) {
      node.up = id == running;
    }
    fake_.nodes[running].answer = [running](const api::CallBody& body) {
      api::StatusReport report;
      report.replica.node = running;
      return std::holds_alternative<api::FaultCall>(body) ? std::nullopt
                                                          : std::optional<api::ReplyBody>(report);
    };
    EXPECT_EQ(Partition(client_, {1, 2}).status().code(), Code::kUnknownOutcome) << running;
  }
}

}  // namespace
}  // namespace cairn::client
