#include <gtest/gtest.h>

#include "client/client.h"
#include "node/start/join.h"
#include "tests/unit/node/fixture.h"

namespace cairn::start {
namespace {

TEST(WaitingDoorTest, ClientsAreToldWhyAndThePortIsFreeAfterwards) {
  const storage::TempDirectory dir;
  const config::Cluster cluster = node::testing::MakeCluster(dir, 1);
  for (const std::string why : {"it waits", "it waits again"}) {
    const auto door = StartupPort::Open(cluster, 1, why);
    ASSERT_TRUE(door.ok()) << door.status().message();
    client::Client asker(cluster, {}, client::RealEnvironment(cluster));
    EXPECT_TRUE(node::testing::Until([&] { return asker.Hello(1).message() == why; }, [] {}));
  }
}

}  // namespace
}  // namespace cairn::start
