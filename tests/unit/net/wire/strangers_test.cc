#include "net/wire/strangers.h"

#include <gtest/gtest.h>

namespace cairn::net {
namespace {

TEST(StrangersTest, AFloodFromOnePlaceCostsTheOthersNothing) {
  Strangers strangers;
  strangers.Add(1, "10.0.0.1");
  for (std::uint64_t id = 2; id <= 10; ++id) {
    strangers.Add(id, "10.0.0.2");
  }
  EXPECT_EQ(strangers.count(), 10U);
  for (std::uint64_t id = 2; id <= 9; ++id) {
    EXPECT_EQ(strangers.First(), id);
    strangers.Remove(id, "10.0.0.2");
  }
  strangers.Remove(1, "10.0.0.2");  // it does not come from there
  EXPECT_EQ(strangers.count(), 2U);
  strangers.Remove(1, "10.0.0.1");
  EXPECT_EQ(strangers.First(), 10U);
}

}  // namespace
}  // namespace cairn::net
