#include "node/connections.h"

#include <gtest/gtest.h>

#include <limits>

namespace cairn::node {
namespace {

config::NodeAddress AddressWith(std::uint16_t http_port, std::uint16_t etcd_port) {
  config::NodeAddress address;
  address.http_port = http_port;
  address.etcd_port = etcd_port;
  return address;
}

TEST(ConnectionsTest, ThePortsLeaveTheDiskAndThePeersTheirDescriptors) {
  for (const auto& address :
       {AddressWith(0, 0), AddressWith(1, 0), AddressWith(0, 2), AddressWith(1, 2)}) {
    for (const std::size_t files : {192, 1024, 4096, 20'000, 524'288}) {
      const ConnectionLimits limits = ComputeConnectionLimits(address, files);
      const std::size_t all = limits.client + limits.http + limits.etcd;
      EXPECT_LE(all + (files < 1024 ? 128 : 768), files);
      EXPECT_GE(limits.client, 16U);
      EXPECT_EQ(limits.http >= 8, address.http_port != 0);
      EXPECT_EQ(limits.etcd >= 16, address.etcd_port != 0);
    }
  }
}

TEST(ConnectionsTest, APortHoldsTenThousandWhereTheLimitAllows) {
  EXPECT_GE(ComputeConnectionLimits(AddressWith(0, 0), 11'000).client, 10'000U);
  EXPECT_GE(ComputeConnectionLimits(AddressWith(1, 0), 20'000).http, 10'000U);
  EXPECT_GE(ComputeConnectionLimits(AddressWith(1, 2), 20'000).etcd, 10'000U);
  EXPECT_EQ(DescribeConnectionLimits(AddressWith(1, 2), std::numeric_limits<std::size_t>::max()),
            "holds up to 16384 connections at client_port, 10240 at http_port, 10240 at etcd_port");
  EXPECT_EQ(DescribeConnectionLimits(AddressWith(0, 0), 1024),
            "holds up to 224 connections at client_port; a limit of open files (ulimit -Hn) above "
            "1024 allows more");
}

}  // namespace
}  // namespace cairn::node
