#include <gtest/gtest.h>

#include "base/text/json.h"
#include "cli/admin/admin_commands.h"
#include "unit/cli/command_fixture.h"

namespace cairn::cli {
namespace {

using client::FakeCluster;

/// Node 1 leads, slot 20 is decided, and a pruning makes slot 21 the base of all nodes at once.
class RetentionVerbsTest : public CommandFixture {
 protected:
  RetentionVerbsTest() {
    for (auto& [id, node] : fake_.nodes) {
      status_[id] = {.node = id,
                     .role = id == 1 ? api::NodeRole::kLeader : api::NodeRole::kFollower,
                     .ballot = {},
                     .promised = {},
                     .accepted = {},
                     .tip_hash = {},
                     .leader = 1,
                     .quorum = true,
                     .missing = {},
                     .words = {},
                     .speaks = kNewestVersion};
      node.answer = [this, at = id](const api::CallBody& body) { return Serve(at, body); };
    }
  }

  api::ReplyBody Serve(NodeId node, const api::CallBody& body) {
    if (std::holds_alternative<api::StatusCall>(body)) {
      api::StatusReport report;
      report.replica = status_.at(node);
      return report;
    }
    const auto* const order = std::get_if<api::ManageCall>(&body);
    if (order == nullptr) {
      api::RangePart part;
      part.slot = 20;
      return part;
    }
    orders_.push_back(*order);
    if (fake_.now < answers_from_) {
      return FakeCluster::Failed(Code::kUnavailable, "not yet");
    }
    for (auto& [id, status] : status_) {
      status.policy = order->policy;
      status.base = status.pruning_waits.empty() ? 21 : 0;
    }
    return FakeCluster::Ok(21);
  }

  int Cairn(std::vector<std::string> words, const std::string& input = "") {
    words.insert(words.end(), {"--config", File()});
    return Run(words, input);
  }
  [[nodiscard]] bool Said(const std::string& words) const {
    return (out_ + err_).find(words) != std::string::npos;
  }

  std::map<NodeId, api::ReplicaStatus> status_;
  std::vector<api::ManageCall> orders_;
  Micros answers_from_ = 0;
};

TEST_F(RetentionVerbsTest, APolicyIsShownAsItIsTyped) {
  ASSERT_EQ(Cairn({"retain"}), 0) << err_;
  EXPECT_EQ(out_, "retain all\n");
  EXPECT_TRUE(orders_.empty());
  for (const std::string word : {"compacted", "90s", "15m", "12h", "30d", "36500d", "all"}) {
    ASSERT_EQ(Cairn({"retain", word, "--drop-hashes", "--yes"}), 0) << err_;
    ASSERT_EQ(Cairn({"retain"}), 0) << err_;
    EXPECT_EQ(out_, "retain " + word + " --drop-hashes\n");
  }
  ASSERT_EQ(Cairn({"retain", "1h60m", "--json", "--yes"}), 0) << out_;
  EXPECT_TRUE(Said(R"("retain":"period","retain_seconds":7200,"drop_hashes":false})")) << out_;
}

TEST_F(RetentionVerbsTest, WhatIsNoPolicyIsNotSent) {
  for (const char* word : {"", "30", "d", "0s", "30 d", " 30d", "+30d", "30m1h", "3M", "1y", "none",
                           "36501d", "18446744073709551617s", "213503982334602d"}) {
    EXPECT_EQ(Cairn({"retain", word}), 2) << word;
  }
  EXPECT_EQ(Cairn({"retain", "--drop-hashes"}), 2);
  EXPECT_TRUE(fake_.order.empty());
}

TEST_F(RetentionVerbsTest, APruningNeedsTheNameOfTheCluster) {
  for (const char* typed : {"", "\n", "yes\n", "tes\n", "\ntest\n"}) {
    EXPECT_EQ(Cairn({"prune"}, typed), 2) << typed;
  }
  EXPECT_TRUE(fake_.order.empty());
  ASSERT_EQ(Cairn({"prune"}, "test\r\n"), 0) << err_;
  EXPECT_EQ(out_, "pruned the blocks below slot 21\n");
}

TEST_F(RetentionVerbsTest, ALongPruningRepeatsOneOrderAndShowsItsProgress) {
  answers_from_ = fake_.now + 60 * kSecond;
  status_[1].pending = status_[2].pending = 21;
  status_[2].pending_bytes = 1000;
  ASSERT_EQ(Cairn({"prune", "--yes"}), 0) << err_;
  EXPECT_EQ(err_,
            "cairn prune: requesting a checkpoint above slot 20\n"
            "cairn prune: 1 of 3 nodes have written the checkpoint of slot 21\n");
  ASSERT_GT(orders_.size(), 1U);
  EXPECT_EQ(orders_.front().slot, 20U);
  EXPECT_EQ(orders_.back(), orders_.front());
}

TEST_F(RetentionVerbsTest, NodesThatKeepTheirBlocksAreNamed) {
  status_[2].pruning_waits = "a backup";
  fake_.nodes[3].up = false;
  ASSERT_EQ(Cairn({"prune", "--yes"}), 8) << err_;
  EXPECT_TRUE(
      Said("the cluster has agreed to prune the blocks below slot 21\n"
           "node 2 prunes later: it waits for a backup\n"
           "node 3 prunes later: it does not answer\n"))
      << out_;
  ASSERT_EQ(Cairn({"prune", "--yes", "--json"}), 8) << out_;
  EXPECT_TRUE(Said(R"("base":21,"pending_nodes":[2,3],"message":"pruned values remain)")) << out_;
  ASSERT_EQ(Cairn({"prune", "--yes", "--json", "--no-wait"}), 0) << out_;
  EXPECT_TRUE(Said(R"("base":21,"pending_nodes":null})")) << out_;
}

TEST_F(RetentionVerbsTest, OnlyAnOrderThatWasNeverSentIsSurelyNotApplied) {
  answers_from_ = ~Micros{0};
  for (auto& [id, status] : status_) {
    status.quorum = false;
  }
  EXPECT_EQ(Cairn({"retain", "1d", "--yes"}), 5) << err_;
  EXPECT_EQ(Cairn({"prune", "--yes"}), 5) << err_;
  EXPECT_EQ(Cairn({"retain"}), 4) << err_;
  fake_.SetAnswers([](const api::CallBody&) { return FakeCluster::NoMajority(); });
  EXPECT_EQ(Cairn({"retain", "1d", "--yes"}), 4) << err_;
  EXPECT_EQ(Cairn({"prune", "--yes"}), 4) << err_;
}

TEST_F(RetentionVerbsTest, AnUpgradeChoosesTheNewestVersionThatTheNodesSupport) {
  for (auto& [id, node] : fake_.nodes) {
    node.welcome.speaks = status_[id].speaks = kSecondVersion;
  }
  EXPECT_EQ(Cairn({"upgrade", "--dry-run"}), 0) << err_;
  EXPECT_EQ(Cairn({"upgrade", "--dry-run", "--to", "3"}), 2) << err_;
  EXPECT_EQ(orders_.back().version, kFirstVersion) << "a dry run orders no new version";
  ASSERT_EQ(Cairn({"upgrade"}), 0) << err_;
  EXPECT_EQ(orders_.back().version, kSecondVersion) << "the newest version that they run";
}

}  // namespace
}  // namespace cairn::cli
