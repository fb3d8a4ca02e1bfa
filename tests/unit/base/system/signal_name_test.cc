#include "base/system/signal_name.h"

#include <gtest/gtest.h>

#include <csignal>

namespace cairn::system {
namespace {

TEST(SignalNameTest, NamesOnlyTheStandardSignals) {
  EXPECT_EQ(SignalName(SIGHUP), "SIGHUP");
  EXPECT_EQ(SignalName(SIGTERM), "SIGTERM");
  EXPECT_EQ(SignalName(SIGSYS), "SIGSYS");
  EXPECT_FALSE(SignalName(0));
  EXPECT_FALSE(SignalName(SIGRTMIN));
}

}  // namespace
}  // namespace cairn::system
