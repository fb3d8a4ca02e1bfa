#include <gtest/gtest.h>

#include "base/common/coding.h"
#include "base/common/limits.h"
#include "core/chain/block_format.h"
#include "offline/backup_nodes.h"
#include "offline/item_fetcher.h"
#include "unit/client/fake_cluster.h"

namespace cairn::offline {
namespace {

class BlockFetchTest : public ::testing::Test {
 protected:
  static constexpr Slot kNewest = 400;

  /// Runs of small and of large blocks, so that replies end early.
  BlockFetchTest() {
    chain_ = {chain::MakeGenesis(config::ParametersOf(fake_.cluster))};
    for (Slot slot = 1; slot <= kNewest; ++slot) {
      const std::string value(slot % 100 >= 90 ? 150'000 : slot, 'v');
      chain_.push_back(
          chain::Seal(slot, chain_.back()->hash, 1000, {{7, slot, 1, 0, Op::kPut, "key", value}}));
    }
    fake_.SetAnswers([this](const api::CallBody& body) { return Serve(body); });
  }

  [[nodiscard]] api::BackupPart Serve(const api::CallBody& body) const {
    const auto& call = std::get<api::BackupCall>(body);
    Writer items;
    for (Slot slot = call.first; slot <= call.last && items.bytes().size() < kMaxCatchUpBytes;
         ++slot) {
      items.String(chain_.at(slot)->encoded);
    }
    return {items.Take()};
  }
  /// The node answers so from slot 200 on.
  void FailsLater(NodeId node, const std::optional<api::ReplyBody>& reply) {
    fake_.nodes[node].answer = [this, reply](const api::CallBody& body) {
      return std::get<api::BackupCall>(body).first < 200
                 ? std::optional<api::ReplyBody>(Serve(body))
                 : reply;
    };
  }
  Status FetchFrom(Slot first) {
    BlockFetcher fetch(&client_, [this] { return fake_.now; }, {2, 3, 1},
                       {.first = first, .parent = chain_[first]->header.parent, .last = kNewest});
    for (Slot slot = first; slot <= kNewest; ++slot) {
      const Result<const Block*> block = fetch.Next();
      if (!block.ok()) {
        return block.status();
      }
      EXPECT_TRUE(block.value()->encoded == chain_[slot]->encoded) << slot;
    }
    last_node_ = fetch.node();
    return Status::Ok();
  }

  client::FakeCluster fake_{3};
  client::Client client_{fake_.cluster, {}, fake_.MakeEnvironment()};
  std::vector<BlockPtr> chain_;
  NodeId last_node_ = 0;
};

TEST_F(BlockFetchTest, GetsAllBlocksFromOneNodeWithSeveralCallsAtATime) {
  constexpr Micros kRoundTrip = 50'000;
  fake_.nodes[2].delay = kRoundTrip;
  const Micros began = fake_.now;
  EXPECT_EQ(FetchFrom(0).message(), "");
  EXPECT_EQ(fake_.order, std::vector<NodeId>(fake_.order.size(), 2));
  EXPECT_LT(fake_.now - began, fake_.order.size() * kRoundTrip / 2);
  EXPECT_EQ(FetchFrom(kNewest).message(), "");
}

TEST_F(BlockFetchTest, GoesOnAtTheNextNodeWhateverTheFirstOneDoes) {
  const std::vector<std::optional<api::ReplyBody>> replies = {
      std::nullopt,
      client::FakeCluster::Failed(Code::kUnavailable, "behind"),
      client::FakeCluster::Failed(Code::kUsage, "no such verb"),
      api::FaultDone{},
      api::BackupPart{},
      api::BackupPart{"cut"},
      api::BackupPart{Writer().String("no block").Take()},
      api::BackupPart{Writer().String(chain_[5]->encoded).Take()}};
  for (const std::optional<api::ReplyBody>& reply : replies) {
    FailsLater(2, reply);
    EXPECT_EQ(FetchFrom(0).message(), "");
    EXPECT_EQ(last_node_, 3U);
  }
}

TEST_F(BlockFetchTest, GivesUpWithTheReasonOfEachNode) {
  fake_.nodes[1].up = false;
  FailsLater(2, client::FakeCluster::Failed(Code::kUnavailable, "behind"));
  FailsLater(3, api::BackupPart{Writer().String(chain_[5]->encoded).Take()});
  const Status status = FetchFrom(200);
  EXPECT_EQ(status.code(), Code::kIntegrity);
  EXPECT_EQ(status.message(),
            "no node sends the block at slot 200; node 1: it does not answer; node 2: behind; node "
            "3: its block does not link to the previous one; see `cairn status`, and try again");
}

TEST_F(BlockFetchTest, FollowersComeFirst) {
  const auto runs = [this](NodeId node, api::NodeRole role) {
    fake_.nodes[node].answer = [=](const api::CallBody& body) -> api::ReplyBody {
      if (std::holds_alternative<api::BackupCall>(body)) {
        return api::BackupPart{};
      }
      api::StatusReport report;
      report.replica.node = node;
      report.replica.role = role;
      report.replica.tip = kNewest;
      return report;
    };
  };
  const chain::Head head{"origin", kNewest + 1, {}};
  runs(1, api::NodeRole::kLeader);
  runs(2, api::NodeRole::kFollower);
  runs(3, api::NodeRole::kFollower);
  EXPECT_EQ(FindBackupNodes(&client_, {}, head)->order, (std::vector<NodeId>{2, 3, 1}));
}

TEST_F(BlockFetchTest, AFullBackupTakesTheBaseOfANodeThatIsUpToDate) {
  std::size_t released = 0;
  const auto runs = [&](NodeId node, Slot tip, Slot base) {
    fake_.nodes[node].answer = [=, &released](const api::CallBody& body) -> api::ReplyBody {
      if (const auto* call = std::get_if<api::BackupCall>(&body)) {
        released += call->step == api::BackupCall::Step::kDone && call->backup == 77 ? 1 : 0;
        return api::BackupPart{"", base, {}, 100};
      }
      api::StatusReport report;
      report.replica.node = node;
      report.replica.role = node == 1 ? api::NodeRole::kLeader : api::NodeRole::kFollower;
      report.replica.tip = tip;
      return report;
    };
  };
  const chain::Head head{"origin", kNewest + 1, {}};
  runs(1, kNewest, 300);
  runs(2, 150, 100);
  runs(3, kNewest, 200);
  const BackupNodes full = FindBackupNodes(&client_, {}, head).value();
  EXPECT_EQ(std::pair(full.base.slot, full.highest_base), std::pair(Slot{200}, Slot{300}));
  EXPECT_EQ(full.order, (std::vector<NodeId>{3, 2}));
  EXPECT_EQ(FindBackupNodes(&client_, {}, head, 300)->base.slot, 0U);
  EXPECT_EQ(FindBackupNodes(&client_, {}, head, 99, 77).status().code(), Code::kCompacted);
  EXPECT_EQ(released, 3U);
}

}  // namespace
}  // namespace cairn::offline
