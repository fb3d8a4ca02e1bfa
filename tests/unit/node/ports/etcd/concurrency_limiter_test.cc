#include "node/ports/etcd/concurrency_limiter.h"

#include <gtest/gtest.h>

#include <string>

namespace cairn::ports::etcd {
namespace {

TEST(PlacesTest, OneConnectionLeavesAQuarterToTheOthers) {
  ConcurrencyLimiter places(4);
  const int greedy = 0;
  const int other = 0;
  std::string begun;
  const auto take = [&](const int* connection, char name) {
    return places.Acquire(nullptr, connection, [&begun, name] { begun += name; });
  };
  const auto first = take(&greedy, 'a');
  (void)take(&greedy, 'b');
  (void)take(&greedy, 'c');
  const auto cancelled = take(&greedy, 'd');
  (void)take(&greedy, 'e');
  const auto passing = take(&other, 'X');
  (void)take(&other, 'Y');
  EXPECT_EQ(begun, "abcX");
  places.Release(passing);
  EXPECT_EQ(begun, "abcXY");
  places.Release(cancelled);
  places.Release(first);
  EXPECT_EQ(begun, "abcXYe");
}

TEST(PlacesTest, OneClientWithManyConnectionsLeavesAQuarterToTheOthers) {
  ConcurrencyLimiter places(4);
  const std::string connections = "abcdX";
  std::string begun;
  const auto take = [&](const std::string& client, const char* connection) {
    return places.Acquire(api::MakeCaller({.name = client}), connection,
                          [&begun, connection] { begun += *connection; });
  };
  const auto first = take("greedy", &connections.at(0));
  for (std::size_t i = 1; i < 4; ++i) {
    (void)take("greedy", &connections.at(i));
  }
  (void)take("other", &connections.at(4));
  EXPECT_EQ(begun, "abcX");
  places.Release(first);
  EXPECT_EQ(begun, "abcXd");
}

}  // namespace
}  // namespace cairn::ports::etcd
