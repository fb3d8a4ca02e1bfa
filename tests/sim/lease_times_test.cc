// From cluster version 2 on, the time of a lease outlasts its leader (core/replica/leases/lease_times.h).

#include <gtest/gtest.h>

#include <set>
#include <variant>

#include "sim/scenario.h"
#include "sim/tenant.h"

namespace cairn::sim {
namespace {

/// A formed cluster whose tenant has a lease that all nodes know.
class Let : public Scenario {
 public:
  Let(std::size_t nodes, std::uint64_t seed, std::uint32_t seconds)
      : Scenario(nodes, seed), tenant(&world, seed) {
    EXPECT_TRUE(Form());
    tenant.Grant(world.Leader(), seconds);
    EXPECT_TRUE(world.RunUntil([this] { return tenant.Holds(); }, kSecond));
    world.RunFor(kSecond / 2);
    leader = world.Leader();
    followers = Except({leader});
  }

  /// Only the leader and the first follower learn of this keep-alive. The other one stays cut off.
  void KeepAliveAtABareQuorum() {
    const Micros before = tenant.lives_until();
    world.CutBoth(leader, followers[1]);
    tenant.KeepAlive(leader);
    EXPECT_TRUE(world.RunUntil([&] { return tenant.lives_until() > before; }, kSecond));
  }
  void ExpectNoEarlyEnd() {
    EXPECT_TRUE(world.RunUntil([this] { return tenant.Ended(); }, 20 * kSecond)) << Trouble();
    EXPECT_GE(world.now(), tenant.lives_until());
  }

  Tenant tenant;
  NodeId leader = 0;
  std::vector<NodeId> followers;
};

void ExpectEndsInTime(const Terms& terms) {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    Scenario s(3 + 2 * (seed % 2), seed);
    ASSERT_TRUE(s.Form());
    EXPECT_EQ(EndsInTime(&s.world, terms), std::nullopt) << "seed " << seed;
  }
}

TEST(LeaseTimesTest, ALeaseEndsInTimeHoweverLeadersFall) {
  for (const Fall fall :
       {Fall::kKill, Fall::kPause, Fall::kCut, Fall::kWipe, Fall::kReelection, Fall::kTerminate}) {
    SCOPED_TRACE(static_cast<int>(fall));
    ExpectEndsInTime({.falls = {fall}});
  }
}

TEST(LeaseTimesTest, ALeaseDoesNotAgeWhileTheLeaderWaitsForItsWriter) {
  Let s(3, 1, 3);
  s.world.DelayStateWriter(s.leader, 6 * kSecond);
  ASSERT_TRUE(s.Writes(s.leader, kSecond));
  ASSERT_TRUE(s.Writes(s.leader, 7 * kSecond));
  EXPECT_GT(s.tenant.TimeToLive(kSecond).value_or(0), kSecond);
  s.ExpectNoEarlyEnd();
}

// L5: the majority of each leader needs the one before the last, which knows nothing or is behind.
TEST(LeaseTimesTest, ALeaseEndsInTimeIfEachLeaderReturnsOnlyWhenTheNextOneFalls) {
  ExpectEndsInTime({.falls = {Fall::kKill, Fall::kCut}, .returns_late = true});
}

TEST(LeaseTimesTest, AFollowerThatRestartedOrWasPausedLearnsTheTimeFromItsLeader) {
  for (const bool restarts : {true, false}) {
    Let s(3, 1, 60);
    s.world.RunFor(2 * kSecond);
    restarts ? s.world.KillFor(s.followers[0], 3 * kSecond)
             : s.world.Pause(s.followers[0], 3 * kSecond);
    s.world.RunFor(9 * kSecond / 2);
    s.world.Kill(s.leader);
    EXPECT_LT(s.tenant.TimeToLive(5 * kSecond).value(), 53 * kSecond + kSecond / 2);
  }
}

TEST(LeaseTimesTest, AFollowerLearnsTheTimeSoonAfterALongLossOfTheAnswers) {
  Let s(3, 1, 60);
  s.world.KillFor(s.followers[0], kSecond);
  s.world.LoseWhere([](NodeId /*from*/, const replica::Outbound& out) {
    return std::holds_alternative<replica::TellAges>(out.message);
  });
  s.world.RunFor(7 * kSecond);
  s.world.LoseWhere([](NodeId /*from*/, const replica::Outbound& /*out*/) { return false; });
  s.world.RunFor(kSecond / 2);
  s.world.Kill(s.leader);
  EXPECT_LT(s.tenant.TimeToLive(5 * kSecond).value(), 53 * kSecond);
}

TEST(LeaseTimesTest, AKeepAliveThatABareQuorumKnowsOutlastsItsLeader) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    Let s(3, seed, 4);
    s.world.RunFor(2 * kSecond);
    s.KeepAliveAtABareQuorum();
    s.world.Kill(s.leader);
    s.ExpectNoEarlyEnd();
  }
}

TEST(LeaseTimesTest, AKeepAliveOutlastsTheMemoryOfAllWhoKnewIt) {
  for (const bool loses_disk : {false, true}) {
    Let s(3, 1, 4);
    s.world.RunFor(2 * kSecond);
    s.KeepAliveAtABareQuorum();
    s.world.Kill(s.leader);
    s.world.Kill(s.followers[0]);
    s.world.Heal();
    s.world.Start(s.followers[0]);
    if (loses_disk) {
      s.world.Start(s.leader);
      ASSERT_TRUE(s.world.LoseDisk(s.followers[0]));
    }
    s.ExpectNoEarlyEnd();
  }
}

TEST(LeaseTimesTest, TimeWithoutALeaderDoesNotCountAgainstALease) {
  for (const bool paused : {false, true}) {
    Let s(3, 1, 3);
    if (paused) {
      std::ranges::for_each(s.world.ids(), [&](NodeId id) { s.world.Pause(id, 10 * kSecond); });
    } else {
      s.Split({});
    }
    s.world.RunFor(10 * kSecond);
    s.world.Heal();
    const Micros left = s.tenant.TimeToLive(5 * kSecond).value();
    EXPECT_GT(left, 2 * kSecond);
    EXPECT_LT(left, 3 * kSecond - kSecond / 4);
  }
}

// The heartbeats that have waited for a paused node look like long round trips.
TEST(LeaseTimesTest, ALeaderThatWasPausedSoonRepeatsALostQuestionForTheAges) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    Let s(3, seed, 60);
    const NodeId next = s.followers[0];
    s.world.Pause(next, kSecond);
    s.world.RunFor(kSecond + kSecond / 100);
    std::set<NodeId> lost;
    s.world.LoseWhere([&](NodeId from, const replica::Outbound& out) {
      const auto* ask = std::get_if<replica::AskAges>(&out.message);
      return ask != nullptr && from == next && ask->ballot.node == next &&
             lost.insert(out.to).second;
    });
    s.world.MakeStand(next);
    ASSERT_TRUE(s.world.RunUntil([&] { return lost.size() == 2; }, kSecond)) << "seed " << seed;
    EXPECT_TRUE(s.tenant.TimeToLive(kSecond / 5).has_value()) << "seed " << seed;
  }
}

TEST(LeaseTimesTest, KeepAlivesWriteNothing) {
  Let s(3, 1, 1);
  const Slot tip = s.world.decided();
  std::uint64_t commits = 0;
  for (std::size_t turn = 0; turn < 16; ++turn) {
    if (turn == 4) {  // By now the idle node has stored that the grant is decided.
      commits = s.world.disk(s.followers[0]).commits();
    }
    s.tenant.KeepAlive(s.world.ids()[turn % 3]);
    s.world.RunFor(kSecond / 3);
  }
  EXPECT_FALSE(s.tenant.Ended());
  EXPECT_EQ(s.world.decided(), tip);
  EXPECT_EQ(s.world.disk(s.followers[0]).commits(), commits);
}

TEST(LeaseTimesTest, NoLeaseEndsEarlyOnABadNetworkWhileAnyNodesFail) {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    WorldOptions options = SeededOptions(3 + 2 * (seed % 2), seed);
    options.loss = options.duplication = 0.05;
    options.straggling = 0.02;
    Scenario s(options);
    ASSERT_TRUE(s.Form(20 * kSecond));
    Random& dice = s.world.random();
    for (int i = 0; i < 4; ++i) {
      Tenant(&s.world, dice.Next()).Run(12 * kSecond);
    }
    for (int turn = 0; turn < 30; ++turn) {
      const NodeId any = s.world.ids()[dice.Below(s.world.ids().size())];
      const NodeId node = s.world.Leader() != 0 && dice.Chance(0.5) ? s.world.Leader() : any;
      s.world.Heal();
      if (const std::uint64_t fault = dice.Below(4); fault == 0) {
        s.world.KillFor(node, dice.Below(kSecond));
      } else if (fault == 1) {
        s.world.Pause(node, dice.Below(kSecond));
      } else if (fault == 2) {
        s.Isolate(node);
      } else if (s.world.Up(any)) {
        s.world.MakeStand(any);
      }
      s.world.RunFor(dice.Below(kSecond));
    }
    EXPECT_EQ(s.Trouble(), "none") << "seed " << seed;
  }
}

}  // namespace
}  // namespace cairn::sim
