#include "api/json/block_json.h"

#include <gtest/gtest.h>

#include <string>

#include "api/json/entry_json.h"
#include "api/json/lease_id.h"
#include "api/json/status_json.h"

namespace cairn::json {
namespace {

TEST(BlockJsonTest, ASummaryIsShortWhateverTheBlockHolds) {
  Block block;
  block.requests.resize(2000);
  for (Request& request : block.requests) {
    request.op = Op::kPut;
    request.key = request.value = std::string(4096, '\xff');
  }
  const text::Json json = BlockSummary(block);
  EXPECT_EQ(json["count"], 2000);
  EXPECT_LT(text::Dump(json).size(), 3000U);
}

TEST(StatusJsonTest, AnUnreachableNodeHasTheSameFields) {
  const api::StatusReport report;
  const text::Json here = NodeJson(1, &report);
  const text::Json away = NodeJson(1, nullptr);
  ASSERT_EQ(here.size(), away.size());
  EXPECT_EQ(away["reachable"], false);
  EXPECT_TRUE(away["role"].is_null());
}

TEST(EntryJsonTest, ALeaseIsNamedAsItIsTyped) {
  const text::Json json = EntryJson({.key = "k", .lease = 0xAB}, false);
  EXPECT_EQ(ParseLeaseId(json["lease"]), 0xABU);
  EXPECT_FALSE(json.contains("value"));
}

TEST(EntryJsonTest, ALeaseCanBeTypedAsEtcdctlPrintsIt) {
  EXPECT_EQ(ParseLeaseId("ab"), 0xABU);
  EXPECT_EQ(ParseLeaseId("-000000000000002"), 0xFFFF'FFFF'FFFF'FFFEU);
  EXPECT_EQ(ParseLeaseId("-8000000000000000"), 0x8000'0000'0000'0000U);
  for (const char* wrong : {"", "-", "-0", "--2", "-8000000000000001"}) {
    EXPECT_FALSE(ParseLeaseId(wrong)) << wrong;
  }
}

}  // namespace
}  // namespace cairn::json
