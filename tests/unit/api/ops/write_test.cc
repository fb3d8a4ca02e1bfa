#include "api/ops/write.h"

#include <gtest/gtest.h>

#include <deque>

#include "api/ops/call.h"
#include "base/common/limits.h"
#include "unit/api/ops/fake_node.h"

namespace cairn::ops::testing {
namespace {

using Kind = Step::Kind;

Request PutOf(std::string value) {
  return {.op = cairn::Op::kPut, .key = "k", .value = std::move(value)};
}

/// Drives the write until its request is sent, and returns that without delivering it.
Request Transmit(FakeNode* node, Write* write) {
  for (;;) {
    const Step step = write->Next(node->now);
    CAIRN_CHECK(step.kind == Kind::kCall, "the write is sent at once");
    const auto* sent = std::get_if<api::Write>(step.call);
    if (sent != nullptr && sent->request.key == "k") {
      return sent->request;
    }
    write->OnReply(node->Answer(*step.call));
  }
}

/// A put that was cancelled on its way.
Request Abandon(FakeNode* node) {
  Write old(&node->session, PutOf("old"));
  Request late = Transmit(node, &old);
  old.Cancel();
  EXPECT_EQ(old.status().code(), Code::kUnknownOutcome);
  return late;
}

Code PutNow(FakeNode* node, std::string value) {
  Write write(&node->session, PutOf(std::move(value)));
  node->Pull(&write);
  return write.status().code();
}

TEST(Write, TakesOneCallOnceTheSessionHasItsBase) {
  FakeNode node;
  EXPECT_EQ(PutNow(&node, "1"), Code::kOk);
  EXPECT_EQ(PutNow(&node, "2"), Code::kOk);
  EXPECT_EQ(node.calls, 3);
}

TEST(Write, IsSentAgainAndAppliedOnce) {
  FakeNode node;
  Write write(&node.session, PutOf("v"));
  node.Apply(Transmit(&node, &write));
  write.OnReply(api::Answer{Code::kUnknownOutcome, "the leader has changed", 0, {}});
  EXPECT_EQ(write.Next(node.now).kind, Kind::kWait);
  node.Pull(&write);
  EXPECT_TRUE(write.status().ok());
  EXPECT_EQ(node.writes, 1);
  EXPECT_EQ(node.Present().at(0).version, 1U);
}

TEST(Write, IsNotSentAgainAfterAnInjectedRefusal) {
  FakeNode node;
  Write write(&node.session, PutOf("v"));
  Transmit(&node, &write);
  write.OnReply(api::AnswerFromStatus({Code::kUnavailable, "injected", Reason::kInjectedFault}));
  EXPECT_EQ(write.Next(node.now).kind, Kind::kEnd);
  EXPECT_EQ(write.status().code(), Code::kUnavailable);
}

TEST(Write, IsNeverSentAgainAfterCancelOrItsDeadline) {
  for (const bool cancels : {false, true}) {
    FakeNode node;
    Write write(&node.session, PutOf("v"), {.deadline = node.now + 200'000});
    Transmit(&node, &write);
    write.OnReply(Unavailable());
    ASSERT_EQ(write.Next(node.now).kind, Kind::kWait);
    if (cancels) {
      write.Cancel();
    }
    EXPECT_EQ(write.Next(node.now + (cancels ? kRetryDelay : 200'000)).kind, Kind::kEnd);
    EXPECT_EQ(write.status().code(), Code::kUnavailable);
    EXPECT_EQ(write.status().message(), "no leader");
  }
}

TEST(Write, IsNotSentAgainIfTheNodeHasNoTimeToRefuseIt) {
  constexpr Micros kRefusalTakes = 700'000;
  FakeNode node;
  Write write(&node.session, PutOf("v"));
  Transmit(&node, &write);
  const Micros until = node.now + Timeouts().timeout;
  int refusals = 0;
  for (; !write.ended(); ++refusals) {
    node.now += kRefusalTakes;
    ASSERT_LT(node.now, until);
    write.OnReply(Unavailable());
    if (const Step pause = write.Next(node.now); pause.kind == Kind::kWait) {
      node.now = pause.until;
      ASSERT_EQ(write.Next(node.now).kind, Kind::kCall);
    }
  }
  EXPECT_EQ(refusals, 9);
  EXPECT_EQ(write.status().code(), Code::kUnavailable);
}

TEST(Write, HasAnUnknownOutcomeWithoutAnAnswer) {
  FakeNode node;
  Write write(&node.session, PutOf("v"));
  Transmit(&node, &write);
  const Step wait = write.Next(node.now);
  EXPECT_EQ(wait.until, node.now + Timeouts().timeout);
  EXPECT_EQ(write.Next(wait.until).kind, Kind::kEnd);
  EXPECT_EQ(write.status().code(), Code::kUnknownOutcome);
}

TEST(Write, WaitsLongerWhenItsTimeoutIsExtendedButKeepsItsDeadline) {
  FakeNode node;
  const Micros deadline = node.now + 2 * Timeouts().timeout + kSecond;
  Write write(&node.session, PutOf("v"), {.deadline = deadline});
  Transmit(&node, &write);
  for (const Micros until : {node.now + 2 * Timeouts().timeout, deadline}) {
    node.now += Timeouts().timeout;
    write.ExtendTimeout(node.now);
    const Step wait = write.Next(node.now);
    EXPECT_EQ(wait.kind, Kind::kWait) << "the write is not sent again";
    EXPECT_EQ(wait.until, until);
  }
  write.ExtendTimeout(deadline);
  EXPECT_EQ(write.Next(deadline).kind, Kind::kEnd);
}

TEST(Write, CancelledNeverOvertakesALaterOne) {
  FakeNode node;
  const Request late = Abandon(&node);
  EXPECT_EQ(PutNow(&node, "new"), Code::kOk);
  node.Apply(late);
  EXPECT_EQ(node.Present().at(0).value, "new");
}

TEST(Write, CancelledNeverOvertakesWhileAnEarlierOneIsOpen) {
  FakeNode node;
  Write first(&node.session, PutOf("first"));
  const Request slow = Transmit(&node, &first);
  const Request late = Abandon(&node);
  Write later(&node.session, PutOf("new"));
  EXPECT_EQ(later.Next(node.now).kind, Kind::kWait);
  first.OnReply(node.Apply(slow));
  node.Pull(&later);
  node.Apply(late);
  EXPECT_EQ(node.Present().at(0).value, "new");
}

TEST(Write, CancelledNeverOvertakesAfterALongPause) {
  for (const bool is_evicted : {false, true}) {
    FakeNode node(4);
    ASSERT_EQ(PutNow(&node, "first"), Code::kOk);
    const Request late = Abandon(&node);
    node.now += 10 * kSessionIdleTimeout;
    EXPECT_FALSE(node.session.IsExpired(node.now));
    for (ClientId other = 1; is_evicted && other < 9; ++other) {
      node.Do(cairn::Op::kPut, "other", "v", other);
    }
    EXPECT_EQ(PutNow(&node, "new"), Code::kOk);
    EXPECT_EQ(node.session.id() != late.client, is_evicted);
    node.Apply(late);
    EXPECT_EQ(node.Present().at(0).value, "new");
  }
}

TEST(Write, IsNotSentWhileItsFenceIsInDoubt) {
  FakeNode node;
  Abandon(&node);
  node.now += 2 * kSessionIdleTimeout;
  node.before = [](const api::CallBody& call) {
    EXPECT_EQ(std::get<api::Write>(call).request.key, "");
    return api::Answer{Code::kUnknownOutcome, "lost", 0, {}};
  };
  EXPECT_EQ(PutNow(&node, "new"), Code::kUnavailable);
}

TEST(Write, TakesAnswersToSeveralTransmissions) {
  Session session([] { return 7; }, Session::BaseSource::kByDriver);
  Write write(&session, PutOf("v"));
  ASSERT_TRUE(write.AssignSequence(1));
  write.StampBase(9);
  write.OnSent(1);
  write.OnReply(api::Answer{Code::kUnavailable, "the chain ends at slot 5", 5, {}});
  for (const Slot decided : {Slot{5}, Slot{8}, Slot{3}}) {
    write.StampBase(decided);
    write.OnSent(1);
    EXPECT_EQ(write.request().session_base, 5U) << "it falls only while the write is not in doubt";
  }
  write.OnReply(api::Answer{Code::kDenied, "not here", 0, {}});
  EXPECT_FALSE(write.ended());
  write.OnReply(api::Answer{Code::kOk, "", 12, {}});
  EXPECT_TRUE(write.applied());
}

TEST(Session, IsRenewedWhenIdleOrRefused) {
  FakeNode node;
  PutNow(&node, "1");
  const ClientId first = node.session.id();
  node.now += kSessionIdleTimeout;
  EXPECT_FALSE(node.session.RenewIfExpired(node.now));
  node.now += 1;
  PutNow(&node, "2");
  const ClientId second = node.session.id();
  EXPECT_NE(second, first);
  node.before = [](const api::CallBody&) { return api::Answer{Code::kFull, "no room", 3, {}}; };
  EXPECT_EQ(PutNow(&node, "3"), Code::kFull);
  node.before = nullptr;
  EXPECT_EQ(PutNow(&node, "4"), Code::kOk);
  EXPECT_NE(node.session.id(), second);
}

TEST(Session, LetsWritesWaitWhileItsWindowIsFull) {
  FakeNode node;
  std::deque<Write> open;
  for (std::uint64_t i = 0; i < kMaxOpenRequests; ++i) {
    Transmit(&node, &open.emplace_back(&node.session, PutOf("v")));
  }
  EXPECT_EQ(PutNow(&node, "refused"), Code::kUnavailable);
  Write patient(&node.session, PutOf("v"));
  EXPECT_EQ(patient.Next(node.now).kind, Kind::kWait);
  open.front().OnReply(node.Apply(open.front().request()));
  node.Pull(&patient);
  EXPECT_TRUE(patient.status().ok());
}

TEST(Call, IsSentAgainWhileItsPatienceLasts) {
  FakeNode node;
  int tries = 0;
  node.before = [&](const api::CallBody&) { return ++tries, Unavailable(); };
  Call once(api::Hello{}, {.timeout = 0});
  node.Pull(&once);
  EXPECT_EQ(std::exchange(tries, 0), 1);
  EXPECT_EQ(once.status().message(), "no leader");
  Call call(api::Hello{}, {.timeout = 10 * kRetryDelay});
  node.Pull(&call);
  EXPECT_EQ(tries, 10);
  EXPECT_EQ(call.status().code(), Code::kUnavailable);
}

TEST(Call, FailsOnAReplyOfAnotherKind) {
  Call call(api::RangeCall{});
  ASSERT_EQ(call.Next(0).kind, Kind::kCall);
  call.OnReply(api::Answer{});
  EXPECT_EQ(call.status().code(), Code::kOther);
}

}  // namespace
}  // namespace cairn::ops::testing
