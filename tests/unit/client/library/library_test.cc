#include "client/library/library.h"

#include <gtest/gtest.h>

#include <atomic>
#include <set>

#include "api/transaction_format.h"
#include "base/common/limits.h"
#include "unit/client/fake_members.h"

namespace cairn {
namespace {

using Outcome = Client::Outcome;

class LibraryTest : public ::testing::Test {
 protected:
  LibraryTest() : client_(client::MakeLibraryClient(&fake_)) {}

  client::FakeCluster fake_{3};
  Client client_;
};

TEST_F(LibraryTest, EveryOutcomeHasItsName) {
  EXPECT_TRUE(client_.Put("k", "v").ok());
  EXPECT_EQ(client_.Put("k", "v").slot, 11U);
  EXPECT_EQ(client_.Put("", "v").outcome, Outcome::kUsage);
  EXPECT_EQ(client_.Put("k", std::string(kMaxValueBytes + 1, 'v')).outcome, Outcome::kUsage);
}

TEST_F(LibraryTest, AWriteWithoutAnAnswerIsUnknownAndAReadIsUnavailable) {
  fake_.SetAnswers([](const api::CallBody&) { return std::nullopt; });
  EXPECT_EQ(client_.Put("k", "v").outcome, Outcome::kUnknown);
  EXPECT_EQ(client_.Get("k").outcome, Outcome::kUnavailable);
}

TEST_F(LibraryTest, ManyThreadsUseOneClientAndNoSequenceIsUsedTwice) {
  std::vector<std::thread> threads;
  std::atomic<int> done = 0;
  for (int t = 0; t < 8; ++t) {
    threads.emplace_back([&, t] {
      for (int i = 0; i < 50; ++i) {
        done += client_.Put("k" + std::to_string(t), std::to_string(i)).ok() ? 1 : 0;
      }
    });
  }
  for (std::thread& thread : threads) {
    thread.join();
  }
  EXPECT_EQ(done, 400);
  std::set<std::pair<ClientId, Sequence>> seen;
  for (const auto& [id, node] : fake_.nodes) {
    for (std::size_t i = 0; i < node.calls.size(); ++i) {
      seen.emplace(node.WriteAt(i).client, node.WriteAt(i).sequence);
    }
  }
  EXPECT_EQ(seen.size(), 400U);
}

TEST_F(LibraryTest, APolicyIsSetAndReadAndAPruningNamesItsBase) {
  using Kind = Client::Policy::Kind;
  api::StatusReport report;
  report.replica.quorum = true;
  report.replica.speaks = kNewestVersion;
  fake_.SetAnswers([&report](const api::CallBody& body) -> api::ReplyBody {
    if (const auto* order = std::get_if<api::ManageCall>(&body)) {
      report.replica.policy = order->policy;
      return client::FakeCluster::Ok(12);
    }
    return std::holds_alternative<api::StatusCall>(body) ? api::ReplyBody(report)
                                                         : api::RangePart();
  });
  for (const int seconds : {0, -1}) {
    EXPECT_EQ(client_.Retain({Kind::kPeriod, std::chrono::seconds(seconds)}).outcome,
              Outcome::kUsage);
  }
  ASSERT_TRUE(client_.Retain({Kind::kPeriod, std::chrono::hours(1), true}).ok());
  Client::Policy policy;
  ASSERT_TRUE(client_.ReadPolicy(&policy).ok());
  EXPECT_EQ(policy.kind, Kind::kPeriod);
  EXPECT_EQ(policy.period.count(), 3600);
  EXPECT_TRUE(policy.drop_hashes);
  EXPECT_EQ(client_.Prune().slot, 12U);
}

TEST_F(LibraryTest, ALeaseThatHasEndedIsNotKeptAlive) {
  std::uint64_t lease = 0;
  EXPECT_EQ(client_.GrantLease(std::chrono::seconds(0), &lease).outcome, Outcome::kUsage);
  EXPECT_TRUE(client_.GrantLease(std::chrono::seconds(10), &lease).ok());
  fake_.SetAnswers([lease](const api::CallBody& body) {
    const bool lives = std::get<api::LeaseCall>(body).id == lease;
    return client::FakeCluster::Ok(
        11, lives ? api::EncodeLeases({{lease, 10, 10 * kSecond}}) : api::EncodeLeases({}));
  });
  EXPECT_TRUE(client_.KeepAlive(lease).ok());
  EXPECT_EQ(client_.KeepAlive(lease + 1).outcome, Outcome::kNoLease);
}

// Rule: a write whose outcome is unknown can't be applied after a later write of the same client.
TEST_F(LibraryTest, AnIdleSessionWithAnAbandonedWriteIsFencedBeforeTheNextWrite) {
  fake_.SetAnswers([](const api::CallBody&) { return std::nullopt; });
  ASSERT_EQ(client_.Put("k", "old").outcome, Outcome::kUnknown);
  const Request old = fake_.nodes[fake_.order.front()].WriteAt(0);
  fake_.now += 2 * ops::kSessionIdleTimeout;
  std::vector<Request> sent;
  bool answers = false;
  fake_.SetAnswers([&](const api::CallBody& body) {
    sent.push_back(std::get<api::Write>(body).request);
    return answers ? std::optional(client::FakeCluster::Ok(12)) : std::nullopt;
  });
  EXPECT_EQ(client_.Put("k", "new").outcome, Outcome::kUnavailable);
  ASSERT_FALSE(sent.empty());
  for (const Request& fence : sent) {
    EXPECT_EQ(fence.value, api::EncodeTransaction({}));
    EXPECT_EQ(fence.client, old.client);
    EXPECT_GT(fence.first_open, old.sequence);
  }
  fake_.now += 2 * ops::kSessionIdleTimeout;
  answers = true;
  sent.clear();
  EXPECT_TRUE(client_.Put("k", "new").ok());
  ASSERT_EQ(sent.size(), 2U);
  EXPECT_EQ(sent[0].client, old.client);
  EXPECT_EQ(sent[1].value, "new");
}

TEST_F(LibraryTest, ARangeIsDeletedByOneTransaction) {
  fake_.SetAnswers([](const api::CallBody& body) {
    const api::Transaction transaction =
        api::DecodeTransaction(std::get<api::Write>(body).request.value).value();
    EXPECT_EQ(std::get<api::TxnDelete>(transaction.then.at(0)).keys, (api::KeySpan{"k", "l"}));
    const std::string result = api::EncodeResult({.succeeded = true, .parts = {{.count = 9000}}});
    return api::Answer{Code::kOk, "", 11, result, 1, 6};
  });
  std::uint64_t deleted = 0;
  EXPECT_EQ(client_.DelRange({"k", "l"}, &deleted).revision, 6U);
  EXPECT_EQ(deleted, 9000U);
  EXPECT_EQ(fake_.order.size(), 1U);
}

// Rule: a watch reads each change once, whatever happens between two calls.
TEST_F(LibraryTest, AWatchGoesOnWhereItWas) {
  Client::Watch watch{.keys = {"k"}, .revision = 4};
  std::vector<Client::Entry> changes;
  fake_.SetAnswers([](const api::CallBody&) { return std::nullopt; });
  EXPECT_EQ(client_.Next(&watch, &changes).outcome, Outcome::kUnavailable);
  EXPECT_EQ(watch.revision, 4U);
  fake_.SetAnswers([](const api::CallBody& body) {
    const auto& call = std::get<api::RangeCall>(body);
    EXPECT_EQ(call.from, "k");
    EXPECT_EQ(call.to, api::KeyAfter("k"));
    return api::RangePart{
        .entries = {{.key = "k", .value = "v", .revision = call.revision + 1, .version = 1}},
        .count = 1,
        .revision = call.revision + 1,
        .change_offset = call.change_offset + 1};
  });
  for (const std::uint64_t revision : {5U, 6U}) {
    ASSERT_TRUE(client_.Next(&watch, &changes).ok());
    ASSERT_EQ(changes.size(), 1U);
    EXPECT_EQ(changes.front().revision, revision);
    EXPECT_EQ(watch.revision, revision);
  }
  EXPECT_EQ(watch.skip, 2U);
}

TEST_F(LibraryTest, AWatchThatCantReadWhatWasReplacedStaysWhereItWas) {
  bool has_the_past = false;
  fake_.SetAnswers([&](const api::CallBody& body) -> std::optional<api::ReplyBody> {
    const auto& call = std::get<api::RangeCall>(body);
    if (call.view == api::View::kChanges) {
      // What the change of "b" has replaced is of the same revision, so the client reads the past.
      return api::RangePart{.entries = {{.key = "a", .revision = 5, .version = 1},
                                        {.key = "b", .revision = 6, .version = 2}},
                            .count = 2,
                            .revision = 6,
                            .previous = {{}, {.key = "b", .revision = 6, .version = 1}}};
    }
    const api::Entry old{.key = call.from, .value = "at " + std::to_string(call.revision)};
    return has_the_past ? std::optional(api::RangePart{.entries = {old}, .count = 1})
                        : std::nullopt;
  });
  Client::Watch watch{.keys = {"a", "c"}, .revision = 4};
  std::vector<Client::Entry> changes;
  std::vector<std::optional<Client::Entry>> previous;
  EXPECT_EQ(client_.Next(&watch, &changes, &previous).outcome, Outcome::kUnavailable);
  EXPECT_TRUE(changes.empty() && previous.empty());
  EXPECT_EQ(watch.revision, 4U);
  has_the_past = true;
  ASSERT_TRUE(client_.Next(&watch, &changes, &previous).ok());
  ASSERT_EQ(previous.size(), 2U);
  EXPECT_FALSE(previous[0].has_value());
  EXPECT_EQ(previous[1].value().value, "at 5");
  EXPECT_EQ(watch.revision, 6U);
}

TEST_F(LibraryTest, ARevisionThatCantBeReadIsNoMissingKey) {
  for (const auto& [code, outcome] : {std::pair(Code::kCompacted, Outcome::kCompacted),
                                      {Code::kFutureRevision, Outcome::kFutureRevision}}) {
    fake_.SetAnswers([refusal = api::Answer{code, "no", 0, {}, 0, 100}](const api::CallBody&) {
      return refusal;
    });
    EXPECT_EQ(client_.Range({"k"}, {.revision = 5}, [](const auto&) {}).outcome, outcome);
    Client::Watch watch{.keys = {"k"}};
    std::vector<Client::Entry> changes;
    const Client::Reply reply = client_.Next(&watch, &changes);
    EXPECT_EQ(reply.outcome, outcome);
    EXPECT_EQ(reply.revision, 100U);
  }
}

// Or the node would need its index of versions as soon as somebody writes between the two passes.
TEST_F(LibraryTest, ADescendingRangeHasTheNodeKeepItsState) {
  fake_.SetAnswers([](const api::CallBody& body) {
    EXPECT_TRUE(std::get<api::RangeCall>(body).is_continuation);
    return api::RangePart{.slot = 9, .revision = 5};
  });
  EXPECT_TRUE(client_.Range({"a", "z"}, {.descending = true}, [](const auto&) {}).ok());
  EXPECT_EQ(fake_.order.size(), 2U);
}

TEST_F(LibraryTest, AClientThatSpreadsItsRangesAsksTheNodesInTurn) {
  fake_.SetAnswers([](const api::CallBody& body) {
    const auto& call = std::get<api::RangeCall>(body);
    EXPECT_EQ(call.view, api::View::kAt);
    return api::RangePart{.entries = {{.key = "k", .value = "v", .revision = 3, .version = 1}},
                          .count = 1,
                          .slot = 9,
                          .revision = call.revision};
  });
  Client client(client::MakeLibraryClient(&fake_, true));
  for (int i = 0; i < 6; ++i) {
    std::uint64_t seen = 0;
    const Client::Reply reply =
        client.Range({"k"}, {.revision = 5}, [&seen](const auto& entry) { seen = entry.revision; });
    EXPECT_TRUE(reply.ok()) << reply.message;
    EXPECT_EQ(reply.revision, 5U);
    EXPECT_EQ(seen, 3U);
  }
  EXPECT_EQ(fake_.order, (std::vector<NodeId>{1, 2, 3, 1, 2, 3}));
}

// In the past, the rest of a range may begin with a key that did not exist then.
TEST_F(LibraryTest, WhatALimitLeavesOutExists) {
  fake_.SetAnswers([](const api::CallBody& body) {
    const auto& call = std::get<api::RangeCall>(body);
    return call.from == "a" ? api::RangePart{.entries = {{.key = "a", .revision = 3, .version = 1}},
                                             .count = 1,
                                             .next = "b",
                                             .slot = 9,
                                             .revision = 5}
                            : api::RangePart{.slot = 9, .revision = 5};
  });
  client::Client client(fake_.cluster, {}, fake_.MakeEnvironment());
  const auto next = [&client](api::View view) {
    client::RangeRead read;
    EXPECT_TRUE(client
                    .Range(
                        {.from = "a", .limit = 1, .view = view, .revision = 5}, 0,
                        [](const api::Entry&) {}, &read)
                    .ok());
    EXPECT_EQ(read.count, 1U);
    return read.next;
  };
  EXPECT_EQ(next(api::View::kPresent), "b");
  EXPECT_EQ(next(api::View::kAt), std::nullopt);
}

TEST_F(LibraryTest, ABatchHasItsRepliesInTheOrderOfItsOperations) {
  const std::vector<Client::Reply> replies =
      client_.Run({{Client::Operation::Kind::kPut, "a", "1"},
                   {Client::Operation::Kind::kPut, "", "1"},
                   {Client::Operation::Kind::kGet, "a", ""}});
  ASSERT_EQ(replies.size(), 3U);
  EXPECT_TRUE(replies[0].ok());
  EXPECT_EQ(replies[1].outcome, Outcome::kUsage);
  EXPECT_TRUE(replies[2].ok());
}

TEST_F(LibraryTest, WhatWaitsIsBoundedAndWhatIsTooMuchIsRefusedAtOnce) {
  std::promise<void> gate;
  const std::shared_future<void> open = gate.get_future().share();
  std::promise<void> begun;
  client_.RunAsync({Client::Operation::Kind::kPut, "first", "v"},
                   [&begun, open](const Client::Reply&) {
                     begun.set_value();
                     open.wait();
                   });
  begun.get_future().wait();  // From now on the client takes no operation from its queue.
  std::atomic<int> refused = 0;
  std::atomic<int> settled = 0;
  const std::string value(kMaxValueBytes, 'v');
  constexpr int kMany = 2 * static_cast<int>(kMaxQueuedBytes / kMaxValueBytes);
  for (int i = 0; i < kMany; ++i) {
    client_.RunAsync({Client::Operation::Kind::kPut, "k", value}, [&](const Client::Reply& reply) {
      refused += reply.outcome == Outcome::kUnavailable ? 1 : 0;
      ++settled;
    });
  }
  EXPECT_GE(refused, kMany / 2);
  gate.set_value();
  EXPECT_TRUE(client_.Put("last", "v").ok()) << "there is room again";
  EXPECT_EQ(settled, kMany);
}

TEST(LibraryCloseTest, WhatWasNotSentIsReportedAndNothingIsLeftWaiting) {
  client::FakeCluster fake(3);
  std::vector<std::future<Client::Reply>> futures;
  std::promise<void> begun;
  std::promise<void> gate;
  {
    auto client = std::make_unique<Client>(client::MakeLibraryClient(&fake));
    client->RunAsync({Client::Operation::Kind::kPut, "first", "v"}, [&](const Client::Reply&) {
      begun.set_value();
      gate.get_future().wait();
    });
    begun.get_future().wait();
    for (int i = 0; i < 10; ++i) {
      futures.push_back(client->RunAsync({Client::Operation::Kind::kPut, "k", "v"}));
    }
    std::thread closer([&] { client.reset(); });
    gate.set_value();
    closer.join();
  }
  for (std::future<Client::Reply>& future : futures) {
    const Client::Reply reply = future.get();
    EXPECT_TRUE(reply.ok() || reply.outcome == Outcome::kUnavailable);
  }
}

TEST_F(LibraryTest, MembersAreAddedListedAndRemoved) {
  client::FakeMembers cluster(&fake_);
  EXPECT_EQ(client_.AddMember(4, {.host = "127.0.0.1", .key = "no key"}).outcome, Outcome::kUsage);
  EXPECT_TRUE(cluster.orders.empty());
  ASSERT_TRUE(client_.AddMember(4, {"127.0.0.1", 5004, 5104}, /*learner=*/true).ok());
  Client::Membership membership;
  ASSERT_TRUE(client_.ListMembers(&membership).ok());
  ASSERT_EQ(membership.members.size(), 4U);
  EXPECT_EQ(membership.members[3].role, "learner");
  EXPECT_EQ(membership.members[3].address.peer_port, 5104);
  EXPECT_FALSE(membership.members[3].connected);
  EXPECT_EQ(membership.bears, 1U);
  EXPECT_TRUE(client_.RemoveMember(4).ok());
  cluster.closes = false;
  EXPECT_EQ(client_.RemoveMember(3, std::chrono::seconds(1)).outcome, Outcome::kUnknown);
}

TEST(LibraryOpenTest, AClusterFileThatCanNotBeUsedIsASentence) {
  std::string error;
  EXPECT_EQ(Client::Open({.cluster_file = "/nowhere/cluster.toml"}, &error), nullptr);
  EXPECT_NE(error.find("/nowhere/cluster.toml"), std::string::npos) << error;
}

}  // namespace
}  // namespace cairn
