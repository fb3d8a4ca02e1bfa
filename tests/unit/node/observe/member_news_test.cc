#include "node/observe/member_news.h"

#include <gtest/gtest.h>

namespace cairn::node {
namespace {

TEST(MemberNewsTest, EachStepOfANodeIsALine) {
  std::string said;
  MemberNews news([&](const std::string& line) { said += line + "|"; });
  Members members = VotersOf({{1, 11}});
  const auto at = [&](Slot slot) {
    members.changed = slot;
    news.Look(members);
    return std::exchange(said, "");
  };
  EXPECT_EQ(at(1), "");
  members.all.push_back({2, MemberRole::kJoining, 0, 5, {"db2", 5002, 5102}});
  EXPECT_EQ(at(5), "node 2 is added at slot 5, at db2 (client_port 5002, peer_port 5102)|");
  EXPECT_EQ(at(5), "");
  members.all[1].role = MemberRole::kVoter;
  members.voters_changed = 7;
  members.open = true;
  EXPECT_EQ(at(7), "") << "the vote may still be lost with the leader";
  members.open = false;
  EXPECT_EQ(at(9),
            "node 2 votes|the change of voters at slot 7 is done: the cluster has 2 voters|");
  members.former.push_back({members.all[1], 12, true});
  members.all.pop_back();
  members.voters_changed = 12;
  members.open = true;
  EXPECT_EQ(at(12), "node 2 is removed at slot 12|");
}

}  // namespace
}  // namespace cairn::node
