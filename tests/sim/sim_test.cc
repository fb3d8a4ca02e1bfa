#include <gtest/gtest.h>

#include <sstream>

#include "sim/campaign.h"

namespace cairn::sim {
namespace {

TEST(SimTest, TheSameSeedGivesTheSameTraceByteForByte) {
  for (const std::uint64_t seed : {1, 2, 3}) {
    std::ostringstream once;
    std::ostringstream again;
    const Report first = sim::Run(PlanOf(seed), &once);
    const Report second = sim::Run(PlanOf(seed), &again);
    EXPECT_FALSE(once.str().empty());
    EXPECT_EQ(once.str(), again.str());
    EXPECT_EQ(first.digest, second.digest);
  }
}

TEST(SimTest, AShrunkPlanNamesItself) {
  Plan plan = PlanOf(7);
  EXPECT_EQ(plan.Arguments(), "--seed 7");
  plan.faults = {plan.faults.at(1)};
  plan.clients += 1;
  EXPECT_EQ(plan.Arguments(), "--seed 7 --clients " + std::to_string(plan.clients) + " --faults 1");
}

}  // namespace
}  // namespace cairn::sim
