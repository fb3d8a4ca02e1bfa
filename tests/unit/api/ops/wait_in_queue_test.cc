#include "api/ops/wait_in_queue.h"

#include <gtest/gtest.h>

#include "api/compaction.h"
#include "api/ops/leader_observer.h"
#include "unit/api/ops/fake_node.h"

namespace cairn::ops::testing {
namespace {

class QueueTest : public ::testing::Test {
 protected:
  QueueTest() {
    for (const api::LeaseId lease : {1, 2, 3}) {
      node_.Do(cairn::Op::kLease, {}, api::EncodeGrant({lease, 60}));
    }
  }
  void Join(api::LeaseId lease, const std::string& value = {}) {
    api::Transaction transaction;
    transaction.then.emplace_back(api::TxnPut{KeyInQueue("q", lease), value, lease});
    node_.Do(transaction);
  }
  void Delete(api::LeaseId lease) { node_.Do(cairn::Op::kDel, KeyInQueue("q", lease), {}); }
  /// Whether the op still waits after some rounds.
  bool Waits(Op* op) { return node_.Pull(op) && node_.Pull(op) && node_.Pull(op); }
  std::string Keys() {
    std::string keys;
    for (const api::Entry& entry : node_.Present()) {
      keys += entry.key + " ";
    }
    return keys;
  }
  /// The values in the next outputs.
  std::string Told(LeaderObserver* observer) {
    std::string values;
    for (int i = 0; i < 5 && node_.Pull(observer); ++i) {
      for (const api::Entry& entry : observer->entries()) {
        values += entry.value;
      }
    }
    return values;
  }

  FakeNode node_;
};

TEST_F(QueueTest, KeysAreSpelledAsByEtcd) {
  EXPECT_EQ(KeyInQueue("q", 0xabc), "q/abc");
  EXPECT_EQ(KeyInQueue("q", api::LeaseId{1} << 63U), "q/-8000000000000000");
}

TEST_F(QueueTest, ACandidateWaitsForAllOlderKeys) {
  Join(3);
  Join(2);
  WaitInQueue queue(&node_.session, {.name = "q", .lease = 1});
  EXPECT_TRUE(Waits(&queue));
  Delete(2);
  EXPECT_TRUE(Waits(&queue));
  Join(2);
  Join(3, "another value");
  EXPECT_TRUE(Waits(&queue));
  Delete(3);
  ASSERT_FALSE(Waits(&queue));
  EXPECT_TRUE(queue.status().ok());
  EXPECT_EQ(queue.created(), 4U);
  EXPECT_EQ(queue.revision(), node_.revision());
}

TEST_F(QueueTest, ACandidateWhoseKeyIsGoneDoesNotWin) {
  Join(2);
  WaitInQueue queue(&node_.session, {.name = "q", .lease = 1});
  EXPECT_TRUE(Waits(&queue));
  Delete(1);
  Join(1);
  Delete(2);
  ASSERT_FALSE(Waits(&queue));
  EXPECT_EQ(queue.status().code(), Code::kNotFound);
}

TEST_F(QueueTest, AnyOlderKeyBlocksUnlessTheCandidacyExcludesIt) {
  node_.Put("q/config", "x");
  WaitInQueue as_in_etcd(&node_.session, {.name = "q", .lease = 1});
  EXPECT_TRUE(Waits(&as_in_etcd));
  const auto has_lease = [](const api::Entry& entry, const std::string&) {
    return entry.lease != 0;
  };
  WaitInQueue selective(&node_.session, {.name = "q", .lease = 2, .is_candidate = has_lease});
  EXPECT_TRUE(Waits(&selective));
  Delete(1);
  ASSERT_FALSE(Waits(&selective));
  EXPECT_TRUE(selective.status().ok());
}

TEST_F(QueueTest, ALeaseIsGrantedOnlyOnRequest) {
  WaitInQueue without(&node_.session, {.name = "q", .lease = 9});
  ASSERT_FALSE(Waits(&without));
  EXPECT_EQ(without.status().code(), Code::kNoLease);
  WaitInQueue with(&node_.session, {.name = "q", .lease = 9, .grant_seconds = 60});
  ASSERT_FALSE(Waits(&with));
  EXPECT_TRUE(with.status().ok());
}

TEST_F(QueueTest, WaitingOutlastsACompactionAndATimeWithoutALeader) {
  Join(2);
  WaitInQueue queue(&node_.session, {.name = "q", .lease = 1});
  EXPECT_TRUE(Waits(&queue));
  node_.before = [](const api::CallBody&) { return Unavailable(); };
  EXPECT_TRUE(Waits(&queue));
  node_.before = nullptr;
  EXPECT_TRUE(Waits(&queue));
  Delete(2);
  node_.Put("other", "1");
  node_.Do(cairn::Op::kCompact, {}, api::EncodeCompaction(node_.revision()));
  ASSERT_FALSE(Waits(&queue));
  EXPECT_TRUE(queue.status().ok());
}

TEST_F(QueueTest, WaitersPauseBetweenCallsThatAnInjectedFaultRefuses) {
  Join(2);
  WaitInQueue queue(&node_.session, {.name = "q", .lease = 1});
  LeaderObserver observer("q");
  for (Op* const op : std::initializer_list<Op*>{&queue, &observer}) {
    ASSERT_TRUE(Waits(op));
    std::vector<Micros> refused_at;
    node_.before = [&](const api::CallBody&) {
      refused_at.push_back(node_.now);
      return api::AnswerFromStatus({Code::kUnavailable, "injected", Reason::kInjectedFault});
    };
    ASSERT_TRUE(Waits(op));
    ASSERT_EQ(refused_at.size(), 3U);
    EXPECT_EQ(refused_at.back() - refused_at.front(), 2 * kRetryDelay);
    node_.before = nullptr;
  }
  Delete(2);
  ASSERT_FALSE(Waits(&queue));
  EXPECT_TRUE(queue.status().ok());
}

TEST_F(QueueTest, LeavingAtAnyStepLeavesNoKeyBehindAndTakesNoneFromAHolder) {
  Join(2);
  for (const api::LeaseId lease : {1, 2}) {
    for (int calls = 0; calls < 6; ++calls) {
      WaitInQueue queue(&node_.session, {.name = "q", .lease = lease});
      Step step;
      for (int i = 0; i < calls; ++i) {
        if (step.kind == Step::Kind::kCall) {
          queue.OnReply(node_.Answer(*step.call));
        }
        step = queue.Next(node_.now);
      }
      queue.Leave();
      if (step.kind == Step::Kind::kCall) {
        // As a driver does, it drops the reply if the op has voided the call.
        const api::ReplyBody reply = node_.Answer(*step.call);
        step = queue.Next(node_.now);
        if (step.kind != Step::Kind::kEnd) {
          queue.OnReply(step.kind == Step::Kind::kWait ? reply : node_.Answer(*step.call));
        }
      }
      EXPECT_FALSE(Waits(&queue));
      EXPECT_EQ(Keys(), "q/2 ") << "lease " << lease << " after " << calls;
    }
  }
}

TEST_F(QueueTest, ALateLeaveSparesTheKeyOfARetry) {
  Join(2);
  WaitInQueue first(&node_.session, {.name = "q", .lease = 1});
  EXPECT_TRUE(Waits(&first));
  Join(3);
  Delete(2);
  WaitInQueue retry(&node_.session, {.name = "q", .lease = 1});
  ASSERT_FALSE(Waits(&retry));
  EXPECT_TRUE(retry.status().ok()) << "it has kept its place";
  first.Leave();
  EXPECT_FALSE(Waits(&first));
  EXPECT_EQ(Keys(), "q/1 q/3 ");
}

TEST_F(QueueTest, AnObserverHearsOfEachLeaderAndEachValueOnce) {
  LeaderObserver observer("q");
  EXPECT_EQ(Told(&observer), "");
  Join(2, "a");
  Join(1, "waits");
  Join(2, "b");
  EXPECT_EQ(Told(&observer), "ab");
  node_.before = [](const api::CallBody&) { return Unavailable(); };
  EXPECT_EQ(Told(&observer), "");
  node_.before = nullptr;
  EXPECT_EQ(Told(&observer), "");
  Join(1, "d");
  Join(2, "c");
  Delete(2);
  EXPECT_EQ(Told(&observer), "cd");
  Delete(1);
  EXPECT_EQ(Told(&observer), "");
  Join(3, "e");
  Delete(3);
  EXPECT_EQ(Told(&observer), "e");
  EXPECT_FALSE(observer.ended());
}

}  // namespace
}  // namespace cairn::ops::testing
