#include "net/wire/unauthenticated_set.h"

#include <gtest/gtest.h>

namespace cairn::net {
namespace {

TEST(StrangersTest, AFloodFromOnePlaceCostsTheOthersNothing) {
  UnauthenticatedSet strangers;
  strangers.Add(1, "10.0.0.1");
  for (std::uint64_t id = 2; id <= 10; ++id) {
    strangers.Add(id, "10.0.0.2");
  }
  EXPECT_EQ(strangers.count(), 10U);
  for (std::uint64_t id = 2; id <= 9; ++id) {
    EXPECT_EQ(strangers.NextToEvict(), id);
    strangers.Remove(id, "10.0.0.2");
  }
  strangers.Remove(1, "10.0.0.2");  // it does not come from there
  EXPECT_EQ(strangers.count(), 2U);
  strangers.Remove(1, "10.0.0.1");
  EXPECT_EQ(strangers.NextToEvict(), 10U);
}

}  // namespace
}  // namespace cairn::net
