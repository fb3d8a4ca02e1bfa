#include "sim/revocations.h"

#include <gtest/gtest.h>

namespace cairn::sim {
namespace {

TEST(RevocationsTest, NoNodeHonorsARevokedRight) {
  Situations situations;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    ASSERT_EQ(CheckRevocations(seed, &situations), std::nullopt) << "seed " << seed;
  }
  EXPECT_GT(situations.count(static_cast<std::size_t>(Situation::kCallUnderARevokedRight)), 100U);
}

}  // namespace
}  // namespace cairn::sim
