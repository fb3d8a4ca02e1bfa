#include "cli/render/members_text.h"

#include <gtest/gtest.h>

#include "api/json/block_json.h"
#include "cli/render/render.h"
#include "health/summary.h"
#include "unit/health/reports.h"

namespace cairn::cli {
namespace {

TEST(MembersTextTest, ARecordOfTheTableNamesEachNode) {
  const Request record =
      MakeMembersRequest({7,
                          {{1, MemberRole::kVoter, 0xab, 0, {"db1", 5001, 5101}},
                           {4, MemberRole::kJoining, 0, 9, {"db4", 5001, 5101}}}});
  EXPECT_EQ(RequestText(record, "admin"),
            "members: node 1 (voter) at db1:5001, node 4 (joining) at db4:5001  (by admin)");
  const text::Json value = json::RequestJson(record, "")["value"];
  EXPECT_EQ(value["previous"], 7);
  EXPECT_EQ(text::Dump(value["members"][1]),
            R"({"id":4,"name":"node4","role":"joining","admitted":9,"incarnation":null,)"
            R"("host":"db4","client_port":5001,"peer_port":5101,"http_port":null,)"
            R"("etcd_port":null,"key":null})");
}

TEST(MembersTextTest, NodesThatReportNoTableAreAllVoters) {
  const client::MembershipView roll = client::BuildMembershipView(
      {health::Report(1, api::NodeRole::kLeader, 9, 1, true),
       health::Report(2, api::NodeRole::kFollower, 9, 1, true),
       health::Report(3, api::NodeRole::kFollower, 9, 1, true),
       health::Report(4, api::NodeRole::kFollower, 9, 1, true), health::Silent(5)});
  EXPECT_EQ(health::FaultToleranceText(roll),
            "without node 5, 4 of 5 voters tolerate 1 further failure");
  EXPECT_EQ(health::FaultToleranceText(client::BuildMembershipView(
                {health::Report(1, api::NodeRole::kLeader, 9, 1, true)})),
            "1 voter tolerates no failure");
}

TEST(MembersTextTest, NodesWithTheSameDifferenceShareALine) {
  std::vector<client::NodeReport> reports = {
      health::Report(1, api::NodeRole::kLeader, 9, 1, true),
      health::Report(2, api::NodeRole::kFollower, 9, 1, true), health::Silent(3)};
  reports[0].report->differences = {"the file lacks node 4"};
  reports[1].report->differences = {"the file lacks node 4", "it runs elsewhere"};
  EXPECT_EQ(DifferenceLines(reports),
            "node 2: it runs elsewhere\nnodes 1 and 2: the file lacks node 4\n");
}

}  // namespace
}  // namespace cairn::cli
