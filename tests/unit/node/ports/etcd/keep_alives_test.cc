#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <future>
#include <mutex>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "base/text/json.h"
#include "node/ports/etcd/handlers.h"
#include "tests/unit/net/grpc/grpc_client.h"
#include "tests/unit/net/http/test_client.h"
#include "tests/unit/node/ports/etcd/open_door.h"

namespace cairn::ports::etcd {
namespace {

using net::grpc::testing::GrpcClient;

constexpr std::size_t kOpenOfAStream = 1024;
constexpr std::size_t kOpenOfAPort = 4096;

class KeepAlivesTest : public ::testing::Test {
 protected:
  /// The node records the lease of each keep-alive, and withholds its answer while `holds` is true.
  void HoldIf(const std::function<bool(api::LeaseId)>& holds) {
    door_.Withhold([this, holds](const InboundCall& call) {
      const api::LeaseId id = std::get<api::LeaseCall>(call.body).id;
      const std::lock_guard lock(mutex_);
      seen_.insert(id);
      return holds(id);
    });
  }
  std::size_t Seen() {
    const std::lock_guard lock(mutex_);
    return seen_.size();
  }
  /// Returns how many leases the node has seen, a moment after it has seen `expected` or ten seconds are over.
  std::size_t AwaitSeen(std::size_t expected) {
    for (int i = 0; i < 1'000 && Seen() < expected; ++i) {
      client_.Ping();
    }
    client_.Ping();
    client_.Ping();
    return Seen();
  }
  /// Sends the keep-alives of `count` leases from `first` on, and then `more`.
  std::int32_t Stream(std::int64_t first, std::int64_t count, const std::string& more = "") {
    std::string bytes;
    for (std::int64_t id = first; id < first + count; ++id) {
      etcdserverpb::LeaseKeepAliveRequest request;
      request.set_id(id);
      bytes += net::grpc::Frame(request.SerializeAsString());
    }
    const std::int32_t stream = client_.Begin("/etcdserverpb.Lease/LeaseKeepAlive");
    client_.Send(stream, bytes + more);
    client_.EndRequest(stream);
    return stream;
  }
  void ExpectResponses(std::int32_t stream, std::int64_t first, std::size_t count,
                       const std::string& code = "0") {
    const GrpcClient::Reply& reply =
        client_.Await(stream, [](const GrpcClient::Reply& got) { return !got.code.empty(); });
    EXPECT_EQ(reply.code, code) << reply.text;
    ASSERT_EQ(reply.messages.size(), count);
    for (const std::string& message : reply.messages) {
      etcdserverpb::LeaseKeepAliveResponse response;
      ASSERT_TRUE(response.ParseFromString(message));
      ASSERT_EQ(response.id(), first++);
    }
  }

  std::mutex mutex_;
  std::set<api::LeaseId> seen_;
  testing::OpenDoor door_;
  GrpcClient client_{door_.port()};
};

TEST_F(KeepAlivesTest, TheNodeGetsManyAtOnceAndTheResponsesKeepTheirOrder) {
  HoldIf([](api::LeaseId id) { return id == 1; });
  const std::int32_t stream = Stream(1, 3'000);
  EXPECT_EQ(AwaitSeen(kOpenOfAStream), kOpenOfAStream);
  door_.Withhold(nullptr);
  ExpectResponses(stream, 1, 3'000);
}

TEST_F(KeepAlivesTest, TheGatewayPipelinesAnyNumberInOneBody) {
  HoldIf([](api::LeaseId id) { return id == 1; });
  std::string body;
  for (int id = 1; id <= 1'500; ++id) {
    body += text::Dump({{"ID", id}});
  }
  auto reply = std::async(std::launch::async, [&] {
    return net::http::testing::TestClient(door_.port(), {})
        .Ask("POST", "/v3/lease/keepalive", {}, body);
  });
  EXPECT_EQ(AwaitSeen(kOpenOfAStream), kOpenOfAStream);
  door_.Withhold(nullptr);
  std::istringstream lines(reply.get().body);
  int id = 0;
  for (std::string line; std::getline(lines, line);) {
    ASSERT_EQ(text::Json::parse(line)["result"]["ID"], std::to_string(++id));
  }
  EXPECT_EQ(id, 1'500);
}

TEST_F(KeepAlivesTest, StreamsShareABudgetThatShutsOutNoneAndComesBack) {
  constexpr std::int64_t kApart = 10'000;
  HoldIf([](api::LeaseId id) { return id > kApart && id % kApart == 1; });
  std::vector<std::int32_t> streams;
  for (std::int64_t i = 1; i <= 6; ++i) {
    streams.push_back(Stream(i * kApart + 1, kOpenOfAStream));
  }
  const std::size_t open = AwaitSeen(kOpenOfAPort * 3 / 4);
  EXPECT_GE(open, kOpenOfAPort * 3 / 4);
  EXPECT_LE(open, kOpenOfAPort + streams.size());
  ExpectResponses(Stream(1, 100), 1, 100);

  for (const std::int32_t stream : streams) {
    client_.Reset(stream);
  }
  const std::size_t before = AwaitSeen(0);
  Stream(9 * kApart + 1, kOpenOfAStream);
  EXPECT_GE(AwaitSeen(before + kOpenOfAStream), before + kOpenOfAStream);
}

TEST_F(KeepAlivesTest, AKeepAliveThatGetsNoAnswerIsSentAgain) {
  door_.Withhold([lost = std::uint64_t{0}](const InboundCall& call) mutable {
    lost = lost == 0 ? call.address.call_id : lost;
    return call.address.call_id == lost;
  });
  ExpectResponses(Stream(1, 3), 1, 3);
}

TEST_F(KeepAlivesTest, ABadRequestEndsTheStreamAfterTheResponsesBeforeIt) {
  ExpectResponses(Stream(0, 3, net::grpc::Frame("\xff") + net::grpc::Frame("")), 0, 3, "3");
}

}  // namespace
}  // namespace cairn::ports::etcd
