#include "door/etcd/places.h"

#include <gtest/gtest.h>

#include <string>

namespace cairn::door::etcd {
namespace {

TEST(PlacesTest, OneConnectionLeavesAQuarterToTheOthers) {
  Places places(4);
  const int greedy = 0;
  const int other = 0;
  std::string begun;
  const auto take = [&](const int* connection, char name) {
    return places.Take(connection, [&begun, name] { begun += name; });
  };
  const auto first = take(&greedy, 'a');
  (void)take(&greedy, 'b');
  (void)take(&greedy, 'c');
  const auto cancelled = take(&greedy, 'd');
  (void)take(&greedy, 'e');
  const auto passing = take(&other, 'X');
  (void)take(&other, 'Y');
  EXPECT_EQ(begun, "abcX");
  places.Leave(passing);
  EXPECT_EQ(begun, "abcXY");
  places.Leave(cancelled);
  places.Leave(first);
  EXPECT_EQ(begun, "abcXYe");
}

}  // namespace
}  // namespace cairn::door::etcd
