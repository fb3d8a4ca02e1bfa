#include "node/service/service.h"

#include <gtest/gtest.h>

#include <deque>

#include "api/compaction.h"
#include "api/transaction_format.h"
#include "base/system/clock.h"
#include "tests/unit/core/engine/queued_clients.h"
#include "unit/node/fixture.h"

namespace cairn::node {
namespace {

/// A door whose calls and replies a test handles itself.
class ScriptedDoor final : public engine::QueuedClients<ports::ClientPort> {
 public:
  struct Replied {
    api::ReplyBody body;
    ports::NodeFacts facts;  // as they were told before the reply
  };

  std::optional<engine::InboundCall> Next() override {
    if (calls.empty()) {
      return std::nullopt;
    }
    engine::InboundCall call = std::move(calls.front());
    calls.pop_front();
    return call;
  }
  void Reply(const engine::ReturnAddress& to, const api::ReplyBody& body) override {
    EXPECT_TRUE(replies.emplace(to.call_id, Replied{body, facts}).second) << "a second reply";
  }
  void SetFacts(const ports::NodeFacts& now) override { facts = now; }
  void ListInterrupted(std::vector<engine::ReturnAddress>* list) override { *list = hurried; }

  void SetCallers(const access::CallerTablePtr& /*callers*/) override {}
  void SetFormed(const Hash& /*block_1*/) override {}
  [[nodiscard]] std::uint64_t dropped() const override { return 0; }
  [[nodiscard]] std::uint64_t unsent() const override { return 0; }
  [[nodiscard]] int descriptor() const override { return -1; }
  [[nodiscard]] bool MayReceive() override { return false; }
  void Poll() override {}
  void Tick() override {}
  void StayAlive() override {}
  [[nodiscard]] net::Traffic traffic() const override { return {}; }

  std::deque<engine::InboundCall> calls;
  std::map<std::uint64_t, Replied> replies;
  std::vector<engine::ReturnAddress> hurried;
  ports::NodeFacts facts;
};

/// The service and the replica of a cluster of one node, without a network.
class ServiceTest : public ::testing::Test {
 protected:
  ServiceTest() {
    EXPECT_TRUE(testing::Until([&] { return memory_.machine->applied() > 0; }, [&] { Turn(); }));
  }

  void Turn() {
    replica_.Tick(now_ += 1'000, system::WallNow());
    service_.HandleCalls(1'000, [] { return false; });
    replica::Effects effects = replica_.TakeEffects();
    if (effects.write.needed) {
      memory_.ledger->Commit(effects.write);
    }
    replica_.OnDurable(&effects);
    replica_.Apply(&effects);
    for (replica::LocalAnswer& answer : effects.answers) {
      answer.answer.slot += std::exchange(answer_ahead_, 0);
      service_.Answer(std::move(answer));
    }
    service_.EndTurn();
  }
  std::uint64_t Send(api::CallBody body, bool awaits_apply = false) {
    door_.calls.push_back({.address = {.call_id = ++last_id_},
                           .body = std::move(body),
                           .caller = caller_,
                           .awaits_apply = awaits_apply});
    return last_id_;
  }
  template <typename Body>
  Body Await(std::uint64_t id) {
    EXPECT_TRUE(testing::Until([&] { return door_.replies.contains(id); }, [&] { Turn(); }));
    return std::get<Body>(door_.replies.at(id).body);
  }
  api::Write WriteOf(Op op, const std::string& key, const std::string& value) {
    ++sequence_;
    return {{7, sequence_, sequence_, 0, op, key, value}};
  }
  api::Answer Write(Op op, const std::string& key, const std::string& value) {
    const auto answer = Await<api::Answer>(Send(WriteOf(op, key, value)));
    EXPECT_EQ(answer.code, Code::kOk) << answer.message;
    return answer;
  }
  api::Answer Run(std::vector<api::TxnOperation> operations) {
    return Write(Op::kTxn, "", api::EncodeTransaction({.then = std::move(operations)}));
  }
  /// Sends a put that awaits its application, and whose answer names the next slot, as at a follower.
  std::uint64_t PutAtAFollower() {
    answer_ahead_ = 1;
    const std::uint64_t id = Send(WriteOf(Op::kPut, "a", "1"), /*awaits_apply=*/true);
    EXPECT_TRUE(testing::Until([&] { return answer_ahead_ == 0; }, [&] { Turn(); }));
    return id;
  }
  [[nodiscard]] bool HasIndex() const { return std::filesystem::exists(data_ + "/versions"); }

  storage::TempDirectory dir_;
  config::Cluster cluster_ = testing::MakeCluster(dir_, 1);
  std::string data_ = config::DefaultDataDirectory(cluster_, 1);
  DurableState memory_ = testing::Recall(data_, cluster_).value();
  Micros now_ = 1;
  replica::Replica replica_{
      replica::DefaultOptions(1, memory_.directory.identity().incarnation, {1}, 1),
      memory_.recovered, memory_.machine.get(), now_};
  ScriptedDoor door_;
  Trace trace_{&replica_, &memory_, [](NodeId) { return false; },
               [] { return api::StatusReport{}; }, now_};
  Service service_{&door_, &replica_, &memory_, &trace_, "test", {}};
  std::shared_ptr<const api::Caller> caller_;
  Slot answer_ahead_ = 0;  // is added to the slot of the next answer
  std::uint64_t last_id_ = 0;
  Sequence sequence_ = 0;
};

TEST_F(ServiceTest, AWriteThatAwaitsItsApplicationIsAnsweredOnlyThen) {
  const std::uint64_t put = PutAtAFollower();
  Turn();
  EXPECT_FALSE(door_.replies.contains(put));
  Write(Op::kPut, "b", "2");
  ASSERT_TRUE(door_.replies.contains(put));
  EXPECT_GT(door_.replies.at(put).facts.revision, Await<api::Answer>(put).revision);
}

TEST_F(ServiceTest, AWriteThatThisNodeNeverAppliesIsStillAnsweredAsApplied) {
  const auto answer = Await<api::Answer>(PutAtAFollower());
  EXPECT_EQ(answer.code, Code::kOk);
  EXPECT_GT(answer.slot, memory_.machine->applied());
}

TEST_F(ServiceTest, AReadOnlyTransactionTakesNoBlockAndCannotWrite) {
  const api::Answer put = Write(Op::kPut, "a", "1");
  const auto read = [this](const api::Transaction& transaction) {
    return Await<api::Answer>(
        Send(api::RangeCall{.transaction = api::EncodeTransaction(transaction)}));
  };
  const api::Transaction reads{.compares = {api::ValueIs("a", "2")},
                               .otherwise = {api::TxnGet{{"a"}}}};
  const api::Answer answer = read(reads);
  EXPECT_EQ(answer.code, Code::kConditionFailed);
  EXPECT_EQ(answer.revision, put.revision);
  EXPECT_EQ(api::DecodeResult(answer.value).value().parts.at(0).entries.at(0).value, "1");
  EXPECT_EQ(read({.otherwise = {api::Transaction{.then = {api::TxnDelete{{"a"}}}}}}).code,
            Code::kUsage);
  EXPECT_EQ(read({.then = {api::TxnGet{.keys = {"a"}, .revision = put.revision + 1}}}).code,
            Code::kFutureRevision);
  EXPECT_EQ(Await<api::Answer>(Send(api::RangeCall{.transaction = "junk"})).code, Code::kUsage);
  EXPECT_EQ(memory_.machine->applied(), put.slot);

  caller_ = api::MakeCaller({.name = "reader", .prefixes = {"a"}});
  EXPECT_EQ(read(reads).code, Code::kConditionFailed);
  EXPECT_EQ(read({.otherwise = {api::TxnGet{{"b"}}}}).code, Code::kDenied);
}

TEST_F(ServiceTest, ADoorHasTheFactsBeforeTheReplyThatRestsOnThem) {
  Write(Op::kPut, "a", "1");
  const api::Answer put = Write(Op::kPut, "a", "2");
  EXPECT_EQ(
      door_.replies.at(last_id_).facts,
      (ports::NodeFacts{replica_.Report().ballot.round, 1, put.revision, 0, false, true, 0, 1}));
  Write(Op::kCompact, "", api::EncodeCompaction(put.revision));
  EXPECT_EQ(door_.replies.at(last_id_).facts.compacted, put.revision);
}

TEST_F(ServiceTest, AHurriedWatchIsToldItsProgressInTheNextTurn) {
  const api::RangeCall watch{
      .from = "a", .to = "b", .view = api::View::kChanges, .wait_ms = api::kMaxWaitMs};
  const std::uint64_t hurried = Send(watch);
  Send(watch);
  const Revision revision = Write(Op::kPut, "other", "1").revision;
  ASSERT_EQ(service_.calls().watches().size(), 2U);
  door_.hurried = {{.call_id = hurried}};
  Turn();
  ASSERT_TRUE(door_.replies.contains(hurried));
  EXPECT_EQ(Await<api::RangePart>(hurried).revision, revision);
  Turn();
  EXPECT_EQ(service_.calls().watches().size(), 1U);
}

TEST_F(ServiceTest, AClientWithPrefixesSeesOnlyItsOwnKeysOfALease) {
  Write(Op::kLease, "", api::EncodeGrant({.id = 5, .seconds = 3600}));
  for (const char* key : {"a", "b/1", "b/x/2", "c", "d/1", "e"}) {
    Run({api::TxnPut{.key = key, .lease = 5}});
  }
  const Revision then = Write(Op::kPut, "d/2", "without a lease").revision;
  const auto keys = [&](api::RangeCall call) {
    std::string all;
    do {
      const auto part = Await<api::RangePart>(Send(call));
      EXPECT_EQ(part.count, part.entries.size());
      EXPECT_TRUE(part.next.empty() || part.next == "d/") << part.next;
      for (const api::Entry& entry : part.entries) {
        all += entry.key + " ";
      }
      call.from = part.next;
    } while (!call.from.empty());
    return all;
  };
  EXPECT_EQ(keys({.lease = 5}), "a b/1 b/x/2 c d/1 e ");
  Write(Op::kPut, "f", "later");
  caller_ = api::MakeCaller({.name = "some", .prefixes = {"d/", "b/x/", "b/"}});
  EXPECT_EQ(keys({.lease = 5}), "b/1 b/x/2 d/1 ");
  EXPECT_EQ(keys({.from = "b/2", .to = "d", .lease = 5}), "b/x/2 ");
  EXPECT_EQ(keys({.from = "e", .lease = 5}), "");
  EXPECT_FALSE(HasIndex());
  EXPECT_EQ(keys({.view = api::View::kAt, .revision = then, .lease = 5}), "b/1 b/x/2 d/1 ");
  for (const api::View view : {api::View::kChanges, api::View::kVersions}) {
    EXPECT_EQ(Await<api::Answer>(Send(api::RangeCall{.from = "a", .view = view, .lease = 5})).code,
              Code::kDenied);
  }
}

// The door for etcd's clients reads a large answer twice: to measure it, and to send it.
TEST_F(ServiceTest, AHundredRangesAreEachReadTwiceBesideWritesAndACompactionWithoutTheIndex) {
  Write(Op::kPut, "a", std::string(kMaxRangeBytes, 'v'));
  std::vector<Revision> revisions;
  for (int i = 0; i < 100; ++i) {
    Write(Op::kPut, "b", std::to_string(i));
    revisions.push_back(
        Await<api::RangePart>(Send(api::RangeCall{.is_continuation = true})).revision);
  }
  Write(Op::kCompact, "", api::EncodeCompaction(Write(Op::kDel, "b", "").revision));
  for (int pass = 0; pass < 2; ++pass) {
    std::vector<std::uint64_t> ids;
    ids.reserve(revisions.size());
    for (const Revision revision : revisions) {
      ids.push_back(Send(api::RangeCall{
          .from = "b", .view = api::View::kAt, .revision = revision, .is_continuation = true}));
    }
    for (std::size_t i = 0; i < ids.size(); ++i) {
      EXPECT_EQ(Await<api::RangePart>(ids[i]).entries.at(0).value, std::to_string(i));
    }
    Write(Op::kPut, "c", "");
    (void)Await<api::RangePart>(Send(api::RangeCall{}));
  }
  EXPECT_FALSE(HasIndex());
}

TEST_F(ServiceTest, LaterPagesOfAListUseTheKeptStateUntilItsRevisionIsCompacted) {
  for (const char* key : {"a", "b", "c", "d"}) {
    Write(Op::kPut, key, "1");
  }
  const auto first = Await<api::RangePart>(
      Send(api::RangeCall{.limit = 1, .is_continuation = true, .counts_rest = true}));
  EXPECT_EQ(first.count, 4U);
  const Revision later = Write(Op::kDel, "d", "").revision;
  const api::RangeCall page{.from = "c",
                            .limit = 1,
                            .view = api::View::kAt,
                            .revision = first.revision,
                            .counts_rest = true};
  EXPECT_EQ(Await<api::RangePart>(Send(page)).count, 2U);
  EXPECT_FALSE(HasIndex());
  Write(Op::kCompact, "", api::EncodeCompaction(later));
  EXPECT_EQ(Await<api::Answer>(Send(page)).code, Code::kCompacted);
}

TEST_F(ServiceTest, AWatchWithPreviousValuesPassesARevisionOfSeventyMegabytes) {
  const auto value_of = [](char key) { return std::string(1'000'000, key); };
  Write(Op::kLease, "", api::EncodeGrant({.id = 5, .seconds = 3600}));
  for (char key = 0; key < 70; ++key) {
    Run({api::TxnPut{.key = {'k', key}, .value = value_of(key), .lease = 5}});
  }
  const Revision deleted = Write(Op::kRevoke, "", api::EncodeRevoke({5})).revision;
  api::RangeCall call{.view = api::View::kChanges, .revision = deleted - 1, .with_previous = true};
  for (char key = 0; key < 70; ++key) {
    const auto part = Await<api::RangePart>(Send(call));
    door_.replies.clear();
    ASSERT_EQ(part.previous.size(), 1U);
    ASSERT_TRUE(part.previous[0].value == value_of(key));
    call.revision = part.revision;
    call.change_offset = part.change_offset;
  }
  EXPECT_EQ(call.revision, deleted);
}

/// Three nodes, and a write that waits at one of them although its client has given it up.
class AbandonedWriteTest : public ::testing::Test {
 protected:
  AbandonedWriteTest() { nodes_.Start(); }

  void SendOld(NodeId id) {
    const config::NodeAddress& address = *nodes_.cluster().Find(id);
    link_ =
        client::ClientLink::Open(address.host, address.client_port,
                                 testing::GenesisOf(nodes_.cluster())->hash, nodes_.cluster().name)
            .value();
    ASSERT_TRUE(link_->Send({1, api::Write{testing::PutRequest(1, "key", "old")}}).ok());
    ASSERT_TRUE(link_->Send({2, api::StatusCall{}}).ok());
    ASSERT_EQ(Receive().id, 2U) << "the node has taken the write, and keeps it";
  }
  /// The next write of the session no longer counts the first one as open.
  void PutNew(NodeId id) {
    const api::Write put{testing::PutRequest(2, "key", "new")};
    ASSERT_TRUE(testing::Until(
        [&] { return std::get<api::Answer>(nodes_.Call(id, put)).code == Code::kOk; }, [] {}));
  }
  api::ClientReply Receive() {
    std::optional<api::ClientReply> reply;
    EXPECT_TRUE(nodes_.RunUntil([&] { return (reply = link_->Receive(0)).has_value(); }));
    return reply.value();
  }

  testing::Nodes nodes_{3};
  std::unique_ptr<client::ClientLink> link_;
};

TEST_F(AbandonedWriteTest, ItWaitsForALeaderAndDoesNotFollowTheNextWrite) {
  nodes_.AwaitLeader();
  nodes_.Crash(2);
  nodes_.Crash(3);
  ASSERT_TRUE(nodes_.RunUntil([&] { return nodes_[1].Report().replica.leader == 0; }));
  SendOld(1);
  nodes_.Start();
  PutNew(1);
  EXPECT_EQ(Receive().id, 1U);
  EXPECT_EQ(nodes_.Get(1, "key").value, "new");
}

TEST_F(AbandonedWriteTest, ItIsRefusedWhenItReachesTheLeaderAfterTheNextWrite) {
  const NodeId leader = nodes_.AwaitLeader();
  const NodeId follower = leader % 3 + 1;
  nodes_.Call(follower, api::FaultCall{.kind = api::FaultCall::Kind::kPause});
  SendOld(follower);
  PutNew(leader);
  nodes_.Call(follower, api::FaultCall{.kind = api::FaultCall::Kind::kResume});
  ASSERT_NE(std::get<api::Answer>(Receive().body).code, Code::kOk);
  nodes_.AwaitLeader();
  const api::Write again{testing::PutRequest(1, "key", "old")};
  EXPECT_EQ(std::get<api::Answer>(nodes_.Call(follower, again)).code, Code::kUnknownOutcome);
  EXPECT_EQ(nodes_.Get(leader, "key").value, "new");
}

TEST_F(ServiceTest, ReadsAndWatchesWaitForTheEndOfALongDelete) {
  Revision before = 0;
  for (int key = 0; key < 13'000;) {
    std::vector<api::TxnOperation> puts;
    for (; puts.size() < 100; ++key) {
      puts.emplace_back(api::TxnPut{"k" + std::to_string(10'000 + key), "v"});
    }
    before = Run(std::move(puts)).revision;
  }
  const std::string last = "k22999";
  const std::uint64_t watch = Send(api::RangeCall{.from = last,
                                                  .to = api::KeyAfter(last),
                                                  .view = api::View::kChanges,
                                                  .revision = before,
                                                  .wait_ms = 60'000});
  EXPECT_TRUE(
      testing::Until([&] { return service_.calls().watches().size() == 1; }, [&] { Turn(); }));
  const std::uint64_t del =
      Send(WriteOf(Op::kTxn, "", api::EncodeTransaction({.then = {api::TxnDelete{{"k", "l"}}}})));
  ASSERT_TRUE(testing::Until([&] { return memory_.machine->paused(); }, [&] { Turn(); }));
  const std::uint64_t stale = Send(api::StaleRead{last});
  const std::uint64_t read = Send(api::Read{last});
  const std::uint64_t range = Send(api::RangeCall{.from = "k", .stale = true});
  const std::uint64_t hello = Send(api::Hello{});
  Turn();
  ASSERT_TRUE(memory_.machine->paused());
  EXPECT_TRUE(door_.replies.contains(hello));
  EXPECT_EQ(door_.facts.revision, before);
  EXPECT_EQ(Await<api::Answer>(stale).code, Code::kNotFound);
  EXPECT_EQ(Await<api::Answer>(read).code, Code::kNotFound);
  EXPECT_EQ(Await<api::RangePart>(range).count, 0U);
  EXPECT_EQ(Await<api::Answer>(del).revision, before + 1);
  EXPECT_EQ(Await<api::RangePart>(watch).entries.at(0).revision, before + 1);
}

}  // namespace
}  // namespace cairn::node
