// A cluster that serves can prove, or says why not.

#include "sim/proofs.h"

#include <gtest/gtest.h>

#include "sim/scenario.h"

namespace cairn::sim {
namespace {

constexpr std::uint64_t kSeedsToProve = 8;

/// A formed cluster, whose nodes have kept the first head.
class Proving : public Scenario {
 public:
  Proving(std::size_t nodes, std::uint64_t seed) : Proving(SeededOptions(nodes, seed)) {}
  explicit Proving(const WorldOptions& options) : Scenario(options) {
    EXPECT_TRUE(Form());
    EXPECT_EQ(prover.AllProve(), std::nullopt);
  }

  /// The nodes are started again with a disk that was changed so.
  void Change(const std::vector<NodeId>& nodes, const std::function<void(Disk&)>& change) {
    for (const NodeId node : nodes) {
      Disk disk = world.Backup(node);
      change(disk);
      world.RestoreDisk(node, disk);
      world.Start(node);
    }
  }
  void LoseKeys(const std::vector<NodeId>& nodes) { Change(nodes, &Disk::LoseKey); }
  [[nodiscard]] std::size_t Alarmed() const {
    return static_cast<std::size_t>(std::ranges::count_if(world.ids(), [this](NodeId node) {
      return world.Up(node) && world.replica(node).heads().lost_proofs().has_value();
    }));
  }
  /// Does what `cairn key recover` does. Then all prove, but only to who accepts its block.
  void ExpectOneRecoveryHelps() {
    ASSERT_NE(world.Leader(), 0U);
    const NodeId leader = world.Leader();
    const Slot before = world.decided();
    world.WantHead(leader, true);
    world.RunFor(kSecond);
    EXPECT_EQ(Alarmed(), 0U);
    ASSERT_EQ(world.decided(), before + 1);
    const Hash hash = world.disk(leader).Read(before + 1)->hash;
    const std::string advice = "--accept-recovery " + std::to_string(before + 1) + ":" + hash.Hex();
    const std::string refusal = prover.AllProve().value_or("");
    EXPECT_NE(refusal.find(advice), std::string::npos) << refusal;
    prover.trusted.recoveries.insert({before + 1, hash});
    EXPECT_EQ(prover.AllProve(), std::nullopt);
  }

  Prover prover{&world};
};

TEST(ProvingTest, AllProveAfterAReadmissionWithoutAWrite) {
  for (std::uint64_t seed = 1; seed <= kSeedsToProve; ++seed) {
    Proving cluster(seed % 2 == 0 ? 3 : 5, seed);
    for (int round = 0; round < 3; ++round) {
      EXPECT_EQ(cluster.prover.AllProveAfterLosses(false), std::nullopt) << "seed " << seed;
    }
  }
}

TEST(ProvingTest, ASecondDiskMayDieAsSoonAsTheFirstIsReadmitted) {
  for (std::uint64_t seed = 1; seed <= kSeedsToProve; ++seed) {
    Proving cluster(3, seed);
    World& world = cluster.world;
    const NodeId leader = world.Leader();
    const NodeId first = cluster.Except({leader}).front();
    ASSERT_TRUE(world.LoseDisk(first));
    const Incarnation anew = world.disk(first).incarnation();
    ASSERT_TRUE(world.RunUntil(
        [&] { return world.machine(leader).incarnations().at(first) == anew; }, kSecond));
    world.WipeDisk(cluster.Except({leader}).back());
    ASSERT_TRUE(cluster.Form(5 * kSecond)) << cluster.Trouble();
    EXPECT_EQ(cluster.prover.AllProve(), std::nullopt) << "seed " << seed;
  }
}

TEST(ProvingTest, ANodeThatStartsWithItsListOfSignersInAHoleProves) {
  WorldOptions options = SeededOptions(3, 1);
  options.state_survives = 1;  // A replay would need the block, and fetch it first.
  Proving cluster(options);
  for (int i = 0; i < 3; ++i) {
    ASSERT_TRUE(cluster.Writes(1, kSecond));
  }
  cluster.world.RunFor(kSecond);
  const Slot list = cluster.world.machine(2).signers().last_slot;
  ASSERT_TRUE(cluster.world.RotBlock(2, list - 1));
  cluster.world.Kill(2);
  cluster.world.Start(2);
  ASSERT_TRUE(cluster.world.Up(2));
  EXPECT_EQ(cluster.world.replica(2).heads().unreadable_slot(), list);
  ASSERT_TRUE(cluster.Form(5 * kSecond));
  EXPECT_EQ(cluster.prover.AllProve(), std::nullopt);
}

TEST(ProvingTest, OnlyTheNodeWithAStrayKeyRebuildsItsState) {
  for (std::uint64_t seed = 1; seed <= kSeedsToProve; ++seed) {
    Proving cluster(seed % 2 == 0 ? 3 : 5, seed);
    EXPECT_EQ(cluster.prover.ProvesEntries(), std::nullopt) << "seed " << seed;
    EXPECT_EQ(
        cluster.world.situations().count(static_cast<std::size_t>(Situation::kWrongStateFound)),
        1U);
    EXPECT_TRUE(cluster.Writes(1, kSecond));
  }
}

TEST(ProvingTest, AnOutvotedNodeRebuildsItsStateEvenIfItIsKilledFirst) {
  for (std::uint64_t seed = 1; seed <= kSeedsToProve; ++seed) {
    Proving cluster(3, seed);
    World& world = cluster.world;
    world.SetStrayNode(2);
    ASSERT_TRUE(world.WantStatement(1, {.kind = chain::Question::Kind::kEntries}, [](auto&) {}));
    ASSERT_TRUE(world.RunUntil(
        [&] { return world.replica(1).statements().mismatches().contains(2); }, kSecond));
    ASSERT_EQ(world.stray_node(), 2U);
    world.KillFor(2, seed * seed * 50'000);
    EXPECT_TRUE(world.RunUntil([&] { return world.stray_node() == 0; }, 5 * kSecond))
        << "seed " << seed;
    EXPECT_EQ(cluster.Trouble(), "none");
  }
}

// No peer knows of the difference, so a kill after the report would leave the wrong state in service.
TEST(ProvingTest, ANodeQuarantinesItsWrongStateBeforeItReportsIt) {
  for (std::uint64_t seed = 1; seed <= kSeedsToProve; ++seed) {
    Proving cluster(3, seed);
    World& world = cluster.world;
    world.SetStrayNode(1);
    bool has_replied = false;
    ASSERT_TRUE(world.WantStatement(1, {.kind = chain::Question::Kind::kEntries},
                                    [&](auto&) { has_replied = true; }));
    const auto has_stopped_or_reported = [&] {
      return !world.Up(1) || has_replied || !world.replica(1).statements().mismatches().empty();
    };
    ASSERT_TRUE(world.RunUntil(has_stopped_or_reported, kSecond));
    EXPECT_EQ(world.stray_node(), 0U) << "seed " << seed;
  }
}

TEST(ProvingTest, KeysThatAreLostOneByOneNeedNoRecovery) {
  Proving cluster(3, 1);
  for (const NodeId node : cluster.world.ids()) {
    cluster.LoseKeys({node});
    cluster.world.RunFor(4 * kSecond);
    EXPECT_EQ(cluster.Alarmed(), 0U);
  }
  const Slot before = cluster.world.decided();
  cluster.world.WantHead(cluster.world.Leader(), true);
  cluster.world.RunFor(kSecond);
  EXPECT_EQ(cluster.world.decided(), before) << "nothing is lost, so nothing is recovered";
  EXPECT_EQ(cluster.prover.AllProve(), std::nullopt);
}

TEST(ProvingTest, AllSayThatAMajorityOfKeysIsGoneAndOneRecoveryHelps) {
  for (const std::size_t nodes : {1U, 2U, 3U, 4U, 5U}) {
    SCOPED_TRACE(nodes);
    Proving cluster(nodes, nodes);
    for (const std::size_t lost : {nodes - QuorumOf(nodes) + 1, nodes}) {
      std::vector<NodeId> losers = cluster.world.ids();
      losers.resize(lost);
      cluster.LoseKeys(losers);
      cluster.world.RunFor(5 * kSecond);
      EXPECT_EQ(cluster.Alarmed(), nodes);
      EXPECT_TRUE(cluster.Writes(1, kSecond));
      cluster.ExpectOneRecoveryHelps();
    }
  }
}

TEST(ProvingTest, ASilentNodeWithTheMissingKeyIsNamed) {
  Proving cluster(3, 1);
  cluster.world.Kill(3);
  cluster.LoseKeys({2});
  cluster.world.RunFor(5 * kSecond);
  const auto lost = cluster.world.replica(1).heads().lost_proofs();
  ASSERT_TRUE(lost.has_value());
  EXPECT_NE(api::Describe(*lost).find("Start node 3"), std::string::npos) << api::Describe(*lost);
  cluster.world.Start(3);
  cluster.world.RunFor(kSecond);
  EXPECT_EQ(cluster.Alarmed(), 0U);
  EXPECT_EQ(cluster.prover.AllProve(), std::nullopt);
}

TEST(ProvingTest, ARecoveryHelpsWhenAllKeptHeadsAreLost) {
  Proving cluster(3, 1);
  for (const NodeId node : {1U, 2U}) {
    cluster.LoseKeys({node});
    cluster.world.RunFor(2 * kSecond);
  }
  cluster.Change(cluster.world.ids(), &Disk::LoseHeads);
  cluster.world.RunFor(5 * kSecond);
  EXPECT_EQ(cluster.Alarmed(), 3U);
  cluster.ExpectOneRecoveryHelps();
}

TEST(ProvingTest, AReadmissionDoesNotWaitForEverForKeysThatAreGone) {
  Proving cluster(3, 1);
  cluster.LoseKeys({1, 2});
  ASSERT_TRUE(cluster.world.LoseDisk(3));
  ASSERT_TRUE(cluster.Form(replica::ReadmissionTracker::kMaxWait + 3 * kSecond))
      << cluster.Trouble();
  cluster.world.RunFor(3 * kSecond);
  cluster.ExpectOneRecoveryHelps();
}

}  // namespace
}  // namespace cairn::sim
