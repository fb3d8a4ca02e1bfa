#include "base/common/members.h"

#include <gtest/gtest.h>

#include <utility>

#include "base/common/version.h"

namespace cairn {
namespace {

class MembersTest : public ::testing::Test {
 protected:
  static Member Entry(NodeId id, MemberRole role = MemberRole::kVoter) {
    Member member{.id = id, .role = role, .incarnation = role == MemberRole::kVoter ? 10 + id : 0};
    member.address = {"db" + std::to_string(id), 5001, 5101, 8001, 2379};
    member.address.key[0] = static_cast<std::uint8_t>(id);
    return member;
  }
  /// Applies the next block. False if one of its requests breaks a rule.
  bool Apply(std::vector<Request> requests) {
    Block block;
    block.header.slot = ++slot_;
    block.requests = std::move(requests);
    const Members expected = MembersAfter(table_, block);
    bool valid = true;
    for (std::size_t place = 0; place < block.requests.size(); ++place) {
      valid =
          (!ChangesMembers(block.requests[place]) || ApplyToMembers(block, place, &table_).ok()) &&
          valid;
    }
    EXPECT_EQ(table_, expected);
    EXPECT_EQ(DecodeMembers(EncodeMembers(table_)), table_);
    return valid;
  }
  bool Record(std::vector<Member> all) {
    return Apply({MakeMembersRequest({table_.changed_slot, std::move(all)})});
  }
  void Form() {
    ASSERT_TRUE(
        Apply({MakeFormRequest({{1, 11}, {2, 12}, {3, 13}}), MakeVersionRequest(kFourthVersion),
               MakeMembersRequest({0, {Entry(1), Entry(2), Entry(3)}})}));
  }

  Members table_ = InitialMembers({1, 2, 3});
  Slot slot_ = 0;
};

TEST_F(MembersTest, FoundersVoteInAnyLifeUntilBlockOneNamesOne) {
  EXPECT_TRUE(table_.IsVoter(2, 777));
  EXPECT_FALSE(table_.IsVoter(4, 777));
  EXPECT_TRUE(table_.incarnations().empty());
  ASSERT_TRUE(Apply({MakeFormRequest({{1, 11}, {2, 12}, {3, 13}})}));
  EXPECT_FALSE(table_.IsVoter(2, 777));
  ASSERT_TRUE(Apply({MakeReadmitRequest(2, 777), MakeReadmitRequest(4, 14)}));
  EXPECT_EQ(table_, MembersFromIncarnations({{1, 11}, {2, 777}, {3, 13}}))
      << "a readmission adds no voter";
  EXPECT_FALSE(Apply({MakeRecoverRequest({{10, 1}})}));
}

TEST_F(MembersTest, TheFirstTableComesWithItsVersionAndChangesNoVoter) {
  ASSERT_TRUE(Apply({MakeFormRequest({{1, 11}, {2, 12}})}));
  const Request same = MakeMembersRequest({0, {Entry(1), Entry(2)}});
  EXPECT_EQ(RequiredVersion(same), kFourthVersion);
  EXPECT_FALSE(Apply({same}));
  EXPECT_FALSE(Apply({MakeVersionRequest(kThirdVersion), same}));
  EXPECT_FALSE(Apply({MakeVersionRequest(kFourthVersion), MakeMembersRequest({0, {Entry(1)}})}));
  EXPECT_TRUE(Apply({MakeVersionRequest(kFourthVersion), same}));
  EXPECT_EQ(table_.changed_slot, slot_);
  EXPECT_FALSE(table_.change_pending);
}

TEST_F(MembersTest, ARecordThatBreaksARuleChangesNothing) {
  Form();
  const Members before = table_;
  Member other_life = Entry(3);
  other_life.incarnation = 777;
  Member from_the_future = Entry(4, MemberRole::kLearner);
  from_the_future.added_slot = 1000;
  EXPECT_FALSE(Record({Entry(1)}));
  EXPECT_FALSE(Record({Entry(1), Entry(2), Entry(4)}));
  EXPECT_FALSE(Record({Entry(1), Entry(2), other_life}));
  EXPECT_FALSE(Record({Entry(2), Entry(1), Entry(3)}));
  EXPECT_FALSE(Record({Entry(1), Entry(2), Entry(3), {.id = 4}}));
  EXPECT_FALSE(Record({Entry(1), Entry(2), Entry(3), from_the_future}));
  EXPECT_FALSE(Apply({MakeMembersRequest({7, {Entry(1), Entry(2)}})}));
  EXPECT_EQ(table_, before);
}

TEST_F(MembersTest, ARemovedVoterIsLeavingUntilARecordRepeatsTheTable) {
  Form();
  ASSERT_TRUE(Record({Entry(1), Entry(2)}));
  ASSERT_NE(table_.LeavingVoter(), nullptr);
  EXPECT_EQ(*table_.LeavingVoter(), (FormerMember{Entry(3), 2, true}));
  EXPECT_FALSE(table_.IsRetiredKey(Entry(3).address.key));
  EXPECT_FALSE(Record({Entry(1)})) << "one change at a time";
  Member moved = Entry(2);
  moved.address.host = "elsewhere";
  ASSERT_TRUE(Record({Entry(1), moved}));
  EXPECT_TRUE(table_.change_pending);
  ASSERT_TRUE(Record(table_.entries));
  EXPECT_FALSE(table_.change_pending);
  EXPECT_EQ(table_.voters_changed_slot, 2U);
  EXPECT_EQ(table_.LeavingVoter(), nullptr);
  EXPECT_TRUE(table_.IsRetiredKey(Entry(3).address.key));

  ASSERT_TRUE(Record({Entry(1), moved, Entry(3, MemberRole::kJoining)}));
  EXPECT_FALSE(table_.change_pending) << "a node without a vote opens no change";
  EXPECT_FALSE(table_.IsRetiredKey(Entry(3).address.key));
  EXPECT_EQ(table_.FindRemoval(3), nullptr);
  EXPECT_NE(table_.FindRemoval(3, 13), nullptr);
  EXPECT_EQ(table_.FindRemoval(3, 777), nullptr);
}

TEST_F(MembersTest, ReplacedKeysAreRetiredAndOnlyTheLastOnesAreRemembered) {
  Form();
  ASSERT_TRUE(Record({Entry(1), Entry(2)}));
  Member second = Entry(2);
  for (std::size_t i = 0; i < kMaxFormerMembers + 5; ++i) {
    const LinkKey old = second.address.key;
    ++second.address.key[1];
    ASSERT_TRUE(Record({Entry(1), second}));
    EXPECT_TRUE(table_.IsRetiredKey(old));
  }
  EXPECT_EQ(table_.former.size(), kMaxFormerMembers);
  EXPECT_NE(table_.LeavingVoter(), nullptr);
  EXPECT_EQ(table_.FindRemoval(2, 12), nullptr);
}

TEST_F(MembersTest, AFounderIsUntouchedUntilItsAddressOrKeyIsReplaced) {
  Form();
  Member moved = Entry(2);
  ++moved.address.peer_port;
  Member added = Entry(4, MemberRole::kLearner);
  added.added_slot = 2;
  ASSERT_TRUE(Record({Entry(1), moved, Entry(3), added}));
  EXPECT_TRUE(table_.HasOriginalEntry(1));
  EXPECT_FALSE(table_.HasOriginalEntry(2) || table_.HasOriginalEntry(4) ||
               table_.HasOriginalEntry(5));
  EXPECT_FALSE(table_.IsRetiredKey(moved.address.key));
  for (std::size_t i = 0; i < kMaxFormerMembers; ++i) {
    ++added.address.key[1];
    ASSERT_TRUE(Record({Entry(1), moved, Entry(3), added}));
  }
  EXPECT_FALSE(table_.HasOriginalEntry(2)) << "although its move is forgotten";
}

TEST_F(MembersTest, ARecoveryNamesAnyVotersAndLeavesNothingOpen) {
  Form();
  const Request recover = MakeRecoverRequest({{5, 15}});
  EXPECT_FALSE(Apply({recover, MakeMembersRequest({0, {Entry(5, MemberRole::kLearner)}})}));
  ASSERT_TRUE(Apply({recover, MakeMembersRequest({0, {Entry(5)}})}));
  EXPECT_EQ(table_.incarnations(), (Incarnations{{5, 15}}));
  EXPECT_FALSE(table_.change_pending);
  EXPECT_EQ(table_.former.size(), 3U);
}

TEST_F(MembersTest, NoPartOfARecordOrRowIsOne) {
  Form();
  ASSERT_TRUE(Record({Entry(1), Entry(2)}));
  const std::string row = EncodeMembers(table_);
  for (std::size_t length = 0; length < row.size(); ++length) {
    EXPECT_FALSE(DecodeMembers(row.substr(0, length))) << length;
  }
  Request request = MakeMembersRequest({2, table_.entries});
  EXPECT_EQ(ParseMembersRequest(request).value().entries, table_.entries);
  while (!request.value.empty()) {
    request.value.pop_back();
    EXPECT_FALSE(ParseMembersRequest(request)) << request.value.size();
  }
}

}  // namespace
}  // namespace cairn
