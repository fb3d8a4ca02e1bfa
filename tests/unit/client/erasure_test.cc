#include "client/erasure.h"

#include <gtest/gtest.h>

#include "unit/client/fake_cluster.h"

namespace cairn::client {
namespace {

class AwaitErasureTest : public ::testing::Test {
 protected:
  /// The node has this note until then.
  void SetNote(NodeId node, api::NoteCode code, const std::string& files, Micros until) {
    fake_.nodes[node].answer = [this, code, files, until](const api::CallBody&) {
      api::StatusReport report;
      if (fake_.now < until) {
        report.AddNote(code, files);
      }
      return api::ReplyBody(report);
    };
  }
  std::vector<LeftoverFiles> Await(const std::vector<UnprunedNode>& unpruned = {}) {
    Client client(fake_.cluster, {}, fake_.MakeEnvironment());
    return AwaitErasure(client, unpruned, [](const std::string&) {});
  }

  static constexpr Micros kForever = ~Micros{0};
  FakeCluster fake_{2};
};

TEST_F(AwaitErasureTest, WaitsForAnErasureAndReturnsTheLeftovers) {
  const Micros end = fake_.now + 30 * kSecond;
  SetNote(1, api::NoteCode::kErasing, "state/7.sst", end);
  SetNote(2, api::NoteCode::kLeftovers, "quarantine", kForever);
  const std::vector<LeftoverFiles> leftovers = Await();
  EXPECT_GE(fake_.now, end);
  ASSERT_EQ(leftovers.size(), 1U);
  EXPECT_EQ(leftovers[0].node, 2U);
  EXPECT_EQ(leftovers[0].files, "quarantine");
}

TEST_F(AwaitErasureTest, NamesAStalledErasureAndANodeThatStops) {
  SetNote(1, api::NoteCode::kErasing, "state/7.sst", kForever);
  fake_.nodes[2].up = false;
  const std::vector<LeftoverFiles> leftovers = Await();
  ASSERT_EQ(leftovers.size(), 2U);
  EXPECT_TRUE(leftovers[0].files.starts_with("state/7.sst: ")) << leftovers[0].files;
  EXPECT_EQ(Await({{.node = 2}}).size(), 1U) << "an unpruned node is reported as that";
}

}  // namespace
}  // namespace cairn::client
