#include "node/ports/bridge.h"

#include <gtest/gtest.h>
#include <poll.h>

#include <chrono>
#include <future>
#include <list>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "api/ops/call.h"
#include "api/ops/scan.h"
#include "api/ops/write.h"
#include "base/common/limits.h"
#include "core/chain/sha256.h"
#include "node/ports/client_ports.h"
#include "node/ports/task.h"
#include "tests/unit/node/ports/node_loop.h"

namespace cairn::ports {
namespace {

constexpr ops::Timeouts kPatient{.timeout = 60 * kSecond};
constexpr std::size_t kLargeValue = 100'000;

/// Runs ops on a bridge for the test's thread.
class Askers {
 public:
  struct One {
    One(Runner* runner, CallerPtr caller, const void* connection)
        : task(runner, std::move(caller), connection) {}
    Status End() { return ended.get_future().get(); }
    const std::string& Value() {
      EXPECT_TRUE(End().ok());
      return std::get<api::Answer>(dynamic_cast<ops::Call&>(*op).reply()).value;
    }

    std::unique_ptr<ops::Op> op;
    Task task;
    std::promise<void> output;  // Or a report of progress.
    std::promise<Status> ended;
  };

  explicit Askers(Bridge* bridge, Micros rest = 60 * kSecond)
      : bridge_(bridge), runner_(bridge, rest) {}
  ~Askers() { bridge_->loop().Stop(); }
  Askers(const Askers&) = delete;
  Askers& operator=(const Askers&) = delete;

  /// Returns when what the job has caused is on its way to the node.
  void Do(const std::function<void()>& job) {
    bridge_->loop().PostAndWait(job);
    for (int turn = 0; turn < 3; ++turn) {
      bridge_->loop().PostAndWait([] {});
    }
  }
  One& Run(const std::function<std::unique_ptr<ops::Op>(Task&)>& make,
           const CallerPtr& caller = nullptr) {
    Do([&] {
      One& one = all_.emplace_back(&runner_, caller, connection);
      one.op = make(one.task);
      one.task.Run(one.op.get(), [&one](Task::Event event) {
        event == Task::Event::kEnd ? one.ended.set_value(one.op->status()) : one.output.set_value();
      });
    });
    return all_.back();
  }
  One& Ask(const api::CallBody& call, const CallerPtr& caller = nullptr,
           const ops::Timeouts& terms = kPatient) {
    return Run([&](Task&) { return std::make_unique<ops::Call>(call, terms); }, caller);
  }
  One& Put(const std::string& value, const CallerPtr& caller = nullptr) {
    return Run(
        [&](Task& task) {
          task.session()->LowerBase(1);
          return std::make_unique<ops::Write>(
              task.session(), Request{.op = Op::kPut, .key = "k", .value = value}, kPatient);
        },
        caller);
  }
  One& Scan() {
    return Run([](Task&) { return std::make_unique<ops::Scan>(ops::ScanQuery{}, kPatient); });
  }
  void Cancel(One& one) {
    Do([&one] {
      one.task.Stop();
      one.op.reset();
    });
  }

  const void* connection = nullptr;  ///< Of the next op.

 private:
  Bridge* bridge_;
  Runner runner_;
  std::list<One> all_;
};

/// What a node's loop does: it waits for the event, and takes a call.
InboundCall AwaitCall(ClientPort* door) {
  for (;;) {
    if (auto call = door->Next()) {
      return *std::move(call);
    }
    pollfd item{door->descriptor(), POLLIN, 0};
    EXPECT_EQ(::poll(&item, 1, 60'000), 1);
    door->Poll();
  }
}

/// A read gets its key as its value, and a range one large entry and a next part.
void Echo(ClientPort* door, const InboundCall& call) {
  if (const auto* range = std::get_if<api::RangeCall>(&call.body)) {
    const std::string key = range->from + "k";
    door->ReplyWithRange(call.address,
                         {.entries = {{.key = key, .value = std::string(kLargeValue, 'v')}},
                          .count = 1,
                          .next = key + "k",
                          .revision = 1});
  } else {
    const auto* read = std::get_if<api::Read>(&call.body);
    door->Reply(call.address, api::Answer{Code::kOk, "", 2, read == nullptr ? "" : read->key});
  }
  door->Flush();
}

/// Returns the number of calls that were served.
int PayAll(ClientPort* door) {
  int served = 0;
  door->ServeDeferred(
      [&](InboundCall& call) {
        Echo(door, call);
        return ++served;
      },
      [] { return false; });
  door->Flush();
  return served;
}

const Request& WrittenBy(const InboundCall& call) {
  return std::get<api::Write>(call.body).request;
}

TEST(BridgeTest, EachTaskGetsItsOwnAnswer) {
  Bridge bridge({});
  Askers askers(&bridge);
  std::vector<Askers::One*> asked;
  std::vector<InboundCall> calls;
  for (int i = 0; i < 20; ++i) {
    asked.push_back(&askers.Ask(api::Read{std::to_string(i)}));
    calls.push_back(AwaitCall(&bridge));
  }
  for (auto call = calls.rbegin(); call != calls.rend(); ++call) {
    Echo(&bridge, *call);
  }
  for (std::size_t i = 0; i < asked.size(); ++i) {
    EXPECT_EQ(asked[i]->Value(), std::to_string(i));
  }
}

TEST(BridgeTest, PostponedCallsAreServedWhileTimeIsLeft) {
  Bridge bridge({});
  Askers askers(&bridge);
  auto& asked = askers.Ask(api::Read{"a"});
  bridge.Defer(AwaitCall(&bridge));
  bridge.ServeDeferred(nullptr, [] { return true; });
  EXPECT_TRUE(bridge.CanServeDeferred());
  EXPECT_EQ(PayAll(&bridge), 1);
  EXPECT_FALSE(bridge.CanServeDeferred());
  EXPECT_EQ(asked.Value(), "a");
}

TEST(BridgeTest, AClientWithoutCredentialsOrWithOldOnesHasNoRights) {
  Bridge bridge({.has_keys = true});
  Askers askers(&bridge);
  const auto know = [&bridge](const Hash& token_hash, std::uint64_t number) {
    const access::FileAccess file{.clients = {{{1}, {.name = "ann", .token_hash = token_hash}}}};
    bridge.SetCallers(std::make_shared<const access::CallerTable>(file, api::Users{},
                                                                  access::Startup::kDone, number));
  };
  askers.Ask(api::Read{"key"}, nullptr);
  EXPECT_FALSE(api::CheckPermission(*AwaitCall(&bridge).caller, api::Read{"key"}).ok());
  know(chain::Sha256("ann's"), 1);
  const CallerPtr ann = CallerForToken(*bridge.callers(), "ann's").value();
  EXPECT_TRUE(bridge.IsAllowed(ann, api::Read{"key"}));
  EXPECT_FALSE(bridge.IsAllowed(nullptr, api::Read{"key"}));
  know(chain::Sha256("new"), 2);
  EXPECT_FALSE(bridge.IsAllowed(ann, api::Read{"key"}));
}

TEST(BridgeTest, AnOpEndsAtItsDeadlineAndTheLateAnswerIsCounted) {
  Bridge bridge({});
  Askers askers(&bridge);
  EXPECT_EQ(askers.Ask(api::Read{"a"}, nullptr, {.timeout = 1000}).End().code(),
            Code::kUnavailable);
  auto& next = askers.Ask(api::Read{"b"});
  Echo(&bridge, AwaitCall(&bridge));
  EXPECT_EQ(next.Value(), "b");
  EXPECT_EQ(bridge.unsent(), 1U);
}

TEST(BridgeTest, ASlowCallOutlastsItsTimeoutOnlyAtANodeThatHasALeader) {
  constexpr ops::Timeouts kShort{.timeout = 3'600'000};
  Bridge led({});
  Bridge leaderless({});
  leaderless.SetFacts({.leaderless_since = 1, .stalled_since = 1});
  Askers at_led(&led);
  Askers at_leaderless(&leaderless);
  auto& read =
      at_led.Run([&](Task&) { return std::make_unique<ops::Scan>(ops::ScanQuery{}, kShort); });
  auto& write = at_led.Run([&](Task& task) {
    task.session()->LowerBase(1);
    return std::make_unique<ops::Write>(task.session(), Request{.key = "k"}, kShort);
  });
  auto refused = at_leaderless.Ask(api::Read{"a"}, nullptr, kShort).ended.get_future();
  while (refused.wait_for(std::chrono::milliseconds(10)) != std::future_status::ready) {
    led.Tick();
    leaderless.Tick();
  }
  EXPECT_EQ(refused.get().code(), Code::kUnavailable);
  bool has_ended = true;
  at_led.Do([&] { has_ended = read.op->ended() || write.op->ended(); });
  ASSERT_FALSE(has_ended);
  const InboundCall range = AwaitCall(&led);
  EXPECT_TRUE(range.awaits_catch_up);
  Echo(&led, range);
  Echo(&led, AwaitCall(&led));
  read.output.get_future().get();
  EXPECT_TRUE(write.End().ok());
}

TEST(BridgeTest, TheNodeNeverSeesAWriteThatWasCancelledBeforeItsTurn) {
  Bridge bridge({.awaits_apply = true});
  Askers askers(&bridge);
  askers.Cancel(askers.Put("old"));
  askers.Put("new");
  const InboundCall call = AwaitCall(&bridge);
  EXPECT_EQ(WrittenBy(call).value, "new");
  EXPECT_TRUE(call.awaits_apply);
}

TEST(BridgeTest, ALaterWriteFencesACancelledOneOfItsAuthor) {
  Bridge bridge({});
  Askers askers(&bridge);
  auto& cancelled = askers.Put("old");
  const InboundCall old = AwaitCall(&bridge);
  askers.Cancel(cancelled);
  askers.Put("new");
  const InboundCall later = AwaitCall(&bridge);
  EXPECT_EQ(WrittenBy(later).client, WrittenBy(old).client);
  EXPECT_GT(WrittenBy(later).first_open, WrittenBy(old).sequence);

  api::FileClient bob{.name = "bob"};
  bob.author.bytes.fill(1);
  askers.Put("other", api::MakeCaller(bob));
  EXPECT_NE(WrittenBy(AwaitCall(&bridge)).client, WrittenBy(old).client);
}

TEST(BridgeTest, MoreWritesThanASessionMayHaveOpenWaitAndSucceed) {
  Bridge bridge({});
  Askers askers(&bridge);
  std::vector<Askers::One*> puts;
  while (puts.size() < kMaxOpenRequests + 10) {
    puts.push_back(&askers.Put("v"));
  }
  const testing::NodeLoop node(&bridge, [](const InboundCall& call) {
    EXPECT_LT(WrittenBy(call).sequence - WrittenBy(call).first_open, kMaxOpenRequests);
    return api::Answer{Code::kOk, "", 2, {}};
  });
  for (Askers::One* put : puts) {
    EXPECT_TRUE(put->End().ok());
  }
}

TEST(BridgeTest, WritesBeyondTheBoundWaitInOrderAndReadsPassThem) {
  Bridge bridge({.max_write_bytes = 10});
  Askers askers(&bridge);
  askers.Put("fills the bound");
  auto& cancelled = askers.Put("cancelled");
  askers.Put("second");
  askers.Put("third");
  askers.Cancel(cancelled);
  askers.Ask(api::Read{"a"});
  const InboundCall first = AwaitCall(&bridge);
  EXPECT_TRUE(std::holds_alternative<api::Read>(AwaitCall(&bridge).body));
  EXPECT_FALSE(bridge.Next());
  Echo(&bridge, first);
  EXPECT_EQ(WrittenBy(AwaitCall(&bridge)).value, "second");
  EXPECT_EQ(WrittenBy(AwaitCall(&bridge)).value, "third");
}

TEST(BridgeTest, ReadsWaitWhileRepliesAreNotConsumed) {
  Bridge bridge({.max_reply_bytes = kLargeValue});
  Askers askers(&bridge);
  auto& slow = askers.Scan();
  Echo(&bridge, AwaitCall(&bridge));
  slow.output.get_future().wait();
  EXPECT_FALSE(bridge.Next()) << "the scan rests";

  auto& read = askers.Ask(api::Read{"a"});
  bridge.Defer(AwaitCall(&bridge));
  askers.Ask(api::LeaseCall{});
  bridge.Defer(AwaitCall(&bridge));
  EXPECT_EQ(PayAll(&bridge), 1) << "only the call with a small reply";
  EXPECT_FALSE(bridge.CanServeDeferred());

  askers.Do([&] { slow.task.Resume(); });
  EXPECT_TRUE(std::holds_alternative<api::RangeCall>(AwaitCall(&bridge).body));
  EXPECT_EQ(PayAll(&bridge), 1);
  EXPECT_EQ(read.Value(), "a");
}

TEST(BridgeTest, AConsumerThatHasMadeRoomDoesNotWaitForOthers) {
  Bridge bridge({.max_reply_bytes = kLargeValue});
  Askers askers(&bridge);
  auto& fast = askers.Scan();
  auto& slow = askers.Scan();
  for (Askers::One* scan : {&fast, &slow}) {
    Echo(&bridge, AwaitCall(&bridge));
    scan->output.get_future().wait();
  }
  askers.Do([&] {
    fast.output = {};
    fast.task.Resume();
  });
  bridge.Defer(AwaitCall(&bridge));
  ASSERT_TRUE(bridge.is_full());
  EXPECT_EQ(PayAll(&bridge), 1);
}

TEST(BridgeTest, AnOpThatKeepsMemoryFromOthersForLongIsEnded) {
  Bridge bridge({.max_reply_bytes = kLargeValue});
  Askers askers(&bridge, /*rest=*/1000);
  auto& slow = askers.Scan();
  Echo(&bridge, AwaitCall(&bridge));
  EXPECT_EQ(slow.End().code(), Code::kUnavailable);
  EXPECT_FALSE(bridge.is_full());
}

TEST(BridgeTest, AWatchIsHurriedUntilItsReplyWhenItsTaskAsksOrStops) {
  Bridge bridge({});
  Askers askers(&bridge);
  const auto hurried = [&bridge] {
    std::vector<ReturnAddress> calls;
    EXPECT_FALSE(bridge.Next());
    bridge.ListInterrupted(&calls);
    std::set<std::uint64_t> ids;
    for (const ReturnAddress& call : calls) {
      ids.insert(call.call_id);
    }
    return ids;
  };
  const api::RangeCall watch{.view = api::View::kChanges, .wait_ms = 60'000};
  auto& asking = askers.Ask(watch);
  auto& stopping = askers.Ask(watch);
  const InboundCall first = AwaitCall(&bridge);
  const InboundCall second = AwaitCall(&bridge);
  EXPECT_TRUE(hurried().empty());
  askers.Do([&] { bridge.Interrupt(first.address.connection); });
  askers.Cancel(stopping);
  EXPECT_EQ(hurried(), (std::set{first.address.call_id, second.address.call_id}));
  Echo(&bridge, first);
  EXPECT_EQ(hurried(), std::set{second.address.call_id});
  EXPECT_TRUE(asking.End().ok());
}

TEST(BridgeTest, ConnectionsTakeTurns) {
  Bridge bridge({});
  Askers askers(&bridge);
  const std::string connections = "ab";
  for (const std::string key : {"a1", "a2", "a3", "a4", "b1", "b2"}) {
    askers.connection = &connections[connections.find(key.front())];
    askers.Ask(api::Read{key});
    bridge.Defer(AwaitCall(&bridge));
  }
  std::string served;
  bridge.ServeDeferred(
      [&served](InboundCall& call) {
        served += std::get<api::Read>(call.body).key;
        return std::size_t{0};
      },
      [] { return false; });
  EXPECT_EQ(served, "a1b1a2b2a3a4");
}

TEST(BridgeTest, ACallbackMayDestroyItsTask) {
  Bridge bridge({});
  Runner runner(&bridge);
  ops::Call call(api::Read{"a"}, kPatient);
  std::unique_ptr<Task> task;
  std::promise<NodeFacts> done;
  bridge.loop().PostAndWait([&] {
    task = std::make_unique<Task>(&runner, nullptr);
    task->Run(&call, [&](Task::Event /*event*/) {
      task.reset();
      done.set_value(bridge.facts());
    });
  });
  const InboundCall inbound = AwaitCall(&bridge);
  const NodeFacts facts{.term = 3, .leader = 2, .revision = 9};
  bridge.SetFacts(facts);
  Echo(&bridge, inbound);
  EXPECT_EQ(done.get_future().get(), facts);
  bridge.loop().Stop();
}

TEST(DoorsTest, AReplyLeavesThroughTheDoorByWhichItsCallCame) {
  std::vector<std::unique_ptr<ClientPort>> both;
  std::vector<Bridge*> bridges;
  for (int i = 0; i < 2; ++i) {
    auto bridge = std::make_unique<Bridge>(Bridge::Options{});
    bridges.push_back(bridge.get());
    both.push_back(std::move(bridge));
  }
  ClientPorts all(std::move(both));
  Askers at_first(bridges[0]);
  Askers at_second(bridges[1]);
  auto& first = at_first.Ask(api::Read{"first"});
  auto& second = at_second.Ask(api::Read{"second"});
  all.Defer(AwaitCall(&all));
  all.Defer(AwaitCall(&all));
  EXPECT_EQ(PayAll(&all), 2);
  EXPECT_EQ(first.Value(), "first");
  EXPECT_EQ(second.Value(), "second");
  EXPECT_FALSE(all.CanServeDeferred());
}

}  // namespace
}  // namespace cairn::ports
