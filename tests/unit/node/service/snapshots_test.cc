
#include <gtest/gtest.h>

#include <filesystem>

#include "base/common/limits.h"
#include "unit/node/fixture.h"

namespace cairn::node {
namespace {

using testing::Nodes;

class SnapshotsTest : public ::testing::Test {
 protected:
  SnapshotsTest() {
    nodes_.Start();
    leader_ = nodes_.AwaitLeader();
  }

  /// Each part of a range has one of these values.
  static std::string Large(char letter) { return std::string(kMaxRangeBytes, letter); }
  void PutAll(char letter) {
    for (const char* key : {"a", "b", "c"}) {
      ASSERT_EQ(nodes_.Put(leader_, key, Large(letter)).code, Code::kOk);
    }
  }
  api::RangePart Read(const api::RangeCall& range) {
    api::ReplyBody reply = nodes_.Call(leader_, range);
    EXPECT_TRUE(std::holds_alternative<api::RangePart>(reply));
    return std::get<api::RangePart>(std::move(reply));
  }
  /// The call for the part that follows.
  static api::RangeCall After(const api::RangePart& part) {
    return {.from = part.next,
            .view = api::View::kAt,
            .revision = part.revision,
            .is_continuation = true};
  }
  /// Reads the parts after the first one, and expects them to have that letter.
  void ExpectRest(api::RangePart part, char letter) {
    for (const char* key : {"b", "c"}) {
      part = Read(After(part));
      ASSERT_EQ(part.entries.size(), 1U);
      EXPECT_EQ(part.entries[0].key, key);
      EXPECT_EQ(part.entries[0].value, Large(letter));
    }
    EXPECT_EQ(part.next, "");
  }
  [[nodiscard]] bool HasIndex() const {
    return std::filesystem::exists(nodes_.DirectoryOf(leader_) + "/versions");
  }

  Nodes nodes_{1};
  NodeId leader_ = 0;
};

TEST_F(SnapshotsTest, ALongRangeShowsOneRevisionAndNeedsNoIndexOfVersions) {
  PutAll('1');
  const api::RangePart first = Read({});
  PutAll('2');
  ExpectRest(first, '1');
  EXPECT_FALSE(HasIndex());
}

TEST_F(SnapshotsTest, MoreRangesThanStatesAreKeptAreReadFromTheIndex) {
  std::vector<api::RangePart> begun;
  for (char letter = '1'; letter <= '6'; ++letter) {
    PutAll(letter);
    begun.push_back(Read({}));
    ASSERT_TRUE(nodes_.memory(leader_).state->Flush().ok());  // The next state has other overlays.
  }
  PutAll('x');
  for (std::size_t i = 0; i < begun.size(); ++i) {
    ExpectRest(begun[i], static_cast<char>('1' + i));
  }
  EXPECT_TRUE(HasIndex());
}

// The door for etcd's clients reads so many keys, and then counts the others.
TEST_F(SnapshotsTest, ALimitedRangeThatGoesOnNeedsNoIndex) {
  PutAll('1');
  const api::RangePart first = Read({.limit = 1, .is_continuation = true});
  PutAll('2');
  EXPECT_EQ(first.next, "");
  const api::RangePart rest = Read({.from = "b",
                                    .count_only = true,
                                    .view = api::View::kAt,
                                    .revision = first.revision,
                                    .is_continuation = true});
  EXPECT_EQ(rest.count, 2U);
  EXPECT_FALSE(HasIndex());
}

// A range that was read to its end gives its place to another one.
TEST_F(SnapshotsTest, OneRangeAfterTheOtherNeedsNoIndex) {
  for (char letter = '1'; letter <= '9'; ++letter) {
    PutAll(letter);
    const api::RangePart first = Read({});
    PutAll('x');
    ExpectRest(first, letter);
    ASSERT_TRUE(nodes_.memory(leader_).state->Flush().ok());
  }
  EXPECT_FALSE(HasIndex());
}

}  // namespace
}  // namespace cairn::node
