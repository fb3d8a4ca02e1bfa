#include "sim/answer_check.h"

#include <gtest/gtest.h>

#include "api/lease.h"
#include "core/chain/block_format.h"
#include "core/chain/closing.h"

namespace cairn::sim {
namespace {

class AnswerCheckTest : public ::testing::Test {
 protected:
  /// Appends a block with a put of "x".
  void Put(ClientId client, const std::string& value) {
    Append({.client = client, .sequence = 1, .first_open = 1, .key = "x", .value = value});
  }
  void Append(const Request& request) {
    const Hash parent = chain_.empty() ? Hash{} : chain_.back()->hash;
    chain_.push_back(chain::Seal(chain_.size() + 1, parent, 1, {request}));
  }
  bool Agrees() {
    std::deque<Replay> replays;
    replays.emplace_back([](kv::Table* table) { return kv::StateMachine(table, 10); });
    for (const BlockPtr& block : chain_) {
      EXPECT_EQ(replays.back().Take(*block), std::nullopt);
    }
    return !answers_.FirstViolation({Era{}}, replays).has_value();
  }
  static api::Answer At(Slot slot, const std::string& value = "") {
    return {.code = Code::kOk, .message = {}, .slot = slot, .value = value, .revision = slot + 1};
  }

  std::vector<BlockPtr> chain_;
  AnswerCheck answers_;
};

TEST_F(AnswerCheckTest, AgreesWithAnswersThatTheChainGives) {
  Put(1, "one");
  Put(2, "two");
  answers_.AddWrite(1, 1, At(1), 0, 10);
  answers_.AddRead("x", At(1, "one"), 11, 15);
  answers_.AddWrite(2, 1, At(2), 12, 20);
  answers_.AddRead("x", At(2, "two"), 21, 22);
  EXPECT_TRUE(Agrees());
}

// The leader ends the lease that it saw expire, not one that was granted under the same id since.
TEST_F(AnswerCheckTest, ALeaseOutlivesTheEndOfItsPredecessor) {
  const std::string grant = api::EncodeGrant({.id = 2, .seconds = 3});
  Append({.client = 1, .sequence = 1, .op = Op::kLease, .value = grant});
  Append({.client = 2, .sequence = 1, .op = Op::kRevoke, .value = api::EncodeRevoke({.id = 2})});
  Append({.client = 3, .sequence = 1, .op = Op::kLease, .value = grant});
  Append({.sequence = 1, .op = Op::kRevoke, .value = api::EncodeRevoke({.id = 2, .granted = 1})});
  Append({.client = 4, .sequence = 1, .op = Op::kLease, .value = grant});
  EXPECT_TRUE(Agrees());
}

TEST_F(AnswerCheckTest, ObjectsToAReadOfAnotherValue) {
  Put(1, "one");
  answers_.AddRead("x", At(1, "two"), 11, 15);
  EXPECT_FALSE(Agrees());
}

TEST_F(AnswerCheckTest, ObjectsToAReadBeforeWhatWasAnswered) {
  Put(1, "one");
  Put(2, "two");
  answers_.AddWrite(2, 1, At(2), 0, 10);
  answers_.AddRead("x", At(1, "one"), 11, 15);
  EXPECT_FALSE(Agrees());
}

TEST_F(AnswerCheckTest, ObjectsToAWriteThatTheChainDoesNotHave) {
  Put(1, "one");
  answers_.AddWrite(9, 1, At(1), 0, 10);
  EXPECT_FALSE(Agrees());
}

TEST_F(AnswerCheckTest, ObjectsToAnAbandonedWriteThatOvertakes) {
  Put(1, "one");
  Put(2, "two");
  answers_.AddOrder({1, 1}, {2, 1});
  answers_.AddOrder({9, 1}, {1, 1});
  EXPECT_TRUE(Agrees());
  answers_.AddOrder({2, 1}, {1, 1});
  EXPECT_FALSE(Agrees());
}

TEST_F(AnswerCheckTest, ObjectsToAnotherOutcome) {
  Put(1, "one");
  api::Answer answer = At(1);
  answer.revision = 9;
  answers_.AddWrite(1, 1, answer, 0, 10);
  EXPECT_FALSE(Agrees());
}

/// Puts of "x" at the revisions 2 and 3. At time 100 a restore loses the second one and skips to 1000.
class TwoErasTest : public AnswerCheckTest {
 protected:
  TwoErasTest() {
    Put(1, "kept");
    Put(2, "lost");
    AddEra({.end = 100});
    chain::ClosingOptions closing;
    closing.members = InitialMembers({1});
    closing.nodes = closing.members.entries;
    closing.keys = {{1, {7, {}}}};
    chain_.back() = chain::SealClosingBlock(*chain_.front(), closing,
                                            chain::kRevisionEpoch + 1000 * chain::kRevisionTick)
                        .value();
    Put(3, "new");
    AddEra({.begin = 100, .closing = 2});
  }
  void AddEra(const Era& era) {
    eras_.push_back(era);
    replays_.emplace_back([](kv::Table* table) { return kv::StateMachine(table, 10); });
    for (const BlockPtr& block : chain_) {
      EXPECT_EQ(replays_.back().Take(*block), std::nullopt);
    }
  }
  bool AgreesWithTheEras() { return !answers_.FirstViolation(eras_, replays_).has_value(); }

  std::vector<Era> eras_;
  std::deque<Replay> replays_;
};

TEST_F(TwoErasTest, OnlyACallFromBeforeTheRestoreMayGetALostAnswer) {
  answers_.AddRead("x", At(2, "lost"), 90, 110);
  EXPECT_TRUE(AgreesWithTheEras());
  answers_.AddRead("x", At(2, "lost"), 105, 110);
  EXPECT_FALSE(AgreesWithTheEras());
}

TEST_F(TwoErasTest, AWatchGoesOnOnlyFromARevisionThatWasKept) {
  const api::Entry event = replays_.back().model().changes().back();
  AnswerCheck::Watched kept{.revision = 2, .events = 1};
  answers_.AddEvents(&kept, 1001, {event});
  EXPECT_TRUE(AgreesWithTheEras());
  AnswerCheck::Watched lost{.revision = 3, .events = 1};
  answers_.AddEvents(&lost, 1001, {event});
  EXPECT_FALSE(AgreesWithTheEras());
}

TEST_F(TwoErasTest, AWatchNeverReportsProgressBelowItsPosition) {
  AnswerCheck::Watched watch{.since = 2, .revision = 2};
  answers_.AddEvents(&watch, 2, {});
  EXPECT_TRUE(AgreesWithTheEras());
  answers_.AddEvents(&watch, 1, {});
  EXPECT_FALSE(AgreesWithTheEras());
}

TEST_F(TwoErasTest, AWatchIsCutOffOnlyAtARevisionThatWasLost) {
  AnswerCheck::Watched lost{.revision = 3};
  answers_.AddCutOff(&lost, 3, 1001);
  EXPECT_TRUE(AgreesWithTheEras());
  AnswerCheck::Watched kept{.revision = 2};
  answers_.AddCutOff(&kept, 2, 1001);
  EXPECT_FALSE(AgreesWithTheEras());
}

}  // namespace
}  // namespace cairn::sim
