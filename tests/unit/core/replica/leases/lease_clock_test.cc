#include "core/replica/leases/lease_clock.h"

#include <gtest/gtest.h>

#include "base/common/limits.h"

namespace cairn::replica {
namespace {

class LeaseClockTest : public ::testing::Test {
 protected:
  void End(api::LeaseId id) {
    kv::EffectsRecorder effects(&table_);
    kv::KeyBudget whole;
    leases_.Revoke(id, &store_, &effects, &whole);
  }
  LeaseClockTest() {
    leases_.Grant({1, 2}, 5);
    leases_.Grant({2, 10}, 5);
  }
  std::vector<api::LeaseId> Overdue(Micros now) {
    std::vector<api::LeaseId> ids;
    for (const api::LeaseRevoke& end : clock_.CollectExpired(leases_, now, 9)) {
      ids.push_back(end.id);
    }
    return ids;
  }

  kv::MemoryTable table_;
  kv::Store store_{&table_};
  kv::Leases leases_{&table_};
  LeaseClock clock_;
};

using Ids = std::vector<api::LeaseId>;

TEST_F(LeaseClockTest, ANewLeaderGivesEveryLeaseItsFullTime) {
  EXPECT_EQ(Overdue(100 * kSecond), Ids{});
  EXPECT_EQ(Overdue(102 * kSecond - 1), Ids{});
  EXPECT_EQ(Overdue(102 * kSecond), Ids{1});
  clock_.Clear();
  EXPECT_EQ(Overdue(200 * kSecond), Ids{});
  EXPECT_EQ(Overdue(201 * kSecond), Ids{});
}

TEST_F(LeaseClockTest, AKeepAliveGivesTheFullTimeAgain) {
  EXPECT_EQ(Overdue(0), Ids{});
  EXPECT_EQ(clock_.Answer({1, true}, leases_, kSecond),
            (std::vector<api::LeaseState>{{1, 2, 2 * kSecond}}));
  EXPECT_EQ(clock_.Answer({1, false}, leases_, 2 * kSecond),
            (std::vector<api::LeaseState>{{1, 2, kSecond}}));
}

TEST_F(LeaseClockTest, ALeaseWhoseEndIsProposedCanNoLongerBeKeptAlive) {
  EXPECT_EQ(Overdue(0), Ids{});
  EXPECT_EQ(Overdue(3 * kSecond), Ids{1});
  EXPECT_EQ(Overdue(3 * kSecond), Ids{}) << "it is proposed once";
  EXPECT_TRUE(clock_.Answer({1, true}, leases_, 3 * kSecond).empty());
  EXPECT_EQ(clock_.Answer({}, leases_, 3 * kSecond).size(), 1U) << "the other one";
}

// A lease ends at most half a second late, and the leader looks ten times a second.
TEST_F(LeaseClockTest, TwoLooksSeeAllLeasesThatThereMayBe) {
  for (api::LeaseId id = 3; id <= kMaxLeases; ++id) {
    leases_.Grant({id, id == kMaxLeases ? 2U : 10U}, 5);
  }
  EXPECT_EQ(Overdue(0), Ids{});
  EXPECT_EQ(Overdue(0), Ids{});
  EXPECT_EQ(Overdue(2 * kSecond), Ids{1});
  EXPECT_EQ(Overdue(2 * kSecond), Ids{kMaxLeases});
}

TEST_F(LeaseClockTest, ALeaseKeepsItsTimeWhileOthersComeAndGo) {
  leases_.Grant({4, 10}, 5);
  EXPECT_EQ(Overdue(0), Ids{});
  End(1);
  leases_.Grant({3, 10}, 6);
  EXPECT_EQ(Overdue(5 * kSecond), Ids{});
  EXPECT_EQ(Overdue(10 * kSecond), (Ids{2, 4}));
  EXPECT_EQ(Overdue(15 * kSecond), Ids{3});
}

TEST_F(LeaseClockTest, AnIdThatIsGrantedAgainHasATimeOfItsOwn) {
  EXPECT_EQ(Overdue(0), Ids{});
  EXPECT_EQ(Overdue(3 * kSecond), Ids{1});
  End(1);
  leases_.Grant({1, 60}, 8);
  EXPECT_EQ(Overdue(4 * kSecond), Ids{});
  EXPECT_EQ(clock_.Answer({1, false}, leases_, 5 * kSecond).at(0).remaining, 59 * kSecond);
}

TEST_F(LeaseClockTest, ADeadlineThatMovesForwardIsNotMissed) {
  EXPECT_EQ(Overdue(100 * kSecond), Ids{});
  clock_.Set({2, 5, 10 * kSecond}, 100 * kSecond);
  EXPECT_EQ(Overdue(100 * kSecond), Ids{2});
  clock_.StepDown();
  EXPECT_EQ(Overdue(100 * kSecond), Ids{2}) << "a new term proposes the end again";
  clock_.Renew(1, 98 * kSecond);  // The lease time has gone back.
  EXPECT_EQ(Overdue(100 * kSecond), Ids{1});
}

}  // namespace
}  // namespace cairn::replica
