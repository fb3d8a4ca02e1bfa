#include "core/replica/members/member_refusals.h"

#include <gtest/gtest.h>

#include "unit/core/paxos/chain_builder.h"

namespace cairn::replica {
namespace {

class MemberRefusalsTest : public ::testing::Test {
 protected:
  using Why = api::ChangeRefusal;
  static api::ManageCall Adding(NodeId node, NodeId at) {
    return {
        .kind = api::ManageCall::Kind::kAdd, .node = node, .address = paxos::EntryAs(at).address};
  }
  [[nodiscard]] Why Refused(const api::ManageCall& call) const {
    return ValidateAdd(table_, call).value_or(api::Answer{}).refusal;
  }

  Members table_{.entries = paxos::VotersAs({1, 2, 3}), .changed_slot = 1};
};

TEST_F(MemberRefusalsTest, IdsAddressesAndKeysAreUsedOnce) {
  EXPECT_EQ(Refused(Adding(4, 4)), Why::kNone);
  EXPECT_EQ(Refused(Adding(3, 4)), Why::kIdInUse);
  EXPECT_EQ(Refused(Adding(3, 3)), Why::kIdInUse);
  EXPECT_EQ(Refused(Adding(4, 3)), Why::kAddressInUse);
  EXPECT_EQ(Refused(Adding(10, 4)), Why::kTooManyMembers);
  api::ManageCall call = Adding(4, 4);
  for (Member& member : table_.entries) {
    member.address.key[0] = static_cast<std::uint8_t>(member.id);
  }
  EXPECT_EQ(Refused(call), Why::kBadAddress);
  call.address.key[0] = 2;
  EXPECT_EQ(Refused(call), Why::kAddressInUse);
}

TEST_F(MemberRefusalsTest, ARetiredKeyDoesNotComeBack) {
  api::ManageCall call = Adding(4, 4);
  call.address.key[0] = 4;
  table_.former.push_back({{.id = 4, .address = call.address}, 1, true});
  EXPECT_EQ(Refused(call), Why::kAddressInUse);
  call.address.key[0] = 5;
  EXPECT_EQ(Refused(call), Why::kNone);
}

TEST_F(MemberRefusalsTest, AnAddressCanBeDialed) {
  for (const MemberAddress& address : {MemberAddress{"", 1, 2}, MemberAddress{"a b", 1, 2},
                                       MemberAddress{"a", 1, 0}, MemberAddress{"a", 1, 1}}) {
    api::ManageCall call = Adding(4, 4);
    call.address = address;
    EXPECT_EQ(Refused(call), Why::kBadAddress) << address.host;
  }
}

TEST_F(MemberRefusalsTest, ACallThatIsSentTwiceFindsItsOwnEntry) {
  table_.entries[2].added_slot = 7;
  api::ManageCall call = Adding(3, 3);
  call.slot = 6;
  EXPECT_EQ(Refused(call), Why::kNone);
  call.slot = 7;
  EXPECT_EQ(Refused(call), Why::kNone) << "the command is repeated after the node has its vote";
  EXPECT_EQ(Refused(Adding(3, 4)), Why::kIdInUse);
  call.learner = true;
  EXPECT_EQ(Refused(call), Why::kIdInUse);
  call.learner = false;
  table_.former = {{table_.entries[2], 9, true}};
  table_.entries.pop_back();
  EXPECT_EQ(Refused(call), Why::kNoSuchMember) << "a late call brings no removed node back";
  call.slot = 9;
  EXPECT_EQ(Refused(call), Why::kNone);
}

}  // namespace
}  // namespace cairn::replica
