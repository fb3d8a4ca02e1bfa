#include "node/ports/etcd/call_metrics.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "tests/unit/net/grpc/grpc_client.h"
#include "tests/unit/net/http/test_client.h"
#include "tests/unit/node/ports/etcd/open_door.h"

namespace cairn::ports::etcd {
namespace {

class CallCountsTest : public ::testing::Test {
 protected:
  std::string Metrics() { return http_.Ask("GET", "/metrics").body; }
  /// Whether the line appears. A call is counted a moment after its client has seen the end.
  bool Shows(const std::string& line) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
    while (Metrics().find("\n" + line + "\n") == std::string::npos) {
      if (std::chrono::steady_clock::now() > deadline) {
        return false;
      }
    }
    return true;
  }
  static std::string Handled(const std::string& code, const std::string& service,
                             const std::string& method, const std::string& type) {
    return R"(grpc_server_handled_total{grpc_code=")" + code + R"(",grpc_method=")" + method +
           R"(",grpc_service="etcdserverpb.)" + service + R"(",grpc_type=")" + type + "\"} ";
  }

  testing::OpenDoor door_;
  net::grpc::testing::GrpcClient grpc_{door_.port()};
  net::http::testing::TestClient http_{door_.port(), {.http2 = false}};
};

TEST_F(CallCountsTest, AStreamIsOpenUntilItsClientLeavesIt) {
  const std::int32_t stream = grpc_.Begin("/etcdserverpb.Watch/Watch");
  grpc_.Ping();
  EXPECT_TRUE(Shows(
      R"(grpc_server_started_total{grpc_method="Watch",grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream"} 1)"));
  EXPECT_TRUE(Shows(Handled("Canceled", "Watch", "Watch", "bidi_stream") + "0"));
  grpc_.Reset(stream);
  grpc_.Ping();
  EXPECT_TRUE(Shows(Handled("Canceled", "Watch", "Watch", "bidi_stream") + "1"));
}

TEST_F(CallCountsTest, ADeadlineThatPassesIsCounted) {
  (void)grpc_.Begin("/etcdserverpb.KV/Put", {{"grpc-timeout", "1m"}});
  grpc_.Ping();
  EXPECT_TRUE(Shows(Handled("DeadlineExceeded", "KV", "Put", "unary") + "1"));
}

TEST_F(CallCountsTest, ACallWithJsonCountsUnderItsMethodWhicheverPathItTakes) {
  for (const std::string path : {"/v3/lease/revoke", "/v3beta/kv/lease/revoke"}) {
    EXPECT_EQ(http_.Ask("POST", path, {}, R"({"ID":7})").status, 404);
  }
  EXPECT_TRUE(Shows(Handled("NotFound", "Lease", "LeaseRevoke", "unary") + "2"));
}

TEST_F(CallCountsTest, AClientAddsNoSeries) {
  const std::string before = Metrics();
  EXPECT_EQ(grpc_.Call("/etcdserverpb.KV/Invented", "").code, "12");
  EXPECT_EQ(Metrics(), before);
}

TEST(CallCountsTextTest, AMethodOfAnotherPackageKeepsItsName) {
  CallMetrics calls;
  calls.Register("/v3lockpb.Lock/Lock", "unary");
  CallTracker(calls.Find("/v3lockpb.Lock/Lock")).End(0);
  EXPECT_NE(
      calls.Format().find(
          R"(seconds_bucket{grpc_method="Lock",grpc_service="v3lockpb.Lock",grpc_type="unary",le="+Inf"} 1)"),
      std::string::npos);
}

}  // namespace
}  // namespace cairn::ports::etcd
