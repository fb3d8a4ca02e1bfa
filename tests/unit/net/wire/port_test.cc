#include "net/wire/port.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <thread>

namespace cairn::net {
namespace {

TEST(PortTest, WaitForReturnsWhenAByteCanBeRead) {
  int ends[2];
  ASSERT_EQ(pipe(ends), 0);
  std::thread writer([&] { ASSERT_EQ(write(ends[1], "x", 1), 1); });
  WaitFor({}, -1, {ends[0]});
  char byte = 0;
  EXPECT_EQ(read(ends[0], &byte, 1), 1);
  writer.join();
  close(ends[0]);
  close(ends[1]);
}

}  // namespace
}  // namespace cairn::net
