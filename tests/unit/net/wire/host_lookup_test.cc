#include "net/wire/host_lookup.h"

#include <gtest/gtest.h>

#include <chrono>
#include <thread>

#include "tests/unit/base/common/contains.h"

namespace cairn::net {
namespace {

Result<std::string> Await(HostLookup& lookup) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  Result<std::string> address = lookup.Address();
  while (address.status().code() == Code::kUnavailable &&
         std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
    address = lookup.Address();
  }
  return address;
}

TEST(HostLookupTest, AnAddressIsItsOwnAnswer) {
  for (const std::string address : {"127.0.0.1", "::1"}) {
    EXPECT_EQ(HostLookup(address, 1).Address().value(), address);
  }
  EXPECT_EQ(HostLookup("127.0.0.1", 1).AtPort(2).Describe(), "127.0.0.1:2");
}

TEST(HostLookupTest, ANameIsFoundWithoutWaitingForIt) {
  HostLookup known("localhost", 0);
  EXPECT_EQ(Await(known).value(), "127.0.0.1");
  EXPECT_EQ(known.AtPort(1).Describe().rfind("localhost:1 (127.0.0.1", 0), 0U);
  HostLookup impossible(std::string(100, 'x'), 1);  // RFC 1035: no name server is asked
  EXPECT_TRUE(Contains(Await(impossible).status(), "has no address"));
}

}  // namespace
}  // namespace cairn::net
