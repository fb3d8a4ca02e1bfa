// Copies of large messages must not crowd out new ones on a narrow link.

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>

#include "sim/scenario.h"

namespace cairn::sim {
namespace {

constexpr std::uint64_t kFortyMegabits = 5'000'000;
constexpr std::size_t kLargeValueBytes = 1'500'000;
constexpr Micros kTimeOfAValue = kLargeValueBytes * kSecond / kFortyMegabits;

Request LargePutOf(ClientId client) {
  return {.client = client,
          .sequence = 1,
          .first_open = 1,
          .key = "large",
          .value = std::string(kLargeValueBytes, 'x')};
}

TEST(ResendingTest, LargeWritesRegainTheirRateAfterALostAccept) {
  std::uint64_t begun = 0;
  std::uint64_t done = 0;
  Scenario cluster(3, 1);
  World& world = cluster.world;
  ASSERT_TRUE(cluster.Form());
  const NodeId leader = world.Leader();
  world.Kill(cluster.Except({leader}).front());
  world.Endure({.bandwidth = kFortyMegabits});
  world.RunFor(kSecond);
  const Slot lost = world.decided() + 6;
  std::map<Slot, int> copies;
  world.LoseWhere([&](NodeId /*from*/, const replica::Outbound& outbound) {
    const auto* const accept = std::get_if<paxos::Accept>(&outbound.message);
    return accept != nullptr && ++copies[accept->block->slot()] == 1 &&
           accept->block->slot() == lost;
  });
  const std::function<void()> put = [&] {
    world.Write(leader, LargePutOf(++begun), [&](const api::Answer& answer) {
      done += answer.code == Code::kOk ? 1 : 0;
      world.At(world.now(), put);
    });
  };
  for (int client = 0; client < 6; ++client) {
    put();
  }
  world.RunFor(15 * kTimeOfAValue);
  const std::uint64_t before = done;
  world.RunFor(15 * kTimeOfAValue);
  EXPECT_GE(done - before, 14U);
  EXPECT_EQ(copies[lost], 2);
  for (const auto& [slot, count] : copies) {
    EXPECT_LE(count, slot < lost + 4 ? 2 : 1) << "slot " << slot;
  }
  EXPECT_EQ(cluster.Trouble(), "none");
}

TEST(ResendingTest, AFollowerForwardsARepeatedWriteOnceAndAnswersEachCall) {
  int forwards = 0;
  std::vector<Code> codes;
  Scenario cluster(3, 1);
  World& world = cluster.world;
  ASSERT_TRUE(cluster.Form());
  world.Endure({.bandwidth = kFortyMegabits});
  world.RunFor(kSecond);
  world.LoseWhere([&](NodeId /*from*/, const replica::Outbound& outbound) {
    forwards += std::holds_alternative<replica::ForwardWrite>(outbound.message) ? 1 : 0;
    return false;
  });
  for (int call = 0; call < 4; ++call) {
    world.Write(cluster.Except({world.Leader()}).front(), LargePutOf(1),
                [&](const api::Answer& answer) { codes.push_back(answer.code); });
    world.RunFor(kTimeOfAValue / 3);
  }
  world.RunFor(5 * kTimeOfAValue);
  EXPECT_EQ(forwards, 1);
  EXPECT_EQ(codes, std::vector<Code>(4, Code::kOk));
  EXPECT_EQ(cluster.Trouble(), "none");
}

}  // namespace
}  // namespace cairn::sim
