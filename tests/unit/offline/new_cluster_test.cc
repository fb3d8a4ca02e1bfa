#include "offline/new_cluster.h"

#include <gtest/gtest.h>

#include <set>

#include "base/common/version.h"
#include "offline/new_cluster_text.h"
#include "offline/new_directories.h"
#include "offline/survivor_chain.h"
#include "offline/verify.h"
#include "tests/unit/offline/survivor_fixture.h"

namespace cairn::offline {
namespace {

using testing::SurvivorTest;

constexpr Micros kNow = 1'767'225'650 * kSecond;  // 50 s into 2026

class RebuildTest : public SurvivorTest {
 protected:
  /// From the best of the directories, which must be there.
  Result<NewCluster> RebuildFrom(const std::vector<std::string>& paths, Micros wall = kNow) {
    const auto survivors = OpenSurvivors(paths);
    EXPECT_TRUE(survivors.ok()) << survivors.status().message();
    const auto chosen = ChooseSurvivor(survivors->all);
    EXPECT_TRUE(chosen.ok()) << chosen.status().message();
    SurvivorChain old(survivors.value(), chosen.value());
    return RebuildCluster(&old, {out_,
                                 nodes_.empty() ? old.ReadMembers().entries : nodes_,
                                 {},
                                 [wall] { return wall; },
                                 [this](Slot done, std::uintmax_t) { progress_ = done; }});
  }
  void LoseBlocks(NodeId node, Slot first, Slot last) {
    Lose(node, first, last);
    storage::LedgerEditor(Path(node))
        .Put(storage::HolesKey(), storage::EncodeHoles({{first, last, chain_[last]->hash}}));
  }
  [[nodiscard]] bool NothingIsLeft() const {
    return !std::filesystem::exists(out_) && !std::filesystem::exists(out_ + ".partial");
  }

  std::string out_ = dir_.Sub("recovered");
  std::vector<Member> nodes_;  // empty: the chain's members
  Slot progress_ = 0;
};

TEST_F(RebuildTest, EveryNodeGetsTheWholeChainAndTheDecisionAllDecided) {
  Write(2, {.round = 7, .tip = 6, .decided = 4});
  const auto made = RebuildFrom({Path(2)});
  ASSERT_TRUE(made.ok()) << made.status().message();
  EXPECT_EQ(progress_, 6U);
  EXPECT_FALSE(std::filesystem::exists(out_ + ".partial"));
  ASSERT_EQ(made->directories.size(), 3U);
  for (const NewDirectory& directory : made->directories) {
    const VerifyReport report = Verify(directory.path);
    EXPECT_TRUE(report.ok) << report.problem.message();
    EXPECT_EQ(report.blocks, 8U);
    EXPECT_EQ(report.decided, 7U);
    EXPECT_EQ(report.tip_hash, made->closing_block->hash);
    storage::Ledger::Options options;
    options.read_only = true;
    const auto ledger = storage::Ledger::Open(directory.path, chain_.front(), options);
    ASSERT_TRUE(ledger.ok());
    EXPECT_EQ(ledger.value()->head().accepted, ledger.value()->head().promised);
    // Not above what the survivor had promised: that may be the last round there is.
    EXPECT_EQ(ledger.value()->head().promised.round, 1U);
    EXPECT_EQ(ledger.value()->era(), made->closing_block->hash);
    EXPECT_EQ(ledger.value()->Read(6).value()->hash, chain_[6]->hash);
    const auto opened = storage::DataDirectory::OpenExisting(directory.path);
    ASSERT_TRUE(opened.ok());
    EXPECT_EQ(opened->identity().node, directory.node);
    EXPECT_EQ(opened->identity().incarnation, directory.incarnation);
    EXPECT_EQ(opened->identity().cluster_name, "test");
  }
}

TEST_F(RebuildTest, TheDecisionNamesNewIncarnationsOfAllNodes) {
  Write(2, {.round = 7, .tip = 6, .decided = 6});
  const Incarnation old = storage::DataDirectory::OpenExisting(Path(2))->identity().incarnation;
  const auto made = RebuildFrom({Path(2)});
  ASSERT_TRUE(made.ok()) << made.status().message();
  EXPECT_EQ(made->closing_block->slot(), 7U);
  EXPECT_EQ(made->closing_block->header.parent, chain_[6]->hash);
  EXPECT_EQ(made->closing_block->header.time, kNow);
  ASSERT_EQ(made->closing_block->requests.size(), 3U);  // This chain names no signers.
  EXPECT_EQ(made->closing_block->requests[1].op, Op::kRecover);
  std::set<Incarnation> drawn = {old, 0xA1, 0xA2, 0xA3, 0};
  const Incarnations named = IncarnationsIn(*made->closing_block);
  for (const NewDirectory& directory : made->directories) {
    EXPECT_EQ(named.at(directory.node), directory.incarnation);
    EXPECT_TRUE(drawn.insert(directory.incarnation).second);
  }
  EXPECT_EQ(named.size(), 3U);
}

TEST_F(RebuildTest, TheMembersAreThoseAtTheEndOfTheKeptChain) {
  ChangeMembers();
  Write(1, {.round = 7, .tip = 9, .decided = 8});
  for (const char* name : {"first", "second"}) {  // The second survivor has a state.
    const std::string survivor = name[0] == 'f' ? Path(1) : out_ + "/node4";
    out_ = dir_.Sub(name);
    const auto made = RebuildFrom({survivor}, name[0] == 'f' ? kNow : kNow + kSecond);
    ASSERT_TRUE(made.ok()) << made.status().message();
    const std::vector<Member> table =
        ParseMembersRequest(made->closing_block->requests.at(2)).value().entries;
    ASSERT_EQ(MemberIds(table), (std::vector<NodeId>{1, 2, 4}));
    EXPECT_EQ(table[2], (Member{4, MemberRole::kLearner, 0, 8, {"four", 1, 2}}));
    EXPECT_EQ(IncarnationsIn(*made->closing_block).size(), 2U);
    for (const NewDirectory& directory : made->directories) {
      const VerifyReport report = Verify(directory.path);
      EXPECT_TRUE(report.ok) << report.problem.message();
    }
  }
}

TEST_F(RebuildTest, ALearnerStaysOneUnlessNobodyElseVotes) {
  ChangeMembers();
  Write(1, {.round = 7, .tip = 9, .decided = 9});
  for (const auto& [nodes, role] : {std::pair(std::vector<NodeId>{4, 5}, MemberRole::kLearner),
                                    std::pair(std::vector<NodeId>{4}, MemberRole::kVoter)}) {
    nodes_ = InitialMembers(nodes).entries;
    const auto made = RebuildFrom({Path(1)});
    ASSERT_TRUE(made.ok()) << made.status().message();
    EXPECT_EQ(made->directories.front().role, role);
    EXPECT_EQ(IncarnationsIn(*made->closing_block).size(), 1U);
    std::filesystem::remove_all(out_);
  }
}

TEST_F(RebuildTest, AClockBehindTheChainIsRefused) {
  Write(1, {.round = 7, .tip = 6, .decided = 6});
  const auto made = RebuildFrom({Path(1)}, 17);
  EXPECT_EQ(made.status().code(), Code::kUsage);
  EXPECT_NE(made.status().message().find("behind the block of slot 6"), std::string::npos);
  EXPECT_TRUE(NothingIsLeft());
}

TEST_F(RebuildTest, TheSkipCountsTheBlocksThatNoSurvivorKnowsAsDecided) {
  Write(1, {.round = 7, .tip = 6, .decided = 3});
  Write(2, {.round = 7, .tip = 4, .decided = 4});
  const auto made = RebuildFrom({Path(1), Path(2)});
  ASSERT_TRUE(made.ok()) << made.status().message();
  Slot doubted = 0;
  EXPECT_EQ(ParseSkipRequest(made->closing_block->requests.back(), &doubted), 5'000'000U);
  EXPECT_EQ(doubted, 2U);
  EXPECT_EQ(NewClusterJson(made.value())["new_revision"], 5'000'000U);
  EXPECT_NE(ConsequencesText(made.value(), true).find("continue from 5000000"), std::string::npos);
}

TEST_F(RebuildTest, NoDirectoryOpensBeforeAllAreWhole) {
  {
    NewDirectories directories(chain_.front(), Parameters(), {1, 2, 3}, out_ + ".partial");
    ASSERT_TRUE(directories.Create().ok());
  }
  const std::string path = out_ + ".partial/node2";
  for (const Status& opened :
       {storage::DataDirectory::OpenExisting(path).status(),
        storage::DataDirectory::Open(path, chain_.front()->hash, "test", 2).status()}) {
    EXPECT_NE(opened.message().find("is incomplete"), std::string::npos) << opened.message();
  }
  Write(1, {.round = 7, .tip = 6, .decided = 6});
  EXPECT_TRUE(RebuildFrom({Path(1)}).ok());
  EXPECT_FALSE(std::filesystem::exists(out_ + "/unfinished"));
}

TEST_F(RebuildTest, NothingThatIsThereIsReplaced) {
  Write(1, {.round = 7, .tip = 6, .decided = 6});
  storage::WriteFile(out_, "precious");
  const auto made = RebuildFrom({Path(1)});
  EXPECT_EQ(made.status().code(), Code::kUsage);
  EXPECT_NE(made.status().message().find(out_), std::string::npos);
  EXPECT_EQ(storage::ReadFile(out_), "precious");
  std::filesystem::remove(out_);

  std::filesystem::create_directory(out_ + ".partial");
  storage::WriteFile(out_ + ".partial/thesis", "precious");
  EXPECT_EQ(RebuildFrom({Path(1)}).status().code(), Code::kUsage);
  EXPECT_EQ(storage::ReadFile(out_ + ".partial/thesis"), "precious");
}

TEST_F(RebuildTest, WhatAnEarlierTryLeftIsMadeAnew) {
  Write(1, {.round = 7, .tip = 6, .decided = 6});
  std::filesystem::create_directories(out_ + ".partial/node1/ledger");
  storage::WriteFile(out_ + ".partial/node1/identity", "half an iden");
  const auto made = RebuildFrom({Path(1)});
  ASSERT_TRUE(made.ok()) << made.status().message();
  EXPECT_TRUE(Verify(made->directories[0].path).ok);
}

TEST_F(RebuildTest, ADamagedBlockIsNamedAndNothingIsLeft) {
  Write(1, {.round = 7, .tip = 6, .decided = 6});
  storage::LedgerEditor(Path(1)).FlipBlock(3, 120);
  storage::LedgerEditor(Path(1)).Compact();
  const auto made = RebuildFrom({Path(1)});
  EXPECT_EQ(made.status().code(), Code::kIntegrity);
  EXPECT_NE(made.status().message().find("slot 3 in " + Path(1) + "/ledger"), std::string::npos)
      << made.status().message();
  EXPECT_TRUE(NothingIsLeft());
}

TEST_F(RebuildTest, AForgedBlockIsNamedAndNothingIsLeft) {
  Write(1, {.round = 7, .tip = 6, .decided = 6});
  storage::LedgerEditor(Path(1)).PutBlock(
      3, *chain::Seal(3, chain_[2]->hash, 1003, {Put("key3", "forged")}));
  storage::LedgerEditor(Path(1)).Compact();
  const auto made = RebuildFrom({Path(1)});
  EXPECT_EQ(made.status().code(), Code::kIntegrity);
  EXPECT_NE(made.status().message().find("slot 3"), std::string::npos) << made.status().message();
  EXPECT_TRUE(NothingIsLeft());
}

TEST_F(RebuildTest, LostBlocksAreTakenFromAnotherSurvivorOrRefused) {
  Write(1, {.round = 7, .tip = 6, .decided = 5});
  Write(2, {.round = 3, .tip = 5, .decided = 5});
  LoseBlocks(1, 2, 4);
  const auto alone = RebuildFrom({Path(1)});
  EXPECT_EQ(alone.status().code(), Code::kIntegrity);
  EXPECT_NE(alone.status().message().find("slot 2"), std::string::npos) << alone.status().message();
  EXPECT_TRUE(NothingIsLeft());
  const auto made = RebuildFrom({Path(1), Path(2)});
  ASSERT_TRUE(made.ok()) << made.status().message();
  EXPECT_EQ(made->closing_block->header.parent, chain_[6]->hash);
  EXPECT_TRUE(Verify(made->directories[2].path).ok);
}

TEST_F(RebuildTest, ABlockThatIsHiddenByAWrongOneIsFoundByItsHash) {
  Write(1, {.round = 7, .tip = 6, .decided = 6});
  storage::LedgerEditor(Path(1)).PutBlock(
      3, *chain::Seal(3, chain_[2]->hash, 1003, {Put("key3", "forged")}));
  const auto made = RebuildFrom({Path(1)});
  ASSERT_TRUE(made.ok()) << made.status().message();
  EXPECT_EQ(made->closing_block->header.parent, chain_[6]->hash);
}

TEST_F(RebuildTest, HeadsOverBlocksThatAreLostDoNotGoIntoTheNewCluster) {
  Write(1, {.round = 7, .tip = 6, .decided = 6});
  Lose(1, 6, 6);
  const std::string heads = "/history/heads/0000000000000000000";
  std::filesystem::create_directories(Path(1) + "/history/heads");
  storage::WriteFile(Path(1) + heads + "6", "a note");
  storage::WriteFile(Path(1) + heads + "7", "a note");
  ASSERT_TRUE(RebuildFrom({Path(1)}).ok());
  EXPECT_TRUE(std::filesystem::exists(out_ + "/node2" + heads + "6"));
  EXPECT_FALSE(std::filesystem::exists(out_ + "/node2" + heads + "7"));
}

TEST_F(RebuildTest, AClusterThatNeverFormedHasNothingToRecover) {
  Write(1, {.round = 1, .tip = 0, .decided = 0});
  const auto made = RebuildFrom({Path(1)});
  EXPECT_EQ(made.status().code(), Code::kUsage);
  EXPECT_NE(made.status().message().find("has not formed"), std::string::npos);
  EXPECT_TRUE(NothingIsLeft());
}

}  // namespace
}  // namespace cairn::offline
