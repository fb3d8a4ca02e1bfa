#include <gtest/gtest.h>

#include "core/chain/block_format.h"
#include "core/kv/state_machine.h"

namespace cairn::kv {
namespace {

TEST(ReplacedTest, OnlyIncarnationsUpToARecoveryAreFromBeforeIt) {
  MemoryTable table;
  StateMachine state(&table, 10);
  Hash parent;
  for (const Request& request :
       {MakeFormRequest({{1, 11}, {2, 21}, {3, 31}}), MakeReadmitRequest(1, 12),
        MakeRecoverRequest({{1, 13}, {2, 22}, {3, 32}}), MakeReadmitRequest(1, 14),
        MakeReadmitRequest(3, 33), MakeReadmitRequest(2, 23)}) {
    const BlockPtr block = chain::Seal(state.applied() + 1, parent, 1, {request});
    state.Apply(*block);
    parent = block->hash;
  }
  for (const Incarnation old : {11U, 12U, 21U, 31U}) {
    EXPECT_TRUE(state.IsFromBeforeARecovery(static_cast<NodeId>(old / 10), old)) << old;
  }
  for (const Incarnation later : {13U, 14U, 22U, 32U}) {
    EXPECT_FALSE(state.IsFromBeforeARecovery(static_cast<NodeId>(later / 10), later)) << later;
  }
}

}  // namespace
}  // namespace cairn::kv
