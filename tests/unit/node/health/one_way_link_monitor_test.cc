#include "node/health/one_way_link_monitor.h"

#include <gtest/gtest.h>

namespace cairn::node {
namespace {

/// Looks at the link to node 2 from second `begin` until before `end`; returns the number of lines.
int OneWayLines(OneWayLinkMonitor* watch, bool hears, bool reaches, Micros begin, Micros end) {
  int lines = 0;
  for (Micros now = begin * kSecond; now < end * kSecond; now += 100'000) {
    lines += watch->Poll({2, hears, reaches}, now) ? 1 : 0;
  }
  return lines;
}

TEST(OneWayWatchTest, ANodeThatIsHeardAndNotReachedIsNamedUntilItIs) {
  OneWayLinkMonitor watch(1);
  EXPECT_EQ(OneWayLines(&watch, true, false, 1, 4), 0);
  EXPECT_TRUE(watch.nodes().empty());
  EXPECT_EQ(OneWayLines(&watch, true, false, 4, 20), 1);
  ASSERT_EQ(watch.nodes(), std::vector<NodeId>{2});
  EXPECT_EQ(
      watch.Describe(2, "db2:5102", false),
      "hears node 2, but can't reach it at db2:5102. If node 2 has moved, put the new address "
      "into every cluster file, and run `cairn keys reload`");
  EXPECT_EQ(OneWayLines(&watch, true, true, 20, 21), 0);
  EXPECT_TRUE(watch.nodes().empty());
  EXPECT_EQ(OneWayLines(&watch, true, false, 21, 40), 0) << "one line a minute";
  EXPECT_EQ(watch.nodes(), std::vector<NodeId>{2});
}

TEST(OneWayWatchTest, TheNodeThatHasMovedNamesItself) {
  OneWayLinkMonitor watch(1);
  EXPECT_EQ(OneWayLines(&watch, false, true, 1, 20), 1);
  EXPECT_NE(watch.Describe(2, "db2:5102", true).find("`cairn member update 1`"), std::string::npos);
}

TEST(OneWayWatchTest, ANodeThatIsDownOrHangsIsNoCaseForIt) {
  OneWayLinkMonitor watch(1);
  EXPECT_EQ(OneWayLines(&watch, false, false, 1, 20), 0);
  EXPECT_EQ(OneWayLines(&watch, true, true, 20, 21), 0);
  EXPECT_EQ(OneWayLines(&watch, false, true, 21, 40), 0);
}

}  // namespace
}  // namespace cairn::node
