#include "node/faults/fault_injector.h"

#include <gtest/gtest.h>

#include "tests/unit/base/common/contains.h"
#include "tests/unit/node/fixture.h"

namespace cairn::node {
namespace {

using testing::Nodes;
using Kind = api::FaultCall::Kind;

class StopsTest : public ::testing::Test {
 protected:
  void Start(NodeId count) {
    nodes_.emplace(count);
    nodes_->Start();
    ASSERT_NE(nodes_->AwaitLeader(), 0U);
  }
  Result<std::string> Do(Kind kind, std::uint32_t ms = 0, NodeId peer = 0) {
    return (*nodes_)[1].faults().Inject({kind, 0, peer, ms});
  }
  std::string Notes() {
    std::string text;
    for (const std::string& note : (*nodes_)[1].Report().notes) {
      text += note + "\n";
    }
    return text;
  }

  std::optional<Nodes> nodes_;
};

TEST_F(StopsTest, EachIsShownUntilItsOppositeEndsIt) {
  struct Pair {
    Kind begin;
    std::uint32_t ms;
    Kind end;
    const char* shown;
  };
  Start(2);
  for (const Pair& pair :
       {Pair{Kind::kDelay, 50, Kind::kDelay, "to node 2 50 ms (delay 0 ends it)\n"},
        {Kind::kHoldAccepted, 0, Kind::kRelease, "holds back each Accepted (release ends it)\n"},
        {Kind::kHoldPromise, 0, Kind::kRelease, "each Promise (release ends it)\n"},
        {Kind::kHoldDecided, 0, Kind::kRelease, "as decided (release ends it)\n"},
        {Kind::kPause, 0, Kind::kResume, "is paused (resume ends it)\n"},
        {Kind::kCrashBeforeCommit, 0, Kind::kCrashNever,
         "will crash before a sync (crash off cancels that)\n"},
        {Kind::kCrashAfterCommit, 0, Kind::kCrashNever,
         "will crash after a sync (crash off cancels that)\n"},
        {Kind::kSlowDisk, 1, Kind::kSlowDisk, "1 ms longer (slowDisk 0 ends it)\n"},
        {Kind::kFakeSync, 0, Kind::kRealSync, "pretends to sync (fakeSync off ends it)\n"},
        {Kind::kFullDisk, 0, Kind::kFreeDisk, "as full (fullDisk off ends it)\n"}}) {
    EXPECT_FALSE(Contains(Notes(), pair.shown));
    EXPECT_TRUE(Do(pair.begin, pair.ms).ok());
    EXPECT_TRUE(Contains(Notes(), pair.shown)) << Notes();
    const api::StatusReport report = (*nodes_)[1].Report();
    EXPECT_EQ(report.coded_notes.size(), 1U);
    EXPECT_TRUE(Do(pair.end).ok());
    EXPECT_FALSE(Contains(Notes(), pair.shown)) << Notes();
  }
}

TEST_F(StopsTest, WhatCouldNotBeUndoneIsRefused) {
  Start(2);
  EXPECT_EQ(Do(Kind::kDelay, FaultInjector::kMaxDelayMs + 1).status().code(), Code::kUsage);
  EXPECT_EQ(Do(Kind::kSlowDisk, FaultInjector::kMaxDiskDelayMs + 1).status().code(), Code::kUsage);
  EXPECT_EQ(Do(Kind::kDelay, 10, 3).status().code(), Code::kUsage);
  EXPECT_EQ(Do(Kind::kDelay, 10, 1).status().code(), Code::kUsage);
  EXPECT_EQ(Do(Kind::kFailLink).status().code(), Code::kUsage);
}

TEST_F(StopsTest, APausedNodeKeepsItsCallsForLaterButHearsOfTheEnd) {
  Start(1);
  ASSERT_TRUE(std::holds_alternative<api::FaultDone>(
      nodes_->Call(1, api::FaultCall{Kind::kPause, 0, 0, 0})));
  const config::NodeAddress& address = *nodes_->cluster().Find(1);
  auto link = client::ClientLink::Open(address.host, address.client_port,
                                       testing::GenesisOf(nodes_->cluster())->hash, "test");
  ASSERT_TRUE(link.ok());
  client::ClientLink& client = *link.value();
  ASSERT_TRUE(client.Send({7, api::Write{testing::PutRequest(1, "key", "value")}}).ok());
  const auto status = std::get<api::StatusReport>(nodes_->Call(1, api::StatusCall{}));
  EXPECT_EQ(status.replica.role, api::NodeRole::kPaused);
  EXPECT_FALSE(client.Receive(0).has_value());
  ASSERT_TRUE(std::holds_alternative<api::FaultDone>(
      nodes_->Call(1, api::FaultCall{Kind::kResume, 0, 0, 0})));
  std::optional<api::ClientReply> reply;
  ASSERT_TRUE(nodes_->RunUntil([&] {
    reply = client.Receive(0);
    return reply.has_value();
  }));
  EXPECT_EQ(std::get<api::Answer>(reply->body).code, Code::kOk);
}

TEST_F(StopsTest, AWipedNodeStartsWithNothingAsSomebodyNewAndDeletesNothing) {
  Start(1);
  ASSERT_EQ(nodes_->Put(1, "key", "value").code, Code::kOk);
  const Incarnation before = (*nodes_)[1].Report().incarnation;
  ASSERT_TRUE(Do(Kind::kWipe).ok());
  nodes_->RunOnce();
  ASSERT_TRUE((*nodes_)[1].restart_reason().has_value());
  const std::string directory = nodes_->DirectoryOf(1);
  const config::Cluster cluster = nodes_->cluster();
  nodes_->Crash(1);
  const auto memory = testing::Recall(directory, cluster);
  ASSERT_TRUE(memory.has_value());
  EXPECT_NE(memory->directory.identity().incarnation, before);
  EXPECT_EQ(memory->ledger->head().tip, 0U);
  EXPECT_EQ(memory->machine->applied(), 0U);
  for (const char* kept : {"ledger-1", "guard-1", "identity-1", "state-1"}) {
    EXPECT_TRUE(std::filesystem::exists(directory + "/quarantine/" + kept)) << kept;
  }
}

}  // namespace
}  // namespace cairn::node
