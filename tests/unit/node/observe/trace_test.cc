#include "node/observe/trace.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/system/clock.h"
#include "tests/unit/base/common/contains.h"
#include "tests/unit/node/fixture.h"

namespace cairn::node {
namespace {

using api::TraceEvent;
using api::TraceEventType;
using testing::Nodes;

/// A cluster whose node 1 is traced.
class NodeTraceTest : public ::testing::Test {
 protected:
  NodeTraceTest() {
    nodes_.Start();
    leader_ = nodes_.AwaitLeader();
  }

  /// Reads events until there are no more, like a client.
  std::vector<TraceEvent> Read(NodeId node, api::TraceCall call = {.within = kSecond}) {
    std::vector<TraceEvent> events;
    for (std::size_t got = api::kMostTraceEvents; got == api::kMostTraceEvents;) {
      const api::TracePart part = nodes_[node].trace().ServePoll(call);
      events.insert(events.end(), part.events.begin(), part.events.end());
      got = part.events.size();
      call.life = life_ = part.life;
      call.after = last_ = part.last;
      gap_ = part.gap;
    }
    return events;
  }
  static std::size_t Place(const std::vector<TraceEvent>& events, TraceEventType verb, Slot slot) {
    const auto found = std::ranges::find_if(
        events, [&](const TraceEvent& event) { return event.type == verb && event.slot >= slot; });
    return static_cast<std::size_t>(found - events.begin());
  }

  Nodes nodes_{3};
  NodeId leader_ = 0;
  std::uint64_t life_ = 0;
  std::uint64_t last_ = 0;
  bool gap_ = false;
};

TEST_F(NodeTraceTest, AWriteIsProposedSyncedAndDecidedInThisOrder) {
  (void)Read(leader_);
  const Slot slot = nodes_.Put(leader_, "key", "value").slot;
  const std::vector<TraceEvent> events = Read(leader_, {api::kTraceAll, life_, last_, 0});
  const std::size_t accept = Place(events, TraceEventType::kAccept, slot);
  const std::size_t synced = Place(events, TraceEventType::kSynced, slot);
  const std::size_t decided = Place(events, TraceEventType::kDecided, slot);
  ASSERT_LT(decided, events.size());
  EXPECT_LT(accept, synced);
  EXPECT_LT(synced, decided);
  EXPECT_GE(std::popcount(events[decided].accepted_by), 2);
  EXPECT_TRUE(std::ranges::is_sorted(events, {}, &TraceEvent::time));
}

TEST_F(NodeTraceTest, AFollowerThatDecidesWithItsLeadersVoteNamesBothVoters) {
  const NodeId follower = leader_ % 3 + 1;
  bool has_decided = false;
  // The leader's decision may also arrive first.
  for (int attempt = 0; attempt < 100 && !has_decided; ++attempt) {
    (void)Read(follower);
    const Slot slot = nodes_.Put(follower, "key", "value").slot;
    const std::vector<TraceEvent> events = Read(follower, {api::kTraceAll, life_, last_, 0});
    const std::size_t decided = Place(events, TraceEventType::kDecided, slot);
    has_decided = decided < events.size() && events[decided].from == 0;
    if (has_decided) {
      EXPECT_EQ(events[decided].accepted_by, 1U << leader_ | 1U << follower);
      EXPECT_LT(Place(events, TraceEventType::kSynced, slot), decided);
    } else if (decided < events.size()) {
      EXPECT_NE(events[decided - 1].type, TraceEventType::kAccepted) << "a vote is no decision";
    }
  }
  EXPECT_TRUE(has_decided);
}

TEST_F(NodeTraceTest, AClientIsToldOverTheWireWhatIsNewAndOfItsKindOnly) {
  const auto first =
      std::get<api::TracePart>(nodes_.Call(leader_, api::TraceCall{api::kTraceDisk, 0, 0, 0}));
  EXPECT_TRUE(first.events.empty());
  (void)nodes_.Put(leader_, "key", "value");
  const auto next = std::get<api::TracePart>(
      nodes_.Call(leader_, api::TraceCall{api::kTraceDisk, first.life, first.last, 0}));
  ASSERT_FALSE(next.events.empty());
  for (const TraceEvent& event : next.events) {
    EXPECT_EQ(event.type, TraceEventType::kSynced);
  }
}

TEST_F(NodeTraceTest, AFloodIsCountedAndTheCountIsToldWhenTheSecondIsOver) {
  Trace& trace = nodes_[1].trace();
  (void)Read(1);
  const std::vector<replica::Outbound> probes(3000, {2, paxos::Probe{{1, 1, 1}, 1}});
  trace.OnSend(probes, /*first_id=*/1);
  const auto flood = Read(1, {api::kTracePeers, life_, last_, 0});
  EXPECT_GT(flood.size(), 900U);
  EXPECT_LE(flood.size(), 1000U);
  EXPECT_NE(flood.back().type, TraceEventType::kMorePeers);
  trace.OnTurnEnd(system::MonotonicNow() + kSecond);
  const auto more = Read(1, {api::kTracePeers, life_, last_, 0});
  ASSERT_EQ(more.size(), 1U);
  EXPECT_EQ(more[0].type, TraceEventType::kMorePeers);
  EXPECT_GE(more[0].count, 2000U);
}

TEST_F(NodeTraceTest, WhoStoppedAskingLearnsThatSomethingIsMissing) {
  (void)Read(1);
  EXPECT_FALSE(gap_);
  nodes_[1].trace().OnTurnEnd(~Micros{0} / 2);  // the trace no longer has a reader
  (void)Read(1, {api::kTraceAll, life_, last_, 0});
  EXPECT_TRUE(gap_);
}

TEST_F(NodeTraceTest, TheConsoleGetsEachEventOnce) {
  Trace& trace = nodes_[leader_].trace();
  EXPECT_TRUE(trace.TakeConsoleEvents().empty());
  trace.SetConsoleKinds(api::kTraceDisk);
  (void)nodes_.Put(leader_, "key", "value");
  const std::vector<TraceEvent> events = trace.TakeConsoleEvents();
  ASSERT_FALSE(events.empty());
  EXPECT_TRUE(Contains(api::Describe(events[0]), "synced in ")) << api::Describe(events[0]);
  EXPECT_TRUE(trace.TakeConsoleEvents().empty());
  trace.SetConsoleKinds(0);
  (void)nodes_.Put(leader_, "key", "value");
  EXPECT_TRUE(trace.TakeConsoleEvents().empty());
}

}  // namespace
}  // namespace cairn::node
