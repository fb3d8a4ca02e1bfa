#include "door/native/old_clients.h"

#include <gtest/gtest.h>

#include "chain/block_format.h"

namespace cairn::door {
namespace {

TEST(OldClientsTest, TheChainEndsBeforeABlockWithAnAuthor) {
  const Request plain{.client = 1, .sequence = 1, .key = "k"};
  Request authored = plain;
  authored.author = {{1}};
  const BlockPtr first = chain::Seal(2, {}, 0, {plain});
  const BlockPtr second = chain::Seal(3, first->hash, 0, {plain, authored});
  const auto blocks = [](std::vector<BlockPtr> all) {
    return std::get<api::ChainPart>(ForOldClient({.blocks = std::move(all)})).blocks;
  };
  EXPECT_EQ(blocks({first, second}), std::vector{first});
  EXPECT_TRUE(blocks({}).empty());
  EXPECT_EQ(std::get<api::Answer>(ForOldClient({.blocks = {second}})).code, Code::kUsage);
}

}  // namespace
}  // namespace cairn::door
