#include "cli/render/render.h"

#include <gtest/gtest.h>

#include "api/compaction.h"
#include "base/common/roster.h"
#include "base/common/signers.h"
#include "core/chain/block_format.h"
#include "unit/health/reports.h"

namespace cairn::cli {
namespace {

std::vector<std::string> Fields(const text::Json& json) {
  std::vector<std::string> names;
  for (const auto& [name, value] : json.items()) {
    names.push_back(name);
  }
  return names;
}

BlockPtr Sample() {
  Request put;
  put.client = 0xAB;
  put.sequence = 3;
  put.key = "k";
  put.value = std::string("\xff\x00", 2);
  Request del = put;
  del.op = Op::kDel;
  del.sequence = 4;
  del.value.clear();
  return chain::Seal(5, Hash{}, 1'714'564'800'000'123, {put, del});
}

TEST(RenderTest, ABlockInJsonHasTheDocumentedFields) {
  const BlockPtr block = Sample();
  const text::Json json = BlockJson(*block, {});
  EXPECT_EQ(Fields(json),
            (std::vector<std::string>{"slot", "hash", "prev_hash", "nonce", "time", "requests"}));
  EXPECT_EQ(json["slot"], 5);
  EXPECT_EQ(json["hash"], block->hash.Hex());
  EXPECT_EQ(json["prev_hash"], std::string(64, '0'));
  EXPECT_EQ(json["nonce"], block->header.nonce);
  EXPECT_EQ(json["time"], 1'714'564'800'000'123);
  EXPECT_EQ(
      text::Dump(json["requests"]),
      R"([{"op":"put","key":"k","value":{"base64":"/wA="},"client":"00000000000000ab",)"
      R"("sequence":3,"author":null},{"op":"del","key":"k","value":null,"client":"00000000000000ab",)"
      R"("sequence":4,"author":null}])");
}

TEST(RenderTest, ABlockForPeopleShowsItsOperations) {
  const BlockPtr block = Sample();
  EXPECT_EQ(BlockText(*block, {}), "block 5\n  hash      " + block->hash.Hex() + "\n  previous  " +
                                       std::string(64, '0') + "\n  nonce     " +
                                       std::to_string(block->header.nonce) +
                                       "\n  time      2024-05-01 12:00:00.000123 UTC\n"
                                       "    put \"k\" = \"\\xff\\x00\"  (client 00000000000000ab, "
                                       "sequence 3)\n"
                                       "    del \"k\"  (client 00000000000000ab, sequence 4)\n");
}

TEST(RenderTest, LeasesInABlockAreNamedByTheirIds) {
  Request grant;
  grant.client = 0xAB;
  grant.sequence = 3;
  grant.op = Op::kLease;
  grant.value = api::EncodeGrant({0x1E, 10});
  Request expiry;
  expiry.op = Op::kRevoke;
  expiry.value = api::EncodeRevoke({0x1E, 5});
  Request compaction = grant;
  compaction.op = Op::kCompact;
  compaction.value = api::EncodeCompaction(17);
  const BlockPtr block = chain::Seal(5, Hash{}, 1, {grant, expiry, compaction});
  EXPECT_NE(BlockText(*block, {})
                .find("    lease 000000000000001e of 10 s  (client 00000000000000ab, "
                      "sequence 3)\n"
                      "    revoke 000000000000001e  (expired)\n"
                      "    compact 17  (client 00000000000000ab, "),
            std::string::npos)
      << BlockText(*block, {});
  const text::Json requests = BlockJson(*block, {})["requests"];
  EXPECT_EQ(text::Dump(requests[0]["value"]), R"({"lease":"000000000000001e","seconds":10})");
  EXPECT_EQ(text::Dump(requests[1]["value"]), R"({"lease":"000000000000001e"})");
  EXPECT_EQ(text::Dump(requests[2]["value"]), R"({"revision":17})");
}

TEST(RenderTest, TheClustersOwnBlocksAreExplained) {
  const std::string genesis = BlockText(*chain::MakeGenesis({"demo", {1, 2}, 100}), {});
  EXPECT_NE(genesis.find("genesis of cluster \"demo\" with nodes 1 and 2\n"), std::string::npos)
      << genesis;
  const BlockPtr form = chain::Seal(1, Hash{}, 1, {MakeFormRequest({{1, 0xA}, {2, 0xB}})});
  EXPECT_NE(BlockText(*form, {}).find("form the cluster: node 1 is 000000000000000a, node 2 is "
                                      "000000000000000b\n"),
            std::string::npos)
      << BlockText(*form, {});
  EXPECT_EQ(BlockJson(*form, {})["requests"][0]["op"], "form");
  const Signers signers{{1, {0xA, {{0x12, 0x34}}}}};
  const BlockPtr keys = chain::Seal(2, Hash{}, 1, {MakeIdentifyRequest(0, signers)});
  EXPECT_NE(BlockText(*keys, {}).find("keys that sign heads: node 1 has 1234000000000000\n"),
            std::string::npos)
      << BlockText(*keys, {});
}

TEST(RenderTest, AnOperationInJsonHasTheDocumentedFields) {
  client::OperationResult result;
  result.slot = 7;
  result.leader = 2;
  result.node = 3;
  EXPECT_EQ(
      text::Dump(OperationJson({"put", "k", {}}, result, false)),
      R"({"op":"put","key":"k","ok":true,"error":null,"slot":7,"revision":null,"leader":2,"node":3})");
  EXPECT_EQ(
      text::Dump(OperationJson({"get", "k", "v"}, result, true)),
      R"({"op":"get","key":"k","value":"v","ok":true,"error":null,"slot":7,"revision":null,"leader":2,"node":3})");
  result.code = Code::kUnavailable;
  result.message = "no majority";
  result.leader = 0;
  result.node = 0;
  EXPECT_EQ(
      text::Dump(OperationJson({"put", "k", {}}, result, true)),
      R"({"op":"put","key":"k","value":null,"ok":false,"error":"unavailable","slot":null,"revision":null,)"
      R"("leader":null,"node":null,"message":"no majority"})");
}

TEST(RenderTest, AStatusInJsonHasTheDocumentedFields) {
  const std::vector<client::NodeReport> reports = {
      health::Report(1, api::NodeRole::kLeader, 9, 1, true), health::Silent(2)};
  const text::Json json = StatusJson(reports, health::Summarize(reports));
  EXPECT_EQ(Fields(json),
            (std::vector<std::string>{"leader", "quorum", "cluster_version", "retain",
                                      "retain_seconds", "drop_hashes", "nodes", "members",
                                      "open_change", "waits", "bears", "others"}));
  EXPECT_EQ(json["leader"], 1);
  EXPECT_EQ(json["quorum"], true);
  const std::string unknown_pruning =
      R"("retain":null,"retain_seconds":null,"drop_hashes":null,"base":null,"base_bytes":null,)"
      R"("lost_parts":null,"pending_checkpoint":null,"agreed_checkpoint":null,"disk":null,)"
      R"("live_bytes":null,"prune_waits":null,"wrong_digest":null})";
  EXPECT_EQ(
      text::Dump(json["nodes"][0]),
      R"({"id":1,"reachable":true,"role":"leader","ballot":"3.1","promised":"3.1","accepted":null,)"
      R"("decided":9,"applied":9,"tip":9,"tip_hash":")" +
          reports[0].report->replica.tip_hash.Hex() +
          R"(","links":{"2":"up","3":"cut"},"goal":0,"lost":0,)"
          R"("full":false,"verified":0,"sessions":0,"longest_turn_us":0,"notes":[],"formed":null,)"
          R"("cluster_key":null,"era":null,"cluster_version":1,"speaks":1,"backup_age":null,)"
          R"("backup_slot":null,"retain":"all","retain_seconds":null,"drop_hashes":false,"base":0,)"
          R"("base_bytes":0,"lost_parts":0,"pending_checkpoint":null,"agreed_checkpoint":null,)"
          R"("disk":{"total":0,"ledger":0,"state":0,"versions":0,"history":0,"checkpoints":0},)"
          R"("live_bytes":0,"prune_waits":null,"wrong_digest":false})");
  EXPECT_EQ(
      text::Dump(json["nodes"][1]),
      R"({"id":2,"reachable":false,"role":null,"ballot":null,"promised":null,"accepted":null,)"
      R"("decided":null,"applied":null,"tip":null,"tip_hash":null,"links":null,)"
      R"("goal":null,"lost":null,"full":null,"verified":null,"sessions":null,)"
      R"("longest_turn_us":null,"notes":null,"formed":null,"cluster_key":null,"era":null,)"
      R"("cluster_version":null,"speaks":null,"backup_age":null,"backup_slot":null,)" +
          unknown_pruning);
}

TEST(RenderTest, StatusNamesTheNewestBackupThatAnyNodeKnows) {
  std::vector<client::NodeReport> reports = {
      health::Report(1, api::NodeRole::kLeader, 9, 1, true),
      health::Report(2, api::NodeRole::kFollower, 9, 1, true), health::Silent(3)};
  const auto says = [&reports](const std::string& words) {
    return StatusText(reports, health::Summarize(reports)).find(words) != std::string::npos;
  };
  EXPECT_FALSE(says("last backup")) << "older nodes can't tell";
  reports[0].report->backup_age = 10;
  EXPECT_TRUE(says("last backup: none"));
  reports[1].report->backup_age = 5 * 3600;
  reports[1].report->backup_slot = 4;
  EXPECT_TRUE(says("last backup: 5 h ago, up to slot 4\n"));
  reports[0].report->backup_slot = 8;
  EXPECT_TRUE(says("last backup: 10 s ago, up to slot 8\n"));
}

TEST(RenderTest, WhatANodeIsBusyWithIsInItsStatus) {
  client::NodeReport busy = health::Report(2, api::NodeRole::kFollower, 1200, 1, true);
  busy.report->replica.goal = 52'000;
  busy.report->replica.lost = 3;
  busy.report->replica.full = true;
  busy.report->verified = 700;
  busy.report->sessions = 81;
  busy.report->longest_turn = 12'345;
  busy.report->notes = {"the disk is slow", "it rains"};
  const std::vector<client::NodeReport> reports = {
      health::Report(1, api::NodeRole::kLeader, 9, 1, true), busy, health::Silent(3)};
  const std::string text = StatusText(reports, health::Summarize(reports));
  EXPECT_NE(
      text.find("answer from node 3\n"
                "cluster version 1\n"
                "retain all\n"
                "node 2: catching up: 1,200 of 52,000 blocks\n"
                "node 2: 3 decided blocks are lost on its disk or unverified, and being repaired\n"
                "node 2: its disk is full: it takes no new blocks until space is freed\n"
                "node 2: the disk is slow\n"
                "node 2: it rains\n"),
      std::string::npos)
      << text;
  const text::Json json = StatusJson(reports, health::Summarize(reports))["nodes"][1];
  EXPECT_EQ(json["goal"], 52'000);
  EXPECT_EQ(json["lost"], 3);
  EXPECT_EQ(json["full"], true);
  EXPECT_EQ(json["verified"], 700);
  EXPECT_EQ(json["sessions"], 81);
  EXPECT_EQ(json["longest_turn_us"], 12'345);
  EXPECT_EQ(text::Dump(json["notes"]), R"(["the disk is slow","it rains"])");
}

TEST(RenderTest, StatusShowsBasesAndInstalls) {
  std::vector<client::NodeReport> reports = {
      health::Report(1, api::NodeRole::kLeader, 900, 1, true),
      health::Report(2, api::NodeRole::kFollower, 5, 1, true)};
  reports[0].report->replica.speaks = kThirdVersion;
  reports[0].report->replica.base = 800;
  reports[0].report->replica.lost_parts = 1;
  api::ReplicaStatus& behind = reports[1].report->replica;
  behind.goal = 900;
  behind.installs = 800;
  behind.parts = 40;
  behind.parts_here = 12;
  const std::string text = StatusText(reports, health::Summarize(reports));
  EXPECT_NE(text.find("base: slot 800 at node 1 (the blocks below it are pruned)\n"
                      "node 1: 1 part of its checkpoint is damaged and being fetched again\n"
                      "node 2: installing the checkpoint of slot 800: 12 of 40 parts\n"),
            std::string::npos)
      << text;
  const text::Json json = StatusJson(reports, health::Summarize(reports))["nodes"];
  EXPECT_EQ(json[0]["base"], 800);
  EXPECT_EQ(text::Dump(json[1]["installs"]), R"({"slot":800,"parts":40,"parts_here":12})");
}

TEST(RenderTest, AFollowerThatIsAsFarAsTheNetworkLetsItIsNotCatchingUp) {
  client::NodeReport near = health::Report(2, api::NodeRole::kFollower, 1200, 1, true);
  near.report->replica.goal = 1210;
  EXPECT_TRUE(NotesOf(*near.report).empty());
  near.report->replica.lost = 1;
  EXPECT_EQ(
      NotesOf(*near.report),
      std::vector<std::string>{"1 decided block is lost on its disk and being fetched again"});
}

TEST(RenderTest, AStatusForPeopleIsATableAndASentence) {
  std::vector<client::NodeReport> reports = {
      health::Report(1, api::NodeRole::kLeader, 9, 1, true),
      health::Report(2, api::NodeRole::kFollower, 10, 1, true), health::Silent(3)};
  reports[0].report->longest_turn = 4'321;
  EXPECT_EQ(StatusText(reports, health::Summarize(reports)),
            "node  role      ballot  decided  applied  tip  tip hash      sessions  longest turn  "
            "links\n"
            "1     leader    3.1     9        9        9    090909090909  0         4.3 ms        "
            "2 up, 3 cut\n"
            "2     follower  3.1     10       10       10   0a0a0a0a0a0a  0         0.0 ms        "
            "1 up, 3 cut\n"
            "3     -                                                                              "
            "no answer\n"
            "node 1 leads; 2 of 3 nodes answer; no answer from node 3\n"
            "cluster version 1\n"
            "retain all\n");
}

TEST(RenderTest, TheClustersIdentityIsInItsStatus) {
  Hash block_1;
  block_1.bytes.fill(0xab);
  std::vector<client::NodeReport> reports = {
      health::Report(1, api::NodeRole::kLeader, 9, 1, true),
      health::Report(2, api::NodeRole::kFollower, 9, 1, true), health::Silent(3)};
  reports[0].report->formed = block_1;  // the other one does not know it yet
  EXPECT_NE(StatusText(reports, health::Summarize(reports))
                .find("cluster identity: " + block_1.Hex() + " (the hash of block 1)\n"),
            std::string::npos);
  EXPECT_EQ(StatusJson(reports, health::Summarize(reports))["nodes"][0]["formed"], block_1.Hex());
  reports[1].report->formed = Hash{};
  const std::string text = StatusText(reports, health::Summarize(reports));
  EXPECT_NE(text.find("!!! TWO CLUSTERS: what answers as node 1 has the block 1 " + block_1.Hex() +
                      ", what answers as node 2 has "),
            std::string::npos)
      << text;
  EXPECT_EQ(text.find("cluster identity"), std::string::npos) << text;
}

}  // namespace
}  // namespace cairn::cli
