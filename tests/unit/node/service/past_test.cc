
#include <gtest/gtest.h>

#include "api/compaction.h"
#include "unit/node/fixture.h"

namespace cairn::node {
namespace {

using testing::Nodes;

api::RangePart PartOf(api::ReplyBody reply) {
  EXPECT_TRUE(std::holds_alternative<api::RangePart>(reply));
  return std::get<api::RangePart>(std::move(reply));
}

TEST(PastTest, AnyNodeTellsTheChangesSinceARevision) {
  Nodes nodes(3);
  nodes.Start();
  const NodeId leader = nodes.AwaitLeader();
  ASSERT_EQ(nodes.Put(leader, "a", "1").code, Code::kOk);
  const api::Answer second = nodes.Put(leader, "a", "2");
  for (NodeId id = 1; id <= 3; ++id) {
    // A node that has not yet applied the put waits for it.
    const api::RangePart part =
        PartOf(nodes.Call(id, api::RangeCall{.from = "a",
                                             .to = api::KeyAfter("a"),
                                             .view = api::View::kChanges,
                                             .revision = second.revision - 1,
                                             .wait_ms = 5'000}));
    ASSERT_EQ(part.entries.size(), 1U);
    EXPECT_EQ(part.entries[0].value, "2");
    EXPECT_EQ(part.entries[0].version, 2U);
    EXPECT_EQ(part.revision, second.revision);
  }
}

TEST(PastTest, AWatchWithoutChangesLearnsHowFarItHasCome) {
  Nodes nodes(1);
  nodes.Start();
  const NodeId leader = nodes.AwaitLeader();
  const api::Answer put = nodes.Put(leader, "other", "1");
  const api::RangePart part = PartOf(nodes.Call(
      leader, api::RangeCall{.from = "a", .to = "b", .view = api::View::kChanges, .wait_ms = 20}));
  EXPECT_TRUE(part.entries.empty());
  EXPECT_EQ(part.revision, put.revision);
}

TEST(PastTest, AWatchOfACompactedRevisionIsToldWhereItMayBegin) {
  Nodes nodes(1);
  nodes.Start();
  const NodeId leader = nodes.AwaitLeader();
  nodes.Put(leader, "a", "1");
  const Revision first = nodes.Put(leader, "a", "2").revision;
  nodes.Call(leader, api::Write{{77, 1, 1, 0, Op::kCompact, {}, api::EncodeCompaction(first)}});
  api::RangeCall watch{.view = api::View::kChanges};
  const auto refusal = std::get<api::Answer>(nodes.Call(leader, watch));
  EXPECT_EQ(refusal.code, Code::kCompacted);
  watch.revision = refusal.revision - 1;
  EXPECT_EQ(PartOf(nodes.Call(leader, watch)).entries.at(0).revision, first);
}

/// 300 keys with 100 versions each.
void StartWithALongChain(Nodes* nodes) {
  {
    testing::ChainMaker maker(nodes->DirectoryOf(1), nodes->cluster());
    for (int block = 0; block < 100; ++block) {
      std::vector<Request> puts;
      for (Sequence put = 1; put <= 300; ++put) {
        puts.push_back(
            testing::PutRequest(300 * maker.tip() + put, "key" + std::to_string(put), "v"));
      }
      maker.Add(std::move(puts));
    }
    maker.Write(maker.tip());
  }
  nodes->Start();
  nodes->AwaitLeader();
}

TEST(PastTest, AVersionIsReadFromItsOffsetInASmallOrALargeBlock) {
  const auto value_of = [](Slot slot, Sequence put) {
    return std::string(slot == 2 ? 500 : 3'000, static_cast<char>('a' + put));
  };
  Nodes nodes(1);
  testing::ChainMaker maker(nodes.DirectoryOf(1), nodes.cluster());
  for (const Slot slot : {2U, 3U}) {
    std::vector<Request> puts;
    for (Sequence put = 0; put < 20; ++put) {
      const Sequence sequence = 100 * slot + put;
      puts.push_back(testing::PutRequest(sequence, std::to_string(sequence), value_of(slot, put)));
    }
    maker.Add(std::move(puts));
  }
  maker.Write(maker.tip());
  nodes.Start();
  nodes.AwaitLeader();
  const storage::Ledger& ledger = nodes[1].ledger();
  for (const Slot slot : {2U, 3U}) {
    const Block& block = *maker.chain().at(slot);
    EXPECT_EQ(ledger.ReadUnverified(slot).value(), block.encoded);
    const api::RangePart part = PartOf(nodes.Call(
        1, api::RangeCall{.from = std::to_string(100 * slot + 7), .view = api::View::kVersions}));
    EXPECT_EQ(part.entries.at(0).value, value_of(slot, 7));
  }
}

TEST(PastTest, OtherQuestionsDoNotWaitForTheIndex) {
  Nodes nodes(1);
  StartWithALongChain(&nodes);
  const config::NodeAddress& address = *nodes.cluster().Find(1);
  const auto link =
      client::ClientLink::Open(address.host, address.client_port,
                               testing::GenesisOf(nodes.cluster())->hash, nodes.cluster().name)
          .value();
  ASSERT_TRUE(link->Send({1, api::RangeCall{.from = "key1", .view = api::View::kVersions}}).ok());
  ASSERT_TRUE(nodes.RunUntil([&] {
    EXPECT_FALSE(link->Receive(0).has_value());
    return std::filesystem::exists(nodes.DirectoryOf(1) + "/versions");
  }));
  ASSERT_TRUE(link->Send({2, api::StatusCall{}}).ok());
  std::optional<api::ClientReply> reply;
  ASSERT_TRUE(nodes.RunUntil([&] { return (reply = link->Receive(0)).has_value(); }));
  EXPECT_EQ(reply->id, 2U) << "the index was made first";
}

TEST(PastTest, AStoreThatHasNotChangedNeedsNoIndexToBeReadAtItsRevision) {
  Nodes nodes(1);
  nodes.Start();
  const NodeId leader = nodes.AwaitLeader();
  const api::Answer first = nodes.Put(leader, "a", "1");
  api::RangeCall then{.view = api::View::kAt, .revision = first.revision};
  const std::string index = nodes.DirectoryOf(leader) + "/versions";
  for (const bool changed : {false, true}) {
    const api::RangePart part = PartOf(nodes.Call(leader, then));
    ASSERT_EQ(part.entries.size(), 1U);
    EXPECT_EQ(part.entries[0].value, "1");
    EXPECT_EQ(part.revision, first.revision);
    EXPECT_EQ(std::filesystem::exists(index), changed);
    nodes.Put(leader, "a", "2");
  }
}

TEST(PastTest, ARevisionThatANodeHasReachedIsReadWithoutTheOthers) {
  Nodes nodes(3);
  nodes.Start();
  const NodeId leader = nodes.AwaitLeader();
  const api::Answer put = nodes.Put(leader, "a", "1");
  for (NodeId id = 1; id <= 3; ++id) {
    if (id != leader) {
      nodes.Crash(id);
    }
  }
  const api::RangePart part =
      PartOf(nodes.Call(leader, api::RangeCall{.view = api::View::kAt, .revision = put.revision}));
  ASSERT_EQ(part.entries.size(), 1U);
  EXPECT_EQ(part.entries[0].value, "1");
}

TEST(PastTest, AWatchThatWaitsIsToldTheChangeThatWakesIt) {
  Nodes nodes(1);
  nodes.Start();
  const NodeId leader = nodes.AwaitLeader();
  const api::Answer first = nodes.Put(leader, "a", "1");
  const config::NodeAddress& address = *nodes.cluster().Find(leader);
  auto link =
      client::ClientLink::Open(address.host, address.client_port,
                               testing::GenesisOf(nodes.cluster())->hash, nodes.cluster().name);
  ASSERT_TRUE(link.ok());
  client::ClientLink& client = *link.value();
  // Of one key, and of a range: they are kept in different places.
  for (const std::string& to : {api::KeyAfter("a"), std::string("c")}) {
    ASSERT_TRUE(client
                    .Send({to.size(), api::RangeCall{.from = "a",
                                                     .to = to,
                                                     .view = api::View::kChanges,
                                                     .revision = first.revision,
                                                     .wait_ms = 20'000}})
                    .ok());
  }
  ASSERT_TRUE(nodes.RunUntil([&client] {
    client.Flush();
    return client.unsent() == 0;
  }));
  for (int i = 0; i < 5; ++i) {
    nodes.Get(leader, "a");  // Meanwhile they begin to wait.
  }
  const api::Answer second = nodes.Put(leader, "a", "2");
  for (int i = 0; i < 2; ++i) {
    std::optional<api::ClientReply> reply;
    ASSERT_TRUE(nodes.RunUntil([&] { return (reply = client.Receive(0)).has_value(); }));
    const api::RangePart part = PartOf(std::move(reply->body));
    ASSERT_EQ(part.entries.size(), 1U);
    EXPECT_EQ(part.entries[0].value, "2");
    EXPECT_EQ(part.revision, second.revision);
  }
}

TEST(PastTest, ARevisionThatIsNotReachedIsAnError) {
  Nodes nodes(1);
  nodes.Start();
  const NodeId leader = nodes.AwaitLeader();
  const api::ReplyBody reply =
      nodes.Call(leader, api::RangeCall{.from = "a", .view = api::View::kAt, .revision = 1'000});
  ASSERT_TRUE(std::holds_alternative<api::Answer>(reply));
  EXPECT_EQ(std::get<api::Answer>(reply).code, Code::kFutureRevision);
}

}  // namespace
}  // namespace cairn::node
