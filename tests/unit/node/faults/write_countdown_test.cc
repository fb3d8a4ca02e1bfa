#include <gtest/gtest.h>

#include "api/transaction_format.h"
#include "node/faults/fault_injector.h"

namespace cairn::node {
namespace {

void CountBlockOf(std::vector<Request> requests, WriteCountdown* countdown) {
  auto block = std::make_shared<Block>();
  block->requests = std::move(requests);
  countdown->Count(std::vector<BlockPtr>{block});
}

TEST(WriteCountdownTest, SkipsRetransmissionsExpiriesAndRecordsOfTheCluster) {
  WriteCountdown countdown(2);
  const Request put{.client = 7, .sequence = 1, .key = "a"};
  CountBlockOf({put}, &countdown);
  CountBlockOf({put,
                {.op = Op::kRevoke},
                {.client = 7, .sequence = 2, .op = Op::kRetain},
                {.client = 7, .sequence = 3, .op = Op::kTxn, .value = api::EncodeTransaction({})}},
               &countdown);
  EXPECT_FALSE(countdown.expired());
  CountBlockOf({{.client = 8, .sequence = 1, .key = "a"}}, &countdown);
  EXPECT_TRUE(countdown.expired());
}

TEST(WriteCountdownTest, ExpiresInTheMiddleOfABlock) {
  WriteCountdown countdown(2);
  CountBlockOf({{.client = 1}, {.client = 2}, {.client = 3}}, &countdown);
  EXPECT_TRUE(countdown.expired());
}

}  // namespace
}  // namespace cairn::node
