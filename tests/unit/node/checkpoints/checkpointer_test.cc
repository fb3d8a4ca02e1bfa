#include "node/checkpoints/checkpointer.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "core/kv/store.h"
#include "storage/checkpoints/checkpoint_folder.h"
#include "unit/node/fixture.h"

namespace cairn::node {
namespace {

TEST(CheckpointerTest, EachNodeKeepsOneFileAndNoEffectsBelowItsBase) {
  testing::Nodes nodes(3);
  nodes.Start();
  const NodeId leader = nodes.AwaitLeader();
  for (const char* const value : {"1", "2"}) {
    nodes.Put(leader, "a", value);
    const Slot base = nodes.Prune(leader);
    for (NodeId id = 1; id <= 3; ++id) {
      ASSERT_TRUE(nodes.RunUntil([&] {
        return nodes[id].Report().replica.base == base &&
               storage::ListCheckpoints(nodes.DirectoryOf(id)).value() == std::vector{base} &&
               !nodes.memory(id).state->Get(kv::EffectsRecorder::RowKey(base));
      }));
      EXPECT_EQ(nodes[id].machine().Get("a")->value, value);
    }
  }
}

TEST(CheckpointerTest, ANodeWithAWrongStateFindsThatOutAndTakesTheStateOfTheQuorum) {
  testing::Nodes nodes(3);
  nodes.Start();
  const NodeId leader = nodes.AwaitLeader();
  const NodeId wrong = leader % 3 + 1;
  nodes.Put(leader, "a", "right");
  ASSERT_TRUE(nodes.RunUntil([&] { return nodes[wrong].machine().Get("a").has_value(); }));
  ASSERT_TRUE(nodes.RunUntil([&] { return nodes[wrong].Report().comparison.confirmed > 0; }));
  const std::string row = kv::kEntryPrefix + std::string("a");
  std::string record = nodes.memory(wrong).state->Get(row).value();
  record.back() ^= 1;
  nodes.memory(wrong).state->Put(row, record);

  // This policy takes a checkpoint at once. Nothing is pruned before the states are equal again.
  const api::ManageCall retain{.kind = api::ManageCall::Kind::kRetain,
                               .policy = {RetentionPolicy::Kind::kPeriod, 3600}};
  ASSERT_EQ(std::get<api::Answer>(nodes.Call(leader, retain)).code, Code::kOk);
  ASSERT_TRUE(nodes.RunUntil([&] { return nodes[leader].Report().replica.pending != 0; }));
  const Slot checkpoint = nodes[leader].Report().replica.pending;
  const auto restart_when_it_says = [&](const std::string& words) {
    ASSERT_TRUE(nodes.RunUntil([&] { return nodes[wrong].restart_reason().has_value(); }));
    EXPECT_NE(nodes[wrong].restart_reason()->find(words), std::string::npos);
    nodes.Crash(wrong);
    nodes.Start();
    ASSERT_TRUE(nodes.RunUntil([&] { return nodes[wrong].machine().Get("a").has_value(); }));
    EXPECT_EQ(nodes[wrong].machine().Get("a")->value, "right");
    EXPECT_EQ(nodes[wrong].Report().differed, checkpoint);
  };
  restart_when_it_says("differs");
  nodes.Prune(leader);
  restart_when_it_says("loads its state");
  EXPECT_EQ(nodes[wrong].ledger().base_digest(), nodes[leader].machine().retention().digest);
  EXPECT_EQ(nodes[leader].Report().differed, 0);

  std::filesystem::remove_all(nodes.DirectoryOf(wrong) + "/quarantine");
  EXPECT_TRUE(nodes.RunUntil([&] { return nodes[wrong].Report().differed == 0; }));
  EXPECT_FALSE(nodes[wrong].restart_reason().has_value());
}

}  // namespace
}  // namespace cairn::node
