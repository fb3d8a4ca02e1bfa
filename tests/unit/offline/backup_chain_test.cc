#include "offline/backup_chain.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "formats/backup/frame_contents.h"
#include "offline/new_cluster.h"
#include "offline/new_cluster_text.h"
#include "offline/verify.h"
#include "storage/files/files.h"
#include "tests/unit/base/common/contains.h"
#include "tests/unit/formats/backup/backup_stage.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::offline {
namespace {

class BackupChainTest : public ::testing::Test {
 protected:
  static constexpr Micros kRestoredAt = 1'767'225'690 * kSecond;  // 90 s into 2026

  Result<NewCluster> Restore(const std::vector<std::string>& files, const RestorePoint& point = {},
                             Micros wall = kRestoredAt, const std::string& name = "stage") {
    BackupFiles sources;
    for (const std::string& file : files) {
      sources.sources.push_back(backup::MemorySource("file", file));
    }
    BackupChain old(std::move(sources), stage_.trusted(), {name, nodes_, 100});
    return RebuildCluster(&old, {out_, InitialMembers(nodes_).entries, point,
                                 [wall] { return wall; }, [](Slot, std::uintmax_t) {}});
  }
  void ExpectRefused(const Result<NewCluster>& made, Code code, const std::string& words) const {
    EXPECT_EQ(made.status().code(), code) << made.status().message();
    EXPECT_TRUE(Contains(made.status(), words)) << made.status().message();
    EXPECT_FALSE(std::filesystem::exists(out_) || std::filesystem::exists(out_ + ".partial"));
  }

  // Block 15 has the revisions 13 and 14; the second value stays in the ledger alone.
  const backup::BackupStage stage_{
      "formed",
      "value",
      {{8, 1, 1, 0, Op::kPut, "a", "1"}, {8, 2, 1, 0, Op::kPut, "b", std::string(300'000, 'b')}}};
  storage::TempDirectory dir_;
  std::string out_ = dir_.Sub("restored");
  std::vector<NodeId> nodes_ = {1, 2, 3};  // of the cluster file
};

TEST_F(BackupChainTest, ASeriesBecomesDirectoriesThatVerify) {
  const auto made = Restore({stage_.File(0, 9), stage_.File(10, 19)});
  ASSERT_TRUE(made.ok()) << made.status().message();
  EXPECT_EQ(made->closing_block->header.parent, stage_.At(19).hash);
  EXPECT_EQ(made->cluster_key, stage_.trusted().cluster_key);
  EXPECT_EQ(made->revision, 18U);
  EXPECT_EQ(made->new_revision, 9'000'000U);
  ASSERT_EQ(made->recoveries.size(), 1U);
  EXPECT_EQ(made->recoveries[0], std::pair(Slot{20}, made->closing_block->hash));
  for (const NewDirectory& directory : made->directories) {
    const VerifyReport report = Verify(directory.path);
    EXPECT_TRUE(report.ok) << report.problem.message();
    EXPECT_EQ(report.decided, 20U);
  }
}

TEST_F(BackupChainTest, ASlotARevisionAndATimeNameTheSamePoint) {
  for (const RestorePoint& point :
       {RestorePoint{.slot = 9}, RestorePoint{.revision = 8}, RestorePoint{.time = 1009}}) {
    const auto made = Restore({stage_.File()}, point);
    ASSERT_TRUE(made.ok()) << made.status().message();
    EXPECT_EQ(made->closing_block->header.parent, stage_.At(9).hash);
    EXPECT_EQ(made->revision, 8U);
    const VerifyReport report = Verify(out_ + "/node3");
    EXPECT_TRUE(report.ok) << report.problem.message();
    EXPECT_EQ(report.tip_hash, made->closing_block->hash);
    EXPECT_EQ(storage::ListNames(out_ + "/node3/history/heads")->size(), 1U);  // not that of 13
    std::filesystem::remove_all(out_);
  }
}

TEST_F(BackupChainTest, APointThatTheBackupDoesNotHaveIsRefused) {
  const std::string file = stage_.File();
  ExpectRefused(Restore({file}, {.slot = 20}), Code::kUsage, "ends at slot 19 and revision 18");
  ExpectRefused(Restore({file}, {.revision = 19}), Code::kUsage, "ends at slot 19");
  ExpectRefused(Restore({file}, {.revision = 13}), Code::kUsage,
                "--at 14 for revision 12, or --at 15 for revision 14");
  ExpectRefused(Restore({file}, {.slot = 1}), Code::kUsage, "Name a later point");
  ExpectRefused(Restore({file}, {.time = 5}), Code::kUsage, "Name a later point");
}

TEST_F(BackupChainTest, WhatLiesBehindThePointMustBeWholeAndBeforeTheClock) {
  const std::string file = stage_.File();
  ExpectRefused(Restore({file.substr(0, file.size() - 1)}, {.slot = 9}), Code::kIntegrity, "file");
  ExpectRefused(Restore({file}, {.slot = 9}, 1015), Code::kUsage, "behind the block of slot 19");
}

TEST_F(BackupChainTest, ABackupWithABaseIsRestoredToAnyBlockFromTheBaseOn) {
  const backup::BackupStage pruned("formed", "value", {}, backup::BackupStage::kLarge);
  const std::string file = pruned.FileWithBase();
  constexpr Slot kBase = backup::BackupStage::kBase;
  for (const Slot slot : {kBase, kBase + 1, kBase + 2, Slot{19}}) {
    const auto made = Restore({file}, {.slot = slot});
    ASSERT_TRUE(made.ok()) << made.status().message();
    EXPECT_EQ(made->base, kBase);
    EXPECT_EQ(made->version, kThirdVersion);
    EXPECT_EQ(made->cluster_key, pruned.trusted().cluster_key);
    EXPECT_EQ(made->closing_block->header.parent, pruned.At(slot).hash);
    EXPECT_EQ(
        backup::HasPruneFor(*made->closing_block, kBase, pruned.Checkpoint().index()->digest()),
        slot < kBase + 2);
    for (const NewDirectory& directory : made->directories) {
      const VerifyReport report = Verify(directory.path);
      EXPECT_TRUE(report.ok) << report.problem.message();
      EXPECT_EQ(report.decided, slot + 1);
    }
    std::filesystem::remove_all(out_);
  }
  for (const RestorePoint& point :
       {RestorePoint{.slot = kBase - 1}, RestorePoint{.revision = 3}, RestorePoint{.time = 1008}}) {
    ExpectRefused(Restore({file}, point), Code::kUsage, "begins at slot 9");
  }
  ExpectRefused(Restore({pruned.FileWithBase(19, true)}), Code::kIntegrity, "digest");
  ExpectRefused(Restore({file.substr(0, file.size() / 2)}), Code::kIntegrity, "is cut");
  ExpectRefused(Restore({file}, {}, kRestoredAt, "other"), Code::kIntegrity, "to another cluster");
}

TEST_F(BackupChainTest, TheNewClusterHasTheNodesOfTheFile) {
  const backup::BackupStage pruned("formed", "value", {}, backup::BackupStage::kLarge);
  for (const auto& [file, nodes] : {std::pair(stage_.File(), std::vector<NodeId>{4}),
                                    std::pair(pruned.FileWithBase(), std::vector<NodeId>{2, 7})}) {
    nodes_ = nodes;
    const auto made = Restore({file});
    ASSERT_TRUE(made.ok()) << made.status().message();
    EXPECT_EQ(made->version, kFloorVersion);
    EXPECT_EQ(made->nodes_before, (std::vector<NodeId>{1, 2, 3}));
    EXPECT_EQ(made->recoveries, (std::vector{std::pair(Slot{20}, made->closing_block->hash)}));
    EXPECT_NE(ConsequencesText(made.value(), true).find("CHANGE from nodes 1, 2 and 3 to node"),
              std::string::npos);
    EXPECT_EQ(storage::ListNames(out_)->size(), nodes.size());
    for (const NodeId node : nodes) {
      const VerifyReport report = Verify(out_ + "/node" + std::to_string(node));
      EXPECT_TRUE(report.ok) << report.problem.message();
      EXPECT_EQ(report.decided, 20U);
    }
    std::filesystem::remove_all(out_);
  }
}

TEST_F(BackupChainTest, AnotherClusterOrOrderIsRefused) {
  ExpectRefused(Restore({stage_.File()}, {}, kRestoredAt, "other"), Code::kIntegrity,
                "belongs to another cluster");
  ExpectRefused(Restore({backup::BackupStage("again").File()}), Code::kIntegrity, "file");
  ExpectRefused(Restore({stage_.File(10, 19), stage_.File(0, 9)}), Code::kIntegrity, "file");
}

}  // namespace
}  // namespace cairn::offline
