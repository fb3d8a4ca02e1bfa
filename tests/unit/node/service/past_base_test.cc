#include <gtest/gtest.h>

#include "unit/node/fixture.h"

namespace cairn::node {
namespace {

/// A single node whose base moves while it runs.
class PastWithBaseTest : public ::testing::Test {
 protected:
  PastWithBaseTest() {
    nodes_.Start();
    nodes_.AwaitLeader();
  }

  /// Asks again while the node makes its index.
  std::vector<std::string> Values(const api::RangeCall& call) {
    api::ReplyBody reply;
    do {
      reply = nodes_.Call(1, call);
    } while (std::holds_alternative<api::Answer>(reply) &&
             std::get<api::Answer>(reply).code == Code::kUnavailable);
    std::vector<std::string> values;
    for (const api::Entry& entry : std::get<api::RangePart>(reply).entries) {
      values.push_back(entry.value);
    }
    return values;
  }

  testing::Nodes nodes_{1};
};

TEST_F(PastWithBaseTest, ThePastFollowsTheBaseAndARestart) {
  using Texts = std::vector<std::string>;
  const api::RangeCall versions{.from = "a", .view = api::View::kVersions};
  nodes_.Put(1, "a", "1");
  const Revision first = nodes_.Put(1, "a", "2").revision;
  nodes_.Prune(1);
  nodes_.Put(1, "a", "3");
  EXPECT_EQ(Values(versions), (Texts{"3", "2"}));
  EXPECT_EQ(Values({.view = api::View::kAt, .revision = first}), Texts{"2"});

  const Revision second = nodes_.Put(1, "a", "4").revision;
  const Slot base = nodes_.Prune(1);
  nodes_.Put(1, "a", "5");
  const kv::Table& state = *nodes_.memory(1).state;
  ASSERT_TRUE(nodes_.RunUntil([&] { return !state.Get(kv::EffectsRecorder::RowKey(base)); }));
  for (int life = 0; life < 2; ++life) {
    EXPECT_EQ(Values(versions), (Texts{"5", "4"}));
    api::RangeCall watch{
        .view = api::View::kChanges, .revision = second - 1, .is_continuation = true};
    const auto refusal = std::get<api::Answer>(nodes_.Call(1, watch));
    EXPECT_EQ(refusal.code, Code::kCompacted);
    EXPECT_EQ(refusal.revision, second + 1);
    watch.revision = second;
    EXPECT_EQ(Values(watch), (Texts{"5"}));
    nodes_.Crash(1);
    nodes_.Start();
    nodes_.AwaitLeader();
  }
  EXPECT_FALSE(std::filesystem::exists(nodes_.DirectoryOf(1) + "/quarantine"));
}

}  // namespace
}  // namespace cairn::node
