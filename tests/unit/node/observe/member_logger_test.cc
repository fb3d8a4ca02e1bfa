#include "node/observe/member_logger.h"

#include <gtest/gtest.h>

namespace cairn::node {
namespace {

TEST(MemberNewsTest, EachStepOfANodeIsALine) {
  std::string said;
  MemberLogger news([&](const std::string& line) { said += line + "|"; });
  Members members = MembersFromIncarnations({{1, 11}});
  const auto at = [&](Slot slot) {
    members.changed_slot = slot;
    news.Poll(members);
    return std::exchange(said, "");
  };
  EXPECT_EQ(at(1), "");
  members.entries.push_back({2, MemberRole::kJoining, 0, 5, {"db2", 5002, 5102}});
  EXPECT_EQ(at(5), "node 2 is added at slot 5, at db2 (client_port 5002, peer_port 5102)|");
  EXPECT_EQ(at(5), "");
  members.entries[1].role = MemberRole::kVoter;
  members.voters_changed_slot = 7;
  members.change_pending = true;
  EXPECT_EQ(at(7), "") << "the vote may still be lost with the leader";
  members.change_pending = false;
  EXPECT_EQ(at(9),
            "node 2 votes|the change of voters at slot 7 is done: the cluster has 2 voters|");
  members.former.push_back({members.entries[1], 12, true});
  members.entries.pop_back();
  members.voters_changed_slot = 12;
  members.change_pending = true;
  EXPECT_EQ(at(12), "node 2 is removed at slot 12|");
}

}  // namespace
}  // namespace cairn::node
