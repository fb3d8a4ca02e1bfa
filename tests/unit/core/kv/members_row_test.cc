#include <gtest/gtest.h>

#include "core/kv/state_machine.h"
#include "unit/core/paxos/chain_builder.h"

namespace cairn::kv {
namespace {

TEST(MembersRowTest, TheStateAndTheLogHaveTheSameTableAlsoAfterARestart) {
  auto chain = paxos::Regroup(paxos::ChainWithTable(), paxos::VotersAs({1, 2}));
  chain.push_back(paxos::Readmitting(chain.back(), 2, 777));
  chain = paxos::Regroup(chain, paxos::VotersAs({7}));  // It breaks the rules.
  MemoryTable table;
  for (Slot slot = 1; slot < chain.size(); ++slot) {
    StateMachine state(&table, 10);
    EXPECT_EQ(state.Apply(*chain[slot]).back().code, slot == 4 ? Code::kUsage : Code::kOk);
    EXPECT_EQ(state.members(), paxos::LogOf(chain, slot).members());
    EXPECT_EQ(MembersIn(table), state.members());
  }
  const StateMachine state(&table, 10);
  EXPECT_EQ(state.incarnations(), (Incarnations{{1, paxos::LifeOf(1)}, {2, 777}}));
  EXPECT_TRUE(state.IsReplaced(2, paxos::LifeOf(2)));
  EXPECT_FALSE(state.IsReplaced(3, paxos::LifeOf(3))) << "it is removed";
}

TEST(MembersRowTest, BelowTheGateThereIsNoRow) {
  MemoryTable table;
  StateMachine state(&table, 10);
  state.Apply(*paxos::Chain(1)[1]);
  EXPECT_FALSE(table.Get("n"));
  EXPECT_EQ(state.members(), MembersFromIncarnations(paxos::Roster(3)));
  table.Put("n", "damaged");
  EXPECT_EQ(CheckFormat(table).code(), Code::kIntegrity);
}

}  // namespace
}  // namespace cairn::kv
