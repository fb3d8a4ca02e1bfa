// Changes of members in whole clusters (R12): the usual procedures, and one test for each way in which a
// simpler rule loses a block or gets stuck.

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <variant>

#include "sim/changes.h"
#include "sim/load.h"
#include "sim/proofs.h"
#include "sim/prunes.h"
#include "sim/scenario.h"
#include "sim/upgrades.h"

namespace cairn::sim {
namespace {

using Wanted = api::ManageCall::Kind;

WorldOptions WithSpares(std::size_t founders, std::size_t spares, std::uint64_t seed = 1) {
  WorldOptions options = SeededOptions(founders, seed);
  options.spares = spares;
  options.link_keys = seed % 2 == 0;
  options.max_sessions = 100'000;
  return options;
}

template <typename... Kinds>
bool IsOneOf(const replica::Outbound& sent) {
  return (std::holds_alternative<Kinds>(sent.message) || ...);
}

/// A formed cluster at rest, whose chain names the signers.
class Changing : public Scenario {
 public:
  using Pending = std::shared_ptr<std::optional<api::Answer>>;

  explicit Changing(const WorldOptions& options) : Scenario(options) {
    EXPECT_TRUE(Form());
    EXPECT_TRUE(Rest());
    leader = world.Leader();
    followers = Except({leader});
  }

  bool Rest() {
    world.RunFor(kSecond);
    return Form(10 * kSecond);
  }
  /// Sends the call to the node that led at first.
  Pending Send(const api::ManageCall& call) {
    const auto answer = std::make_shared<std::optional<api::Answer>>();
    EXPECT_TRUE(
        world.ChangeMembers(leader, call, [answer](const api::Answer& given) { *answer = given; }));
    return answer;
  }
  Pending Send(Wanted kind, NodeId node) { return Send(OrderFor(world, kind, node)); }
  api::Answer Await(const Pending& answer) {
    world.RunUntil([&] { return answer->has_value(); }, 8 * kSecond);
    return answer->value_or(api::Answer{Code::kUnknownOutcome, "no answer", 0, {}, 0});
  }
  api::Answer Ask(Wanted kind, NodeId node) { return Await(Send(kind, node)); }
  bool AddLearner(NodeId node) {
    world.SwitchOn(node);
    api::ManageCall call = OrderFor(world, Wanted::kAdd, node);
    call.learner = true;
    return Await(Send(call)).code == Code::kOk && Rest();
  }
  /// All nodes accept the change of voters that the call causes, and the leader hears of none of them.
  bool LeaveUndecided(Wanted kind, NodeId node) {
    world.OnProposal([this](NodeId /*proposer*/) {
      proposed = true;
      world.LoseWhere([](NodeId, const auto& sent) { return IsOneOf<paxos::Accepted>(sent); });
    });
    Send(kind, node);
    world.RunUntil([this] { return proposed; }, 2 * kSecond);
    world.RunFor(100'000);
    world.OnProposal({});
    return proposed;
  }
  /// Whether the node leads after it has stood for election.
  bool Wins(NodeId node) {
    const Ballot before = world.replica(node).leadership().ballot;
    world.MakeStand(node);
    world.RunFor(kSecond);
    return world.replica(node).leadership().ballot != before;
  }
  [[nodiscard]] std::size_t Voters() const { return world.roll().voters().size(); }

  NodeId leader = 0;
  std::vector<NodeId> followers;
  bool proposed = false;
};

// --- procedures

TEST(MembersInAClusterTest, OneNodeGrowsToThreeAndAllAreReplacedUnderLoad) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    SCOPED_TRACE(seed);
    Changing s(WithSpares(1, 5, seed));
    Prover prover(&s.world);
    ASSERT_EQ(prover.AllProve(), std::nullopt);
    {
      const Load load(&s.world, 3, 10, 5'000);
      for (NodeId node = 2; node <= 6; ++node) {
        TryPrune(&s.world, seed + node);
        s.world.RunFor(kSecond);
        ASSERT_EQ(AddVoter(&s.world, node), std::nullopt);
        ASSERT_EQ(node > 3 ? Retire(&s.world, node - 3) : std::nullopt, std::nullopt);
      }
      EXPECT_GT(load.done(), 0U);
    }
    ASSERT_TRUE(s.Rest()) << s.Trouble();
    EXPECT_EQ(s.world.ids(), (std::vector<NodeId>{4, 5, 6}));
    EXPECT_GT(s.world.disk(6).base_slot(), 0U);
    EXPECT_EQ(prover.AllProve(), std::nullopt);
  }
}

TEST(MembersInAClusterTest, NoNodeGetsAVoteWhileTheFileOfAVoterLacksTheClusterKey) {
  for (const bool at_leader : {true, false}) {
    Changing s(WithSpares(3, 1));
    const NodeId stale = at_leader ? s.leader : s.followers[0];
    s.world.Reload(stale, false);
    s.world.SwitchOn(4);
    ASSERT_EQ(s.Ask(Wanted::kAdd, 4).code, Code::kOk);
    s.world.RunFor(3 * kSecond);
    const api::Answer refused = s.Ask(Wanted::kPromote, 4);
    EXPECT_EQ(refused.refusal, api::ChangeRefusal::kNoClusterKey);
    EXPECT_NE(refused.message.find("file of node " + std::to_string(stale)), std::string::npos);
    EXPECT_EQ(s.Voters(), 3U);
    s.world.Reload(stale, true);
    EXPECT_EQ(s.Ask(Wanted::kPromote, 4).code, Code::kOk);
    EXPECT_EQ(s.Voters(), 4U);
  }
}

TEST(MembersInAClusterTest, AMissingClusterKeyDelaysNoReadmissionAndADeadVoterNoPromotion) {
  Changing s(WithSpares(3, 1));
  const NodeId stale = s.followers[0];
  const NodeId wiped = s.followers[1];
  s.world.Reload(stale, false);
  s.world.LoseDisk(wiped);
  s.world.RunFor(15 * kSecond);
  ASSERT_TRUE(s.Rest()) << s.Trouble();
  EXPECT_EQ(s.world.roll().voters().at(wiped), s.world.disk(wiped).incarnation());
  s.world.Kill(stale);
  EXPECT_EQ(AddVoter(&s.world, 4), std::nullopt);
}

TEST(MembersInAClusterTest, AClusterOfTheFirstVersionGrowsAfterItsUpgrade) {
  WorldOptions options = WithSpares(3, 1);
  options.old_nodes = ~0U;
  options.old_version = kFirstVersion;
  Changing s(options);
  ASSERT_EQ(FinishUpgrade(&s.world), std::nullopt);
  ASSERT_EQ(AddVoter(&s.world, 4), std::nullopt);
  ASSERT_TRUE(s.Rest()) << s.Trouble();
  EXPECT_EQ(s.Voters(), 4U);
  EXPECT_EQ(Prover(&s.world).AllProve(), std::nullopt);
}

TEST(MembersInAClusterTest, AnIdIsUsedAgain) {
  for (std::uint64_t seed = 1; seed <= 2; ++seed) {
    Changing s(WithSpares(3, 0, seed));
    for (const NodeId node : s.world.all_ids()) {
      ASSERT_EQ(Retire(&s.world, node), std::nullopt);
      ASSERT_EQ(AddVoter(&s.world, node), std::nullopt);
    }
    ASSERT_TRUE(s.Rest()) << s.Trouble();
    EXPECT_EQ(Prover(&s.world).AllProve(), std::nullopt);
  }
}

TEST(MembersInAClusterTest, ANodeThatNeverComesCostsNothingAndBlocksNothing) {
  Changing s(WithSpares(3, 1));
  ASSERT_EQ(s.Ask(Wanted::kAdd, 4).code, Code::kOk);
  s.world.Kill(s.followers[0]);
  EXPECT_TRUE(s.Writes(s.leader, kSecond));
  EXPECT_EQ(s.Ask(Wanted::kRemove, s.followers[0]).code, Code::kOk);
  EXPECT_EQ(s.Ask(Wanted::kRemove, 4).code, Code::kOk);
  EXPECT_EQ(s.world.roll().table().size(), 2U) << s.Trouble();
}

TEST(MembersInAClusterTest, AVoterCatchesUpAfterAllWhomItKnewWereReplaced) {
  for (std::uint64_t seed = 1; seed <= 2; ++seed) {
    Changing s(WithSpares(3, 2, seed));
    s.world.Kill(s.followers[0]);
    ASSERT_EQ(AddVoter(&s.world, 4), std::nullopt);
    ASSERT_EQ(AddVoter(&s.world, 5), std::nullopt);
    ASSERT_EQ(Retire(&s.world, s.followers[1]), std::nullopt);
    ASSERT_EQ(Retire(&s.world, s.leader), std::nullopt);
    s.world.Kill(5);
    s.world.Start(s.followers[0]);
    EXPECT_TRUE(s.SomeoneWrites({4}, 5 * kSecond)) << s.Trouble();
  }
}

TEST(MembersInAClusterTest, ANodeThatMissedItsRemovalIsToldAndHarmsNobody) {
  for (std::uint64_t seed = 1; seed <= 2; ++seed) {
    Changing s(WithSpares(3, 0, seed));
    const NodeId gone = s.followers[0];
    s.world.Kill(gone);
    const api::Answer removal = s.Ask(Wanted::kRemove, gone);
    ASSERT_EQ(removal.code, Code::kOk) << removal.message;
    ASSERT_TRUE(s.Rest()) << s.Trouble();
    const Slot tip = s.world.disk(gone).head().tip;
    s.world.Start(gone);
    ASSERT_TRUE(
        s.world.RunUntil([&] { return s.world.replica(gone).removed() != 0; }, 5 * kSecond));
    EXPECT_EQ(s.world.replica(gone).removed(), removal.slot);
    EXPECT_EQ(s.world.replica(gone).Report().role, api::NodeRole::kRemoved);
    EXPECT_FALSE(s.Wins(gone));
    EXPECT_EQ(s.world.replica(s.leader).acceptor().promised().node, s.leader);
    EXPECT_TRUE(s.Writes(s.leader, kSecond));
    EXPECT_EQ(s.world.disk(gone).head().tip, tip) << s.Trouble();
  }
}

// --- who counts

TEST(MembersInAClusterTest, LearnersDecideNothingConfirmNoReadAndElectNobody) {
  Changing s(WithSpares(3, 2));
  ASSERT_TRUE(s.AddLearner(4) && s.AddLearner(5)) << s.Trouble();
  EXPECT_TRUE(s.Writes(4, kSecond));
  ASSERT_TRUE(s.Rest());
  const Slot decided = s.world.decided();
  std::ranges::for_each(s.followers, [&s](NodeId node) { s.world.Kill(node); });
  const auto is_read = std::make_shared<bool>(false);
  s.world.Call(s.leader, {{}, api::RangeCall{}}, [is_read](const api::ReplyBody& reply) {
    *is_read = std::holds_alternative<api::RangePart>(reply);
  });
  EXPECT_FALSE(s.Writes(s.leader, 2 * kSecond));
  EXPECT_FALSE(*is_read);
  EXPECT_FALSE(s.Wins(s.leader));
  EXPECT_FALSE(s.Wins(4));
  EXPECT_EQ(s.world.decided(), decided);
  EXPECT_EQ(s.Trouble(), "none");
}

TEST(MembersInAClusterTest, AChangeIsDecidedByTheVotersBeforeIt) {
  Changing s(WithSpares(2, 0));
  ASSERT_TRUE(s.LeaveUndecided(Wanted::kRemove, s.followers[0])) << s.Trouble();
  EXPECT_EQ(s.Voters(), 2U);
  s.world.LoseWhere({});
  ASSERT_TRUE(s.Rest()) << s.Trouble();
  EXPECT_EQ(s.Voters(), 1U);
}

TEST(MembersInAClusterTest, ACandidateNeedsAQuorumOfTheVotersAfterAnUndecidedChange) {
  Changing s(WithSpares(3, 1));
  ASSERT_TRUE(s.AddLearner(4));
  ASSERT_TRUE(s.LeaveUndecided(Wanted::kPromote, 4)) << s.Trouble();
  s.world.Kill(s.leader);
  s.world.Kill(4);
  s.world.LoseWhere({});
  EXPECT_FALSE(s.Wins(s.followers[0])) << "two of three, but not three of four";
  s.world.Start(4);
  EXPECT_TRUE(s.SomeoneWrites(s.followers, 10 * kSecond)) << s.Trouble();
  EXPECT_EQ(s.Voters(), 4U);
}

TEST(MembersInAClusterTest, ACandidateNeedsAQuorumOfTheVotersBeforeAnUndecidedChange) {
  Changing s(WithSpares(4, 0));
  ASSERT_TRUE(s.LeaveUndecided(Wanted::kRemove, s.followers[2])) << s.Trouble();
  s.world.Kill(s.leader);
  s.world.Kill(s.followers[2]);
  s.world.LoseWhere({});
  EXPECT_FALSE(s.Wins(s.followers[0])) << "two of three, but not three of four";
  s.world.Start(s.followers[2]);
  EXPECT_TRUE(s.SomeoneWrites({s.followers[0]}, 10 * kSecond)) << s.Trouble();
  EXPECT_EQ(s.Voters(), 3U);
}

TEST(MembersInAClusterTest, ACandidateLearnsADecidedChangeBeforeItCounts) {
  Changing s(WithSpares(3, 1));
  s.world.Kill(s.followers[0]);
  ASSERT_EQ(AddVoter(&s.world, 4), std::nullopt);
  s.world.RunFor(kSecond);
  s.world.Kill(s.leader);
  s.world.Kill(4);
  // Only the promise tells the candidate what is decided.
  s.world.LoseWhere([](NodeId, const auto& sent) { return IsOneOf<paxos::Fetch>(sent); });
  s.world.Start(s.followers[0]);
  EXPECT_FALSE(s.Wins(s.followers[0]));
  EXPECT_EQ(s.world.replica(s.followers[0]).members().CountVoters(), 4U) << s.Trouble();
}

TEST(MembersInAClusterTest, ANodePromisesBeforeItKnowsOfItsVote) {
  Changing s(WithSpares(1, 1));
  ASSERT_TRUE(s.AddLearner(2));
  // Node 1 decides the change alone, and dies before it has written that.
  s.world.OnProposal([&s](NodeId proposer) { s.world.KillAtNextCommit(proposer, false); });
  s.Send(Wanted::kPromote, 2);
  ASSERT_TRUE(s.world.RunUntil([&] { return !s.world.Up(1); }, 2 * kSecond)) << s.Trouble();
  s.world.Start(1);
  ASSERT_TRUE(s.world.replica(1).acceptor().log().HasUndecidedChange());
  ASSERT_TRUE(s.Rest()) << s.Trouble();
  EXPECT_EQ(s.Voters(), 2U);
}

// --- when a change may begin, and when it is done

TEST(MembersInAClusterTest, ANodeThatIsSwitchedOffWhenDoneIsNeverMissed) {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    Changing s(WithSpares(2 + seed % 3, 0, seed));
    ASSERT_EQ(Retire(&s.world, seed <= 3 ? s.leader : s.followers[0]), std::nullopt);
    s.world.RestartAllInSilence();
    EXPECT_TRUE(s.SomeoneWrites(s.world.ids(), 5 * kSecond)) << s.Trouble();
    ASSERT_TRUE(s.Rest()) << s.Trouble();
    EXPECT_EQ(Prover(&s.world).AllProve(), std::nullopt);
  }
}

TEST(MembersInAClusterTest, AChangeIsOpenUntilItsHeadIsKeptAndNoOtherBegins) {
  Changing s(WithSpares(2, 1));
  s.world.LoseWhere(
      [](NodeId, const auto& sent) { return IsOneOf<replica::Cosigned, replica::KeptHead>(sent); });
  const Changing::Pending removal = s.Send(Wanted::kRemove, s.followers[0]);
  s.world.RunFor(kSecond);
  EXPECT_EQ(s.Voters(), 1U);
  EXPECT_FALSE(removal->has_value());
  EXPECT_EQ(s.Ask(Wanted::kAdd, 3).refusal, api::ChangeRefusal::kChangeInProgress);
  s.world.LoseWhere({});
  EXPECT_EQ(s.Await(removal).code, Code::kOk) << s.Trouble();
}

TEST(MembersInAClusterTest, ARemovalThatLeavesNoLinkedQuorumIsRefused) {
  Changing s(WithSpares(3, 0));
  s.world.Kill(s.followers[0]);
  s.world.RunFor(2 * kSecond);
  const Slot decided = s.world.decided();
  EXPECT_EQ(s.Ask(Wanted::kRemove, s.followers[1]).refusal, api::ChangeRefusal::kNoQuorumLeft);
  EXPECT_EQ(s.world.decided(), decided);
  EXPECT_EQ(s.Ask(Wanted::kRemove, s.followers[0]).code, Code::kOk) << s.Trouble();
}

TEST(MembersInAClusterTest, ARemovalWaitsUntilAQuorumOfTheRestHasTheLog) {
  Changing s(WithSpares(3, 0));
  s.world.LoseWhere([behind = s.followers[0]](NodeId, const replica::Outbound& sent) {
    return sent.to == behind && IsOneOf<paxos::Accept, paxos::AcceptSync, paxos::Blocks>(sent);
  });
  ASSERT_TRUE(s.Writes(s.leader, kSecond));
  const Slot decided = s.world.decided();
  const Changing::Pending removal = s.Send(Wanted::kRemove, s.followers[1]);
  s.world.RunFor(kSecond);
  EXPECT_EQ(s.world.disk(s.leader).head().tip, decided);
  s.world.LoseWhere({});
  EXPECT_EQ(s.Await(removal).code, Code::kOk) << s.Trouble();
}

TEST(MembersInAClusterTest, ARemovalIsRefusedWhileAReadmissionIsDue) {
  Changing s(WithSpares(5, 0));
  s.world.LoseWhere([lost = s.followers[0]](NodeId from, const replica::Outbound& sent) {
    return from == lost && IsOneOf<paxos::Accepted>(sent);
  });
  ASSERT_TRUE(s.world.LoseDisk(s.followers[0]));
  s.world.RunFor(2 * kSecond);
  EXPECT_EQ(s.Ask(Wanted::kRemove, s.followers[1]).refusal,
            api::ChangeRefusal::kReadmissionPending);
  EXPECT_EQ(s.Voters(), 5U) << s.Trouble();
}

TEST(MembersInAClusterTest, ALateAdditionDoesNotBringARemovedNodeBack) {
  Changing s(WithSpares(3, 1));
  const api::ManageCall addition = OrderFor(s.world, Wanted::kAdd, 4);
  ASSERT_EQ(AddVoter(&s.world, 4), std::nullopt);
  ASSERT_EQ(Retire(&s.world, 4), std::nullopt);
  EXPECT_NE(s.Await(s.Send(addition)).refusal, api::ChangeRefusal::kNone);
  EXPECT_FALSE(s.world.IsMember(4)) << s.Trouble();
}

TEST(MembersInAClusterTest, TheOnlyFounderFormsNoSecondClusterWhenItIsWiped) {
  Changing s(WithSpares(1, 2));
  ASSERT_EQ(AddVoter(&s.world, 2), std::nullopt);
  ASSERT_EQ(AddVoter(&s.world, 3), std::nullopt);
  ASSERT_TRUE(s.Rest());
  s.Isolate(1);
  ASSERT_TRUE(s.world.LoseDisk(1));
  s.world.RunFor(3 * kSecond);
  EXPECT_EQ(s.world.disk(1).head().tip, 0U);
  s.world.Heal();
  ASSERT_TRUE(s.Rest()) << s.Trouble();
  EXPECT_EQ(Prover(&s.world).AllProve(), std::nullopt);
}

}  // namespace
}  // namespace cairn::sim
