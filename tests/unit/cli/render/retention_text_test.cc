#include "cli/render/retention_text.h"

#include <gtest/gtest.h>

#include "api/json/block_json.h"
#include "cli/render/render.h"
#include "unit/health/reports.h"

namespace cairn::cli {
namespace {

TEST(RetentionTextTest, StatusShowsPolicySizeAndCheckpoints) {
  std::vector<client::NodeReport> reports = {
      health::Report(1, api::NodeRole::kLeader, 900, 1, true),
      health::Report(2, api::NodeRole::kFollower, 700, 1, true), health::Silent(3)};
  api::StatusReport& leader = *reports[0].report;
  api::StatusReport& behind = *reports[1].report;
  leader.replica.policy = {RetentionPolicy::Kind::kPeriod, 3600, true};
  leader.replica.base = leader.replica.agreed = behind.replica.pending = 600;
  leader.replica.base_bytes = 2048;
  behind.disk = {.ledger = 3072, .state = 1024, .total = 4096, .live = 512};
  const std::string lines =
      "retain 1h --drop-hashes; 4.0 KiB on disk, 512 bytes of live data (node 2, the largest)\n"
      "base: slot 600 at node 1 (the blocks below it are pruned), 2.0 KiB\n";
  EXPECT_EQ(RetentionLines(reports), lines) << "what node 2 knows as pending is agreed";
  leader.replica.pending = 800;
  leader.replica.pending_bytes = 3072;
  EXPECT_EQ(RetentionLines(reports), lines + "pending checkpoint: slot 800, 3.0 KiB\n");

  leader.replica.pruning_waits = "a compaction";
  EXPECT_TRUE(RetentionLines(reports).ends_with("3.0 KiB; it waits for a compaction\n"));
  EXPECT_TRUE(NotesOf(leader).empty());

  leader.replica.agreed = 800;
  leader.replica.pruning_waits = "a backup";
  leader.differed = 600;
  EXPECT_EQ(NotesOf(leader).size(), 2U);
  const text::Json json = StatusJson(reports, health::Summarize(reports));
  EXPECT_EQ(json["retain_seconds"], 3600);
  EXPECT_EQ(text::Dump(json["nodes"][0]["pending_checkpoint"]), R"({"slot":800,"bytes":3072})");
  EXPECT_EQ(json["nodes"][0]["prune_waits"], "a backup");
  EXPECT_EQ(json["nodes"][0]["wrong_digest"], true);
  EXPECT_EQ(json["nodes"][1]["retain"], "all");
  EXPECT_EQ(json["nodes"][1]["disk"]["ledger"], 3072);
}

TEST(RetentionTextTest, TheChainShowsEachRecord) {
  const auto value = [](const Request& request) {
    return text::Dump(json::RequestJson(request, "")["value"]);
  };
  const Request retain = MakeRetainRequest({RetentionPolicy::Kind::kCompacted});
  EXPECT_EQ(RequestText(retain, "anna"), "retain compacted  (by anna)");
  EXPECT_EQ(value(retain), R"({"retain":"compacted","retain_seconds":null,"drop_hashes":false})");
  EXPECT_EQ(RequestText(MakeCheckpointRequest(), ""), "checkpoint");
  EXPECT_EQ(value(MakeCheckpointRequest({.forced = true})), R"({"ordered":true})");
  const Request prune = MakePruneRequest({.slot = 7, .revision = 5});
  const std::string digest = Hash{}.Hex();
  EXPECT_EQ(RequestText(prune, ""), "prune below slot 7: checkpoint " + digest + " at revision 5");
  EXPECT_EQ(value(prune),
            R"({"slot":7,"digest":")" + digest + R"(","revision":5,"imported":false})");
  EXPECT_EQ(RequestText({.op = Op::kPrune, .value = "?"}, ""), R"(prune "?")");
}

}  // namespace
}  // namespace cairn::cli
