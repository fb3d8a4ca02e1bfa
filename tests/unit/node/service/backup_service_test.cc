#include "node/service/backup_service.h"

#include <gtest/gtest.h>

namespace cairn::node {
namespace {

TEST(BackupPaceTest, ABackupWaitsOnlyBesideWrites) {
  BackupThrottle pace;
  engine::InboundCall call;
  pace.RecordCall(1'000, 5, 10'000);
  EXPECT_TRUE(pace.Postpone(call, 11'000));
  EXPECT_TRUE(pace.TakeDue(11'000).empty());
  EXPECT_EQ(pace.TakeDue(30'000).size(), 1U);
  EXPECT_FALSE(pace.has_postponed());
  pace.RecordCall(1'000, 5, 30'000);  // No block was applied since the previous call.
  EXPECT_FALSE(pace.Postpone(call, 30'001));
}

}  // namespace
}  // namespace cairn::node
