#include "recovery/crash/watched.h"

#include <gtest/gtest.h>

#include <sstream>

namespace cairn::crash {
namespace {

constexpr api::LeaseId kLease = 0x1e;
constexpr ClientId kAnn = 0xa;

/// A put, a lease with two keys that ends by itself at 20 s, and one watcher.
class WatchedTest : public testing::Test {
 protected:
  void SetUp() override {
    chain = {
        {2, {{Op::kPut, "k", "one", kAnn, 1}, {Op::kPut, "k", "one", kAnn, 1}}, 1 * kSecond},
        {3, {{Op::kLease, "", "", kAnn, 2, kLease}}, 10 * kSecond},
        {4, {{Op::kPut, "x", "a", kAnn, 3, kLease}, {Op::kPut, "y", "b", kAnn, 4, kLease}}},
        {5, {{Op::kDel, "none", "", kAnn, 5}, {Op::kRevoke, "", "", 0, 0, kLease}}, 20 * kSecond},
        {6, {{Op::kPut, "late", "a", kAnn, 6, kLease}, {Op::kDel, "k", "", kAnn, 7}}}};
    seen = {{0, 2, 2, "k", "one"}, {0, 3, 4, "x", "a"}, {0, 4, 4, "y", "b"},
            {0, 5, 5, "x", ""},    {0, 5, 5, "y", ""},  {0, 6, 6, "k", ""}};
    seen.push_back({.lease = kLease, .until = 20 * kSecond});
  }

  [[nodiscard]] std::string Breaches() const {
    Verdict verdict;
    JudgeSeen(seen, 1, chain, &verdict);
    return verdict.breaches.empty() ? "" : verdict.breaches.front().substr(0, 2);
  }

  std::vector<ChainBlock> chain;
  std::vector<Seen> seen;
};

TEST_F(WatchedTest, FindsNothingInATrueStory) { EXPECT_EQ(Breaches(), ""); }

TEST_F(WatchedTest, FindsAChangeThatIsMissingRepeatedOrOutOfOrder) {
  const std::vector<Seen> whole = seen;
  for (std::size_t i = 0; i < 6; ++i) {
    seen = whole;
    seen.erase(seen.begin() + static_cast<std::ptrdiff_t>(i));
    EXPECT_EQ(Breaches(), "W1") << "without change " << i;
    seen = whole;
    seen.insert(seen.begin() + static_cast<std::ptrdiff_t>(i), whole[i]);
    EXPECT_EQ(Breaches(), "W1") << "change " << i << " twice";
    if (i > 0) {
      seen = whole;
      std::swap(seen[i], seen[i - 1]);
      EXPECT_EQ(Breaches(), "W1") << "change " << i << " too early";
    }
  }
}

TEST_F(WatchedTest, FindsALeaseThatEndsTooEarlyOrNever) {
  seen.back().until = 21 * kSecond;
  EXPECT_EQ(Breaches(), "W2");
  seen.pop_back();
  chain.push_back({7, {{Op::kLease, "", "", kAnn, 8, kLease + 1}}});
  EXPECT_EQ(Breaches(), "W3");
}

TEST_F(WatchedTest, FindsACompareAndSetThatWasToldTheOtherBranch) {
  chain.push_back(
      {7, {{Op::kPut, "p", "won", kAnn, 8, 0, 0}, {Op::kPut, "q", "lost", kAnn, 9, 0, 0}}});
  seen.insert(seen.end(), {{0, 7, 7, "p", "won"}, {0, 7, 7, kTurnKey, "won"}});
  seen.push_back({.revision = 7, .value = "won", .told = true});
  seen.push_back({.revision = 0, .value = "lost", .told = true});
  EXPECT_EQ(Breaches(), "");
  seen.back().revision = 8;
  EXPECT_EQ(Breaches(), "W4");
  seen.back() = {.revision = 0, .value = "won", .told = true};
  EXPECT_EQ(Breaches(), "W4");
}

TEST_F(WatchedTest, FollowsARestoreAndFindsOneThatGivesRevisionsOutAgain) {
  chain.push_back({7, {{.op = Op::kSkip, .skips_to = 1000}}});
  chain.push_back({8, {{Op::kPut, "k", "new", kAnn, 8}}});
  seen.push_back({0, 1001, 8, "k", "new"});
  EXPECT_EQ(Breaches(), "");
  seen.back().revision = 7;
  EXPECT_EQ(Breaches(), "W1");
  chain[5].entries[0].skips_to = 6;
  EXPECT_EQ(Breaches(), "W5");
}

TEST_F(WatchedTest, AllowsOnlyAnAnnouncedGapBeforeARestore) {
  seen.erase(seen.begin(), seen.begin() + 2);
  seen.insert(seen.begin(), {.revision = 4, .gap = true});
  EXPECT_EQ(Breaches(), "W1");
  chain.push_back({7, {{.op = Op::kSkip, .skips_to = 1000}}});
  EXPECT_EQ(Breaches(), "");
  seen.front().revision = 3;
  EXPECT_EQ(Breaches(), "W1");
  seen.front().revision = 4;
  chain.push_back({8, {{Op::kPut, "k", "new", kAnn, 8}}});
  seen.push_back({.revision = 1002, .gap = true});
  EXPECT_EQ(Breaches(), "W1");
}

TEST_F(WatchedTest, ReadsBackWhatItWrote) {
  seen.push_back({.revision = 7, .gap = true});
  seen.push_back({.revision = 7, .value = "won", .told = true});
  std::stringstream lines;
  for (const Seen& one : seen) {
    lines << LineOf(one) << '\n';
  }
  const Result<std::vector<Seen>> again = ReadSeen(lines);
  ASSERT_TRUE(again.ok()) << again.status().message();
  EXPECT_EQ(again.value(), seen);
}

}  // namespace
}  // namespace cairn::crash
