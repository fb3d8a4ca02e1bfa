#include "core/replica/leases/lease_times.h"

#include <gtest/gtest.h>

#include "unit/core/replica/one_core.h"

namespace cairn::replica {
namespace {

constexpr Slot kGranted = 2;
constexpr api::LeaseId kGrantsABlock = 1000;

Slot GrantOf(api::LeaseId id) { return kGranted + id / kGrantsABlock; }

/// Node 1 of three, which follows node 3 in round 5. Its leases 1, 2, ... have 100 seconds.
class Ager {
 public:
  explicit Ager(api::LeaseId leases = 1, ClusterVersion version = kSecondVersion)
      : node({.chain = ChainOf(leases, version), .decided = GrantOf(leases)}), times(node.core) {
    beat.promised = BallotOf(5, 3);
    beat.decided = beat.tip = GrantOf(leases);
  }

  void Pass(Micros duration) {
    for (const Micros end = node->now + duration; node->now < end;) {
      node->now += 10'000;
      times.Advance();
      beat.sent = node->now;
      beat.echo = echoes ? node->now : beat.echo;
      beat.leading = beat.satisfied = false;
      node.Hear(2, beat);
      beat.leading = beat.satisfied = led && !node->leader;
      node.Hear(3, beat);
      times.Tick(node->leader.has_value());
      (void)times.CollectExpired(0);
    }
  }
  void Lead(std::uint64_t round = 9) {
    beat.promised = BallotOf(round);
    node->acceptor.StartBallot(beat.promised);
    node->acceptor.AdoptOwn();
    node->leader.emplace(beat.promised, beat.tip);
    (void)node.TakeSaid<AskAges>(3);
    Pass(10'000);
  }
  /// The node answers the last question that it got: lease 1 has this age.
  void Answer(NodeId from, Micros age, std::uint64_t covers = 5, std::uint64_t vouched = 5) {
    const AskAges ask = node.TakeSaid<AskAges>(from).back();
    times.OnTellAges(from, LifeOf(from),
                     {ask.ballot,
                      ask.number,
                      BallotOf(covers, 3),
                      BallotOf(vouched, 3),
                      {{{1, kGranted, age}}}});
    times.MakeProgress();
  }
  /// What it tells the leader of the ballot that it follows.
  TellAges Tells() {
    times.OnAskAges(3, {BallotOf(5, 3), 1, 0});
    times.MakeProgress();
    return node.TakeSaid<TellAges>(3).at(0);
  }
  Micros Age() { return Tells().page.ages.at(0).age; }
  Micros Left(api::LeaseId id = 1) { return times.Answer({id, false}).at(0).remaining; }

  OneCore node;
  LeaseTimes times;
  paxos::Heartbeat beat;
  bool led = true;
  bool echoes = true;  // The other nodes receive the heartbeats of this node.

 private:
  static std::vector<BlockPtr> ChainOf(api::LeaseId leases, ClusterVersion version) {
    std::vector<Request> requests;
    if (version > kFirstVersion) {
      requests.push_back(MakeVersionRequest(version));
    }
    std::vector<BlockPtr> chain = paxos::Chain(1);
    for (api::LeaseId id = 1; id <= leases; ++id) {
      requests.push_back({7, id, id, 0, Op::kLease, {}, api::EncodeGrant({id, 100})});
      if (id == leases || GrantOf(id + 1) != GrantOf(id)) {
        chain.push_back(
            chain::Seal(GrantOf(id), chain.back()->hash, 2000, std::exchange(requests, {})));
      }
    }
    return chain;
  }
};

TEST(AgesTest, AFollowersAgesGrowOnlyWhileItHearsTheLeaderWhoseAgesItHas) {
  Ager follower;
  follower.Pass(kSecond);
  EXPECT_EQ(follower.Age(), 0U);
  EXPECT_EQ(follower.Tells().covers, Ballot{});
  follower.Answer(3, 20 * kSecond);
  EXPECT_EQ(follower.Tells().covers, BallotOf(5, 3));
  follower.Pass(kSecond + 10'000);
  EXPECT_EQ(follower.Age(), 21 * kSecond);
  follower.led = false;
  follower.Pass(5 * kSecond);
  EXPECT_EQ(follower.Age(), 21 * kSecond);
}

TEST(AgesTest, TheLeadersAgesDoNotReplaceAKeepAliveThatHasOvertakenThem) {
  Ager follower;
  follower.Pass(10'000);
  follower.times.Vouch(std::vector<api::LeaseId>{1});
  follower.Answer(3, 20 * kSecond);
  EXPECT_EQ(follower.Age(), 0U);
}

// L7.
TEST(AgesTest, AFollowerForgetsItsAgesWhenAVoterGoes) {
  Ager follower;
  const auto learn = [&follower](std::vector<Request> requests) {
    const paxos::Log& log = follower.node->log();
    const BlockPtr block = chain::Seal(log.tip() + 1, log.tip_hash(), 3000, std::move(requests));
    follower.node->acceptor.Learn({&block, 1});
  };
  follower.Pass(10'000);
  follower.Answer(3, 20 * kSecond);
  learn({MakeVersionRequest(kFourthVersion), MakeMembersRequest({0, paxos::VotersAs({1, 2, 3})})});
  EXPECT_EQ(follower.Age(), 20 * kSecond);
  learn({MakeMembersRequest({3, paxos::VotersAs({1, 3})})});
  EXPECT_EQ(follower.Tells().covers, Ballot{});
  follower.Pass(10'000);
  EXPECT_EQ(follower.Age(), 0U);
}

TEST(AgesTest, AnAnswerToAnEarlierQuestionDoesNotCount) {
  Ager follower;
  follower.Pass(kSecond);
  const AskAges first = follower.node.TakeSaid<AskAges>(3).at(0);
  follower.times.OnTellAges(3, LifeOf(3),
                            {first.ballot, first.number, {}, {}, {{{1, kGranted, kSecond}}}});
  EXPECT_EQ(follower.Age(), 0U);
}

TEST(AgesTest, AFollowerAsksAgainAsSoonAsAStalledLeaderResponds) {
  for (const api::LeaseId leases : {1, 2000}) {
    Ager follower(leases);
    follower.echoes = false;
    follower.Pass(6 * kSecond);
    EXPECT_EQ(follower.node.TakeSaid<AskAges>(3).size(), 1U);
    follower.echoes = true;
    follower.Pass(10'000);
    EXPECT_EQ(follower.node.TakeSaid<AskAges>(3).size(), 1U);
  }
}

TEST(AgesTest, AFollowerBacksOffWhileHeartbeatsMayOvertakeALargeAnswer) {
  Ager follower(2000);
  follower.Pass(6 * kSecond);
  EXPECT_EQ(follower.node.TakeSaid<AskAges>(3).size(), 7U);
}

// The node may have been held up between reading its clock and taking the Probe.
TEST(AgesTest, TheTurnInWhichAKeepAliveCameDoesNotCount) {
  Ager follower;
  follower.Pass(10'000);
  follower.Answer(3, 20 * kSecond);
  follower.Pass(kSecond);
  follower.times.Vouch(std::vector<api::LeaseId>{1});
  follower.times.Advance();
  follower.node->now += 100'000;
  follower.times.Advance();
  EXPECT_EQ(follower.Age(), 0U);
}

// Otherwise a third leader could adopt an end that the first one has sealed.
TEST(AgesTest, ANodeAnswersANewLeaderOnlyWhenItHasAcceptedItsLog) {
  Ager follower;
  const Ballot ballot = BallotOf(6, 2);
  const paxos::Log& log = follower.node->log();
  (void)follower.node->acceptor.OnPrepare(
      {ballot, kGranted, BallotOf(5, 3), kGranted, log.tip_hash()});
  follower.times.OnAskAges(2, {ballot, 1, 0});
  follower.times.MakeProgress();
  EXPECT_TRUE(follower.node.TakeSaid<TellAges>(2).empty());
  (void)follower.node->acceptor.OnAcceptSync({ballot, kGranted, kGranted, log.tip_hash(), {}});
  follower.times.MakeProgress();
  EXPECT_EQ(follower.node.TakeSaid<TellAges>(2).size(), 1U);
}

TEST(AgesTest, ALeaderAnswersAnEarlyQuestionAsSoonAsItServes) {
  Ager leader;
  leader.Lead();
  leader.times.OnAskAges(2, {BallotOf(9), 41, 0});
  leader.times.OnAskAges(2, {BallotOf(9), 42, 0});
  leader.Answer(3, 20 * kSecond);
  ASSERT_FALSE(leader.times.IsServing());
  leader.Pass(kSecond);
  ASSERT_TRUE(leader.times.IsServing());
  const std::vector<TellAges> told = leader.node.TakeSaid<TellAges>(2);
  ASSERT_EQ(told.size(), 1U);
  EXPECT_EQ(told[0].number, 42U);
  EXPECT_EQ(told[0].covers, BallotOf(9));
}

TEST(AgesTest, ARestartedNodeMayHaveVouchedInTheBallotThatItHasPromised) {
  EXPECT_EQ(Ager().Tells().vouched, BallotOf(5, 3));
}

TEST(AgesTest, ANewLeaderTakesTheGreatestAgeThatAQuorumReaches) {
  Ager leader;
  leader.Lead();
  leader.Answer(2, 30 * kSecond);
  EXPECT_FALSE(leader.times.IsServing()) << "node 3 may know more than this one";
  leader.Answer(3, 20 * kSecond);
  ASSERT_TRUE(leader.times.IsServing());
  EXPECT_EQ(leader.Left(), 80 * kSecond);
}

TEST(AgesTest, ANewLeaderWaitsForANodeWhoseLastHeartbeatDoesNotNameIt) {
  Ager leader;
  leader.Lead();
  leader.node->election.OnHeartbeat(3, LifeOf(3), leader.beat, leader.node->now);
  ASSERT_FALSE(leader.node->election.Linked(3, leader.node->now));
  leader.Answer(2, 30 * kSecond);
  EXPECT_FALSE(leader.times.IsServing());
}

TEST(AgesTest, ANodeThatMayHaveForgottenAKeepAliveHoldsTheLeaseBack) {
  Ager leader;
  leader.Lead();
  leader.Answer(2, 30 * kSecond, 5);
  leader.Pass(200'000);
  ASSERT_TRUE(leader.times.IsServing());
  EXPECT_GT(leader.Left(), 99 * kSecond);
}

TEST(AgesTest, ANodeThatHasVouchedOnlyInOlderBallotsDoesNot) {
  Ager leader;
  leader.Lead();
  leader.Answer(2, 30 * kSecond, 6);
  leader.Pass(200'000);
  ASSERT_TRUE(leader.times.IsServing());
  EXPECT_LE(leader.Left(), 70 * kSecond);
}

TEST(AgesTest, OnlyAdmittedIncarnationsAndTheSameGrantCount) {
  Ager leader;
  leader.Lead();
  const AskAges ask = leader.node.TakeSaid<AskAges>(2).back();
  const TellAges told{ask.ballot, ask.number, {}, {}, {{{1, kGranted - 1, 30 * kSecond}}}};
  leader.times.OnTellAges(2, LifeOf(2) + 50, told);
  leader.Pass(kSecond);
  EXPECT_FALSE(leader.times.IsServing());
  leader.times.OnTellAges(2, LifeOf(2), told);
  leader.times.OnTellAges(3, LifeOf(3), told);
  leader.times.MakeProgress();
  EXPECT_EQ(leader.Left(), 100 * kSecond);
}

TEST(AgesTest, AgesComeInPagesThatEndWhereTheShortestAnswerEnds) {
  constexpr api::LeaseId kLeases = kMaxAgesPerPage + 10;
  Ager leader(kLeases);
  leader.Lead();
  std::vector<api::LeaseId> asked;
  while (!leader.times.IsServing() && asked.size() < 5) {
    for (const NodeId from : {2U, 3U}) {
      const AskAges ask = leader.node.TakeSaid<AskAges>(from).back();
      TellAges told{ask.ballot, ask.number, BallotOf(5, 3), BallotOf(5, 3)};
      api::LeaseId id = std::max<api::LeaseId>(ask.from, 1);
      for (; id <= kLeases && told.page.ages.size() < kMaxAgesPerPage / (from - 1); ++id) {
        told.page.ages.push_back({id, GrantOf(id), id});
      }
      told.page.next = id <= kLeases ? id : 0;
      leader.times.OnTellAges(from, LifeOf(from), told);
      if (from == 2) {
        asked.push_back(ask.from);
      }
    }
    leader.times.MakeProgress();
  }
  EXPECT_EQ(asked, (std::vector<api::LeaseId>{0, kMaxAgesPerPage / 2 + 1, kMaxAgesPerPage + 1}));
  for (api::LeaseId id = 1; id <= kLeases; ++id) {
    ASSERT_EQ(leader.Left(id), 100 * kSecond - id);
  }
}

TEST(AgesTest, AtVersionOneNobodyAsksAndANewLeaderGivesTheFullTime) {
  Ager node(1, kFirstVersion);
  node.Pass(kSecond);
  EXPECT_TRUE(node.node.TakeSaid<AskAges>(3).empty());
  node.Lead();
  node.Pass(kSecond);
  EXPECT_EQ(node.Left(), 99 * kSecond);
  node.times.OnStopLeading();
  node.Lead(10);
  EXPECT_EQ(node.Left(), 100 * kSecond);
  EXPECT_TRUE(node.node.TakeSaid<AskAges>(2).empty());
}

}  // namespace
}  // namespace cairn::replica
