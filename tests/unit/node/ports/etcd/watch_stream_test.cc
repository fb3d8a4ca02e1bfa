#include "node/ports/etcd/watch_stream.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/compaction.h"
#include "api/transaction_format.h"
#include "base/system/clock.h"
#include "tests/unit/node/ports/etcd/memory_node.h"
#include "tests/unit/node/ports/node_loop.h"

namespace cairn::ports::etcd {
namespace {

using etcdserverpb::Event;
using etcdserverpb::WatchCreateRequest;
using etcdserverpb::WatchRequest;
using etcdserverpb::WatchResponse;

/// A client whose reading the test can stop. It belongs to the thread of the port.
class WatchClient final : public Channel {
 public:
  WatchClient(net::http::Loop* loop, Context context) : Channel(std::move(context)), loop_(loop) {}

  RpcStatus Parse(const RawRequest& request, Message* message) const override {
    return message->ParseFromString(request.bytes) ? RpcStatus() : TooLargeError();
  }
  void Send(const Message& message) override {
    BeginMessage(message.ByteSizeLong(), nullptr);
    AddChunk(message);
    EndMessage();
  }
  void BeginMessage(std::size_t bytes,
                    const google::protobuf::FieldDescriptor* /*field*/) override {
    EXPECT_FALSE(stated.has_value()) << "another message is open";
    stated = bytes;
  }
  void AddChunk(const Message& piece) override {
    EXPECT_TRUE(piece.AppendToString(&open_));
    unread += piece.ByteSizeLong();
    most_unread = std::max(most_unread, unread);
  }
  void AddSharedChunk(SharedChunk* chunk) override { AddChunk(*chunk->message); }
  [[nodiscard]] bool HasSpareCapacity(std::size_t /*bytes*/) const override { return false; }
  void EndMessage() override {
    EXPECT_EQ(std::exchange(stated, std::nullopt), open_.size());
    EXPECT_TRUE(messages.emplace_back().ParseFromString(std::exchange(open_, {})));
  }
  void AwaitCapacity(std::size_t /*bytes*/, CapacityCallback then) override {
    room_ = std::move(then);
    loop_->Post([this] {
      if (reads) {
        Read();
      }
    });
  }
  void End(const RpcStatus& refusal) override {
    status = refusal;
    Leave();
  }

  /// Reads what was written so far.
  void Read() {
    if (room_) {
      unread = 0;
      std::exchange(room_, nullptr)();
    }
  }
  void Leave() { room_ = nullptr; }

  bool reads = true;
  std::vector<WatchResponse> messages;
  std::optional<std::size_t> stated;  // the length of the open message
  std::size_t unread = 0;
  std::size_t most_unread = 0;
  std::optional<RpcStatus> status;

 private:
  net::http::Loop* const loop_;
  std::string open_;
  CapacityCallback room_;
};

/// A stream at a node whose watches wait until something changes or they are hurried: no wait runs out.
/// The key "secret" is forbidden, and the node does not serve the key "late" while `withholds_` is set.
class WatchStreamTest : public ::testing::Test {
 protected:
  WatchStreamTest() {
    bridge_.SetFacts({.term = 5, .revision = 1});
    Connect({});
  }
  ~WatchStreamTest() override {
    Leave();
    OnLoop([this] { EXPECT_EQ(port_.watches.used(), 0U); });
    bridge_.loop().Stop();
  }

  void OnLoop(const std::function<void()>& job) { bridge_.loop().PostAndWait(job); }
  void Connect(const Channel::Context& context) {
    OnLoop([&] {
      client_ = clients_.emplace_back(std::make_shared<WatchClient>(&bridge_.loop(), context));
      stream_ = std::make_shared<WatchStream>(&port_, client_);
    });
  }
  void Leave() {
    OnLoop([this] {
      client_->Leave();
      stream_->Cancel();
    });
  }
  void SetReading(bool reads) {
    OnLoop([&] {
      client_->reads = reads;
      if (reads) {
        client_->Read();
      }
    });
  }

  void Write(Op op, const std::string& key, const std::string& value) {
    const auto held = loop_.Hold();
    ++sequence_;
    const auto answer = std::get<api::Answer>(*node_.Answer(api::Write{{.client = 1,
                                                                        .sequence = sequence_,
                                                                        .first_open = sequence_,
                                                                        .op = op,
                                                                        .key = key,
                                                                        .value = value}}));
    EXPECT_EQ(answer.code, Code::kOk);
    bridge_.SetFacts({.term = 5, .revision = answer.revision});
  }
  void Put(const std::string& key, const std::string& value) { Write(Op::kPut, key, value); }
  void Transact(std::vector<api::TxnOperation> operations) {
    Write(Op::kTxn, {}, api::EncodeTransaction({.then = std::move(operations)}));
  }
  /// Puts so many values of a megabyte, and then replaces them all in the revision that it returns.
  std::int64_t ReplaceLargeValues(int count) {
    std::vector<api::TxnOperation> puts;
    for (int i = 0; i < count; ++i) {
      Put("large/" + std::to_string(i), megabyte_);
      puts.emplace_back(api::TxnPut{.key = "large/" + std::to_string(i), .value = "small"});
    }
    Transact(puts);
    return static_cast<std::int64_t>(bridge_.facts().revision);
  }

  static WatchRequest Key(const std::string& key, std::int64_t start = 0) {
    WatchRequest request;
    request.mutable_create_request()->set_key(key);
    request.mutable_create_request()->set_start_revision(start);
    return request;
  }
  static WatchRequest All(std::int64_t start, bool previous = false, bool fragment = false) {
    WatchRequest request = Key("", start);
    request.mutable_create_request()->set_range_end(std::string(1, '\0'));
    request.mutable_create_request()->set_prev_kv(previous);
    request.mutable_create_request()->set_fragment(fragment);
    return request;
  }
  static WatchRequest Cancellation(std::int64_t id) {
    WatchRequest request;
    request.mutable_cancel_request()->set_watch_id(id);
    return request;
  }
  static WatchRequest Progress() {
    WatchRequest request;
    request.mutable_progress_request();
    return request;
  }
  /// The requests arrive in one turn.
  void Send(const std::vector<WatchRequest>& requests) {
    OnLoop([&] {
      for (const WatchRequest& request : requests) {
        stream_->Receive({request.SerializeAsString(), nullptr});
      }
    });
  }

  /// The condition runs on the port's thread.
  void Await(const std::function<bool()>& is_so) {
    const Micros broken = system::MonotonicNow() + 300 * kSecond;  // TSan is slow.
    for (bool done = false; !done; ::poll(nullptr, 0, 1)) {
      OnLoop([&] { done = is_so(); });
      ASSERT_TRUE(done || system::MonotonicNow() < broken);
    }
  }
  /// All messages, once there are so many.
  std::vector<WatchResponse> Messages(std::size_t least) {
    std::vector<WatchResponse> messages;
    Await([&] { return client_->messages.size() >= least || client_->status; });
    OnLoop([&] { messages = client_->messages; });
    EXPECT_GE(messages.size(), least);
    messages.resize(std::max(least, messages.size()));
    return messages;
  }
  static bool IsProgress(const WatchResponse& message) {
    return message.watch_id() == -1 && !message.created();
  }
  /// All messages, once the stream has reported progress so often.
  std::vector<WatchResponse> UntilProgress(std::ptrdiff_t reports = 1) {
    Await([&] {
      return std::ranges::count_if(client_->messages, IsProgress) >= reports || client_->status;
    });
    OnLoop([this] { EXPECT_FALSE(client_->status.has_value()); });
    return Messages(0);
  }
  /// The events of each watch up to the present revision, as text.
  std::map<std::int64_t, std::string> Events() {
    const auto reports = std::ranges::count_if(Messages(0), IsProgress);
    Send({Progress()});
    std::map<std::int64_t, std::string> texts;
    for (const WatchResponse& message : UntilProgress(reports + 1)) {
      for (const Event& event : message.events()) {
        const std::string value = event.kv().value().substr(0, 5);
        texts[message.watch_id()] +=
            event.kv().key() + (event.type() == Event::DELETE ? "-" : "=" + value) + "@" +
            std::to_string(event.kv().mod_revision()) +
            (event.has_prev_kv() ? "(" + event.prev_kv().value().substr(0, 5) + ") " : " ");
      }
    }
    return texts;
  }

  std::optional<api::ReplyBody> Answer(const InboundCall& call) {
    const auto* range = std::get_if<api::RangeCall>(&call.body);
    if (range == nullptr) {
      return node_.Answer(call.body);
    }
    if (range->selector && fails_feed_.exchange(false)) {
      return api::Answer{Code::kUnavailable, {}, 0, {}, 0};
    }
    if (range->from == "secret") {
      return api::Answer{Code::kDenied, {}, 0, {}, 0};
    }
    if (range->from == "late" && withholds_) {
      return std::nullopt;
    }
    if (range->from == "large/" && reads_before_prune_-- <= 0) {
      return api::Answer{Code::kCompacted, {}, 0, {}, 0, kPrunedRevision};
    }
    std::optional<api::ReplyBody> reply = node_.Answer(call.body);
    if (auto* failure = std::get_if<api::Answer>(&*reply)) {
      failure->revision = compacted_;
    } else if (const auto& part = std::get<api::RangePart>(*reply);
               waits_ && part.entries.empty() && range->wait_ms > 0 &&
               part.revision >= bridge_.facts().revision &&
               !(range->reports_progress && part.revision > range->revision)) {
      return std::nullopt;
    }
    if (auto* const part = std::get_if<api::RangePart>(&*reply)) {
      if (range->selector && !LimitFeed(*range, part)) {
        return std::nullopt;
      }
      own_reads_ += range->selector ? 0 : 1;
      changes_ += static_cast<int>(part->entries.size());
    }
    ++replies_;
    return reply;
  }

  /// Ends the feed's part at `feed_limit_`. Returns false if the feed is there already.
  bool LimitFeed(const api::RangeCall& call, api::RangePart* part) const {
    const Revision limit = feed_limit_;
    std::erase_if(part->entries, [limit](const auto& change) { return change.revision > limit; });
    part->revision = std::min(part->revision, limit);
    return call.revision < limit;
  }

  using Texts = std::map<std::int64_t, std::string>;
  const std::string megabyte_ = std::string(1'000'000, 'v');
  testing::MemoryNode node_;
  Sequence sequence_ = 0;
  std::atomic<bool> withholds_ = false;
  std::atomic<bool> fails_feed_ = false;  // Fails the next call of the feed.
  std::atomic<bool> waits_ = true;        // False: each wait for changes runs out at once.
  std::atomic<Revision> compacted_ = 0;
  std::atomic<int> replies_ = 0;
  std::atomic<Revision> feed_limit_ = ~Revision{0};
  std::atomic<int> own_reads_ = 0;
  std::atomic<int> changes_ = 0;  // In all replies.
  static constexpr Revision kPrunedRevision = 1000;
  std::atomic<int> reads_before_prune_ = 0;  // Counts the reads from the key "large/".
  Bridge bridge_{{}};
  Runner runner_{&bridge_};
  PortState port_{.runner = &runner_};
  std::vector<std::shared_ptr<WatchClient>> clients_;
  std::shared_ptr<WatchClient> client_;
  std::shared_ptr<WatchStream> stream_;
  ports::testing::NodeLoop loop_{&bridge_,
                                 [this](const InboundCall& call) { return Answer(call); }};
};

TEST_F(WatchStreamTest, AWatchBeginsAtTheRevisionThatItNamesOrAfterThePresentOne) {
  Put("a", "1");
  Put("b", "2");
  Send({All(0), All(5)});
  for (const WatchResponse& created : Messages(2)) {
    EXPECT_TRUE(created.created() && created.events().empty());
    EXPECT_EQ(created.header().revision(), 3);
  }
  Send({All(3)});
  Put("a", "3");
  Put("a", "4");
  EXPECT_EQ(Events(), (Texts{{0, "a=3@4 a=4@5 "}, {1, "a=4@5 "}, {2, "b=2@3 a=3@4 a=4@5 "}}));
}

TEST_F(WatchStreamTest, AWatchTellsPreviousValuesAndLeavesOutWhatIsNotWanted) {
  WatchRequest deletes = All(1, true);
  deletes.mutable_create_request()->add_filters(WatchCreateRequest::NOPUT);
  WatchRequest puts = All(1);
  puts.mutable_create_request()->add_filters(WatchCreateRequest::NODELETE);
  Send({All(1, true), deletes, puts});
  Put("a", "1");
  Put("a", "2");
  Put("b", "3");
  Transact({api::TxnDelete{.keys = {"a", "c"}}});
  EXPECT_EQ(Events(), (Texts{{0, "a=1@2 a=2@3(1) b=3@4 a-@5(2) b-@5(3) "},
                             {1, "a-@5(2) b-@5(3) "},
                             {2, "a=1@2 a=2@3 b=3@4 "}}));
}

TEST_F(WatchStreamTest, ARefusedWatchSaysWhyAndAnswersKeepTheirOrder) {
  WatchRequest empty = Key("b");
  empty.mutable_create_request()->set_range_end("a");
  WatchRequest ninth = Key("a");
  ninth.mutable_create_request()->set_watch_id(9);
  Send({ninth, empty, All(-1), ninth, Cancellation(9), ninth});
  const std::vector<WatchResponse> answers = Messages(6);
  for (std::size_t i = 1; i <= 3; ++i) {
    EXPECT_TRUE(answers[i].created() && answers[i].canceled());
    EXPECT_EQ(answers[i].watch_id(), -1);
    EXPECT_FALSE(answers[i].cancel_reason().empty());
  }
  EXPECT_EQ(answers[2].cancel_reason(), "etcdserver: mvcc: required revision has been compacted");
  EXPECT_TRUE(answers[4].canceled() && answers[4].watch_id() == 9);
  EXPECT_TRUE(answers[5].created() && !answers[5].canceled() && answers[5].watch_id() == 9);
}

TEST_F(WatchStreamTest, AForbiddenWatchEndsAlone) {
  Put("other", "1");
  Send({Key("a"), Key("secret", 1)});
  const WatchResponse last = Messages(3)[2];
  EXPECT_EQ(last.watch_id(), 1);
  EXPECT_TRUE(last.canceled());
  EXPECT_EQ(last.cancel_reason(), "etcdserver: permission denied");
  Put("a", "1");
  EXPECT_EQ(Events(), (Texts{{0, "a=1@3 "}}));
}

TEST_F(WatchStreamTest, FedWatchesShareOneReadAndGetOnlyTheirOwnEvents) {
  constexpr int kWatches = 100;
  Send(std::vector<WatchRequest>(kWatches, Key("a")));
  Send({Key("b"), All(0, true)});
  Events();
  const int replies = replies_;
  Put("a", "1");
  Put("a", "2");
  const Texts texts = Events();
  EXPECT_EQ(std::ranges::count(texts, "a=1@2 a=2@3 ", &Texts::value_type::second), kWatches);
  EXPECT_FALSE(texts.contains(kWatches));
  EXPECT_EQ(texts.at(kWatches + 1), "a=1@2 a=2@3(1) ");
  EXPECT_LT(replies_ - replies, 10);
}

TEST_F(WatchStreamTest, ALaterRequestForProgressDoesNotDelayAnEarlierOne) {
  Send({Key("a")});
  Events();
  feed_limit_ = 1;
  for (int i = 0; i < 3; ++i) {
    Put("other", "v");
    Send({Progress()});
  }
  for (Revision revision = 2; revision <= 4; ++revision) {
    feed_limit_ = revision;
    EXPECT_EQ(UntilProgress(static_cast<std::ptrdiff_t>(revision)).back().header().revision(),
              revision);
  }
}

TEST_F(WatchStreamTest, AFeedThatLagsDropsOnlyTheWatchesWithChanges) {
  Send({Key("busy"), Key("quiet")});
  Events();
  feed_limit_ = 1;
  Put("busy", "v");
  // The feed stays one revision behind, until the busy watch reads by itself.
  while (own_reads_ == 0) {
    Put("busy", "v");
    const std::size_t messages = Messages(0).size();
    ++feed_limit_;
    Await([&] { return client_->messages.size() > messages || own_reads_ > 0; });
  }
  feed_limit_ = ~Revision{0};
  const Texts texts = Events();
  EXPECT_EQ(std::ranges::count(texts.at(0), '@'), bridge_.facts().revision - 1);
  EXPECT_LE(own_reads_, 2);
}

TEST_F(WatchStreamTest, AFailureOfTheFeedCostsNoEvent) {
  Send({Key("a")});
  std::string expected;
  for (int revision = 2; revision < 8; ++revision) {
    fails_feed_ = revision % 2 == 0;
    Put("a", "v");
    expected += "a=v@" + std::to_string(revision) + " ";
    EXPECT_EQ(Events().at(0), expected);
  }
}

TEST_F(WatchStreamTest, AFedWatchGetsThePreviousValueOfAKeyThatOneRevisionPutsAndDeletes) {
  Put("a", "old");
  Send({All(0, true)});
  Events();
  Transact({api::TxnPut{.key = "a", .value = "new"}, api::TxnDelete{.keys = {"a"}}});
  EXPECT_EQ(Events().at(0), "a=new@3(old) a-@3(old) ");
}

TEST_F(WatchStreamTest, AFedWatchGetsALargeRevisionInOneMessage) {
  Send({All(0, true), Key("large/3"), Key("other")});
  Events();
  const std::int64_t revision = ReplaceLargeValues(4);
  Put("other", "1");
  EXPECT_EQ(Events().at(1), "large/3=vvvvv@5 large/3=small@6 ");
  const std::vector<WatchResponse> messages = Messages(0);
  EXPECT_TRUE(std::ranges::any_of(messages, [revision](const WatchResponse& message) {
    return message.watch_id() == 0 && message.events_size() == 4 &&
           message.events(0).kv().mod_revision() == revision;
  }));
}

TEST_F(WatchStreamTest, ACompactionEndsOlderWatchesAndHidesPreviousValuesBelowIt) {
  for (const char* const value : {"1", "2", "3"}) {
    Put("a", value);
  }
  Write(Op::kCompact, {}, api::EncodeCompaction(compacted_ = 3));
  Send({All(2)});
  const WatchResponse lost = Messages(2)[1];
  EXPECT_TRUE(lost.canceled());
  EXPECT_EQ(lost.compact_revision(), 3);
  Send({All(3, true)});
  EXPECT_EQ(Events(), (Texts{{1, "a=2@3 a=3@4(2) "}}));
}

TEST_F(WatchStreamTest, TheGatewayEndsWithItsWatch) {
  Connect({.is_gateway = true});
  Send({All(-1)});
  Await([this] { return client_->status && client_->status->ok(); });
  Connect({.is_gateway = true});
  Put("other", "1");
  Send({Key("secret", 1)});
  Await([this] { return client_->status && client_->status->code == GrpcCode::kPermissionDenied; });
}

TEST_F(WatchStreamTest, NoWatchBeginsBeforeTheNodeHasToldItsRevision) {
  Put("a", "1");
  bridge_.SetFacts({});
  Send({Key("a")});
  EXPECT_TRUE(Messages(0).empty());
  bridge_.SetFacts({.revision = 2});
  EXPECT_EQ(Messages(1)[0].header().revision(), 2);
  EXPECT_EQ(Events(), Texts{});
}

TEST_F(WatchStreamTest, HeadersTellThePresentTerm) {
  Send({Key("a")});
  EXPECT_EQ(Messages(1)[0].header().raft_term(), 5U);
  bridge_.SetFacts({.term = 6, .revision = 1});
  Send({Cancellation(0)});
  EXPECT_EQ(Messages(2)[1].header().raft_term(), 6U);
}

TEST_F(WatchStreamTest, ProgressDoesNotWaitForIdleWatches) {
  Put("other", "1");
  Send({Key("a", 1), Progress()});
  EXPECT_EQ(UntilProgress().back().header().revision(), 2);
  Send({Key("b")});
  Put("other", "2");
  Send({Progress()});
  EXPECT_EQ(UntilProgress(2).back().header().revision(), 3);
}

TEST_F(WatchStreamTest, ProgressNeverLiesBelowAnEventThatWasSent) {
  withholds_ = true;
  Put("late", "1");
  Send({Key("a"), Key("late", 1), Progress()});
  const int replies = replies_;
  Put("a", "1");
  Put("a", "2");
  Await([&] { return replies_ > replies; });
  withholds_ = false;
  UntilProgress();  // Events must not take this report for the one that it asks for.
  EXPECT_EQ(Events(), (Texts{{0, "a=1@3 a=2@4 "}, {1, "late=1@2 "}}));
  std::int64_t sent = 0;
  std::int64_t reported = 0;
  for (const WatchResponse& message : Messages(0)) {
    for (const Event& event : message.events()) {
      EXPECT_GT(event.kv().mod_revision(), reported);
      sent = std::max(sent, event.kv().mod_revision());
    }
    if (IsProgress(message)) {
      reported = message.header().revision();
      EXPECT_GE(reported, sent);
    }
  }
}

TEST_F(WatchStreamTest, AWatchThatLagsHoldsBackProgressButNotTheEventsOfOthers) {
  withholds_ = true;
  Put("late", "1");
  Send({Key("a"), Key("late", 1), Progress()});
  Put("a", "1");
  EXPECT_EQ(Messages(3)[2].events_size(), 1);
  Send({Cancellation(1)});
  EXPECT_EQ(UntilProgress().back().header().revision(), 3);
}

TEST_F(WatchStreamTest, ProgressNeverLiesBeforeTheStartOfANewWatch) {
  withholds_ = true;
  Put("late", "1");
  Send({Key("late", 1), Progress()});
  Put("a", "1");
  Send({Key("a")});
  EXPECT_EQ(Messages(2)[1].header().revision(), 3);
  withholds_ = false;
  EXPECT_EQ(UntilProgress().back().header().revision(), 3);
}

// The client has read revision 4 at a node that is ahead. It resumes after each reported revision.
TEST_F(WatchStreamTest, ProgressWaitsUntilTheNodeHasReachedTheStartOfEachWatch) {
  Send({Key("a"), Key("b", 5), Progress()});
  Messages(2);
  Put("a", "1");
  EXPECT_EQ(Messages(3)[2].events_size(), 1) << "the other watches go on meanwhile";
  Put("b", "1");
  Put("b", "2");
  EXPECT_EQ(UntilProgress().back().header().revision(), 4);
}

TEST_F(WatchStreamTest, AWatchThatStartsInTheFutureDefersAnOpenRequestForProgress) {
  withholds_ = true;
  Put("late", "1");
  Send({Key("late", 1), Progress(), Key("b", 4)});
  Messages(2);
  withholds_ = false;
  EXPECT_EQ(Messages(3)[2].events_size(), 1);
  Put("a", "1");
  EXPECT_EQ(UntilProgress().back().header().revision(), 3);
}

TEST_F(WatchStreamTest, ProgressComesOnceTheWatchThatStartsInTheFutureIsCancelled) {
  Send({Key("a"), Key("b", 1000), Progress(), Cancellation(1)});
  const std::vector<WatchResponse> messages = UntilProgress();
  ASSERT_EQ(messages.size(), 4U);
  EXPECT_TRUE(messages[2].canceled());
  EXPECT_EQ(messages[3].header().revision(), 1);
}

TEST_F(WatchStreamTest, PeriodicProgressNeverLiesBeforeTheStartOfItsWatch) {
  OnLoop([this] { port_.config.progress_interval = 0; });
  waits_ = false;
  WatchRequest request = Key("a", 3);
  request.mutable_create_request()->set_progress_notify(true);
  Send({request});
  Await([this] { return replies_ >= 3; });
  Put("other", "1");
  EXPECT_EQ(Messages(2)[1].header().revision(), 2);
}

TEST_F(WatchStreamTest, AllChangesOfARevisionAreInOneMessage) {
  Put("before", "1");
  std::vector<api::TxnOperation> puts;
  for (int i = 0; i < 100; ++i) {  // more than a part of a range holds
    puts.emplace_back(api::TxnPut{.key = std::to_string(i), .value = std::string(8192, 'v')});
  }
  Transact(puts);
  Put("after", "1");
  Send({All(1)});
  const std::vector<WatchResponse> messages = Messages(4);
  EXPECT_EQ(messages[1].events_size(), 1);
  EXPECT_EQ(messages[2].events_size(), 100);
  EXPECT_EQ(messages[2].header().revision(), 3);
  EXPECT_EQ(messages[3].events_size(), 1);
}

TEST_F(WatchStreamTest, ARevisionOfSeventyMegabytesIsOneMessageThatGoesInPieces) {
  Send({All(ReplaceLargeValues(70), true)});
  Await([this] { return client_->messages.size() == 2 || client_->status; });
  OnLoop([this] {
    ASSERT_EQ(client_->messages.back().events_size(), 70);
    for (const Event& event : client_->messages.back().events()) {
      EXPECT_TRUE(event.prev_kv().value() == megabyte_ && event.kv().value() == "small");
    }
    EXPECT_LT(client_->most_unread, 2'000'000U);
  });
}

TEST_F(WatchStreamTest, NothingComesBetweenTheFragmentsOfARevision) {
  const std::int64_t revision = ReplaceLargeValues(5);
  Put("after", "1");
  Send(
      {All(revision, true, true), All(revision, true, true), All(revision, true), Key("after", 1)});
  const Texts texts = Events();
  EXPECT_EQ(texts.at(0),
            "large/0=small@7(vvvvv) large/1=small@7(vvvvv) large/2=small@7(vvvvv) "
            "large/3=small@7(vvvvv) large/4=small@7(vvvvv) after=1@8 ");
  EXPECT_EQ(texts,
            (Texts{{0, texts.at(0)}, {1, texts.at(0)}, {2, texts.at(0)}, {3, "after=1@8 "}}));
  const std::vector<WatchResponse> messages = Messages(0);
  int fragments = 0;
  for (std::size_t i = 0; i < messages.size(); ++i) {
    if (messages[i].fragment()) {
      ++fragments;
      EXPECT_EQ(messages.at(i + 1).watch_id(), messages[i].watch_id());
      EXPECT_EQ(messages.at(i + 1).header().revision(), revision);
    }
  }
  EXPECT_EQ(fragments, 8);
}

TEST_F(WatchStreamTest, ACompactionWithinAMessageDoesNotChangeItsLength) {
  const std::int64_t revision = ReplaceLargeValues(3);
  SetReading(false);
  Send({All(revision, true)});
  Await([this] { return client_->stated.has_value(); });
  Write(Op::kCompact, {}, api::EncodeCompaction(static_cast<Revision>(revision)));
  SetReading(true);
  EXPECT_EQ(Events().at(0),
            "large/0=small@5(vvvvv) large/1=small@5(vvvvv) large/2=small@5(vvvvv) ");
}

TEST_F(WatchStreamTest, APruneAtAnyReadOfALargeRevisionEndsOnlyItsWatch) {
  constexpr int kValues = 4;
  const std::int64_t revision = ReplaceLargeValues(kValues);
  for (const bool fragment : {false, true}) {
    WatchRequest large = All(revision, true, fragment);
    large.mutable_create_request()->set_key("large/");
    int reads = 0;
    for (int whole_revisions = 0; whole_revisions == 0; ++reads) {
      SCOPED_TRACE(reads);
      Leave();
      Connect({});
      reads_before_prune_ = reads;
      Send({Key("a"), large});
      Await([this] {
        return client_->status || std::ranges::any_of(client_->messages, &WatchResponse::canceled);
      });
      Put("a", "1");
      ASSERT_EQ(Events()[0], "a=1@" + std::to_string(bridge_.facts().revision) + " ");
      int events = 0;
      for (const WatchResponse& message : Messages(0)) {
        events += message.watch_id() == 1 ? message.events_size() : 0;
        if (message.canceled()) {
          EXPECT_EQ(message.watch_id(), 1);
          EXPECT_EQ(message.compact_revision(), kPrunedRevision);
        } else if (message.watch_id() == 1 && !message.created() && !message.fragment()) {
          EXPECT_EQ(events, kValues) << "the client must see no partial revision";
          ++whole_revisions;
        }
      }
    }
    EXPECT_GT(reads, kValues);
  }
}

TEST_F(WatchStreamTest, ALargeRevisionThatIsFilteredOutGivesNoMessage) {
  const std::int64_t revision = ReplaceLargeValues(3);
  for (const bool fragment : {false, true}) {
    WatchRequest deletes = All(revision, true, fragment);
    deletes.mutable_create_request()->add_filters(WatchCreateRequest::NOPUT);
    Send({deletes});
  }
  Send({Progress()});
  EXPECT_EQ(UntilProgress().size(), 3U);
}

TEST_F(WatchStreamTest, AnUnreadStreamHoldsNoEventsAndMissesNone) {
  constexpr int kWatches = 20;
  Send(std::vector<WatchRequest>(kWatches, Key("a")));
  Messages(kWatches);
  SetReading(false);
  Put("a", megabyte_);
  Put("a", "small");
  Await([this] { return replies_ > 0; });
  Send({Cancellation(kWatches - 1)});
  SetReading(true);
  const Texts texts = Events();
  for (int id = 0; id < kWatches - 1; ++id) {
    EXPECT_EQ(texts.at(id), "a=vvvvv@2 a=small@3 ");
  }
  OnLoop([this] { EXPECT_LT(client_->most_unread, 2'500'000U); });
  EXPECT_LT(replies_, 6 * kWatches) << "a watch reads a dropped message once more";
}

TEST_F(WatchStreamTest, AStreamServesAllWatchesOfItsPortAndRefusesMore) {
  waits_ = false;  // This test can take longer than the feed waits for a node.
  Put("a", std::string(200, 'v'));
  Send(std::vector<WatchRequest>(kMaxWatchesPerPort + 1, Key("a", 2)));
  const Texts texts = Events();
  EXPECT_EQ(std::ranges::count(texts, "a=vvvvv@2 ", &Texts::value_type::second),
            kMaxWatchesPerPort);
  EXPECT_EQ(std::ranges::count(Messages(0), "mvcc: the node has too many watches",
                               &WatchResponse::cancel_reason),
            1);
}

TEST_F(WatchStreamTest, RequestsThatWaitDoNotTakeTheStack) {
  OnLoop([this] {
    stream_->Receive({Progress().SerializeAsString(), nullptr});
    const std::string bytes = Cancellation(7).SerializeAsString();  // there is no such watch
    for (int i = 0; i < 300'000; ++i) {
      stream_->Receive({bytes, nullptr});
    }
  });
  Send({Key("a")});
  EXPECT_TRUE(Messages(2)[1].created());
}

TEST_F(WatchStreamTest, AClosedStreamEndsItsOps) {
  Send({Key("a"), Key("b")});
  Put("a", "1");
  Messages(3);
  Leave();
  Connect({});
  Send({Key("c", 1)});
  Events();
  const int changes = changes_;
  Put("a", "2");
  Put("b", "1");
  Events();
  EXPECT_EQ(changes_, changes) << "the node copies no change that nobody watches";
  OnLoop([this] { EXPECT_EQ(clients_.front()->messages.size(), 3U); });
}

}  // namespace
}  // namespace cairn::ports::etcd
