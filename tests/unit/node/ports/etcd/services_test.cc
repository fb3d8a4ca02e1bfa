// What etcd's API has beside keys, leases and watches: locks, elections and probes.

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "base/text/json.h"
#include "node/ports/etcd/lock_waiters.h"
#include "node/ports/etcd/locks.h"
#include "node/ports/etcd/probes.h"
#include "tests/unit/net/grpc/grpc_client.h"
#include "tests/unit/net/http/test_client.h"
#include "tests/unit/node/ports/etcd/open_door.h"

namespace cairn::ports::etcd {
namespace {

class ServicesTest : public ::testing::Test {
 protected:
  using Grpc = net::grpc::testing::GrpcClient;
  using Http = net::http::testing::TestClient;

  ServicesTest() {
    for (const int lease : {1, 2, 3}) {
      Post("lease/grant", {{"ID", lease}, {"TTL", 60}});
    }
  }
  text::Json Post(const std::string& path, const text::Json& request) {
    return text::Json::parse(http_.Ask("POST", "/v3/" + path, {}, request.dump()).body);
  }
  /// The status and the body.
  std::string Get(const std::string& target) {
    const Http::Answer answer = http_.Ask("GET", target);
    return std::to_string(answer.status) + " " + answer.body;
  }
  std::int32_t Start(const std::string& path, const Message& request) {
    const std::int32_t call = grpc_.Begin(path);
    grpc_.Send(call, net::grpc::Frame(request.SerializeAsString()));
    grpc_.EndRequest(call);
    return call;
  }
  const Grpc::Reply& End(std::int32_t call) {
    return grpc_.Await(call, [](const Grpc::Reply& reply) { return !reply.code.empty(); });
  }
  std::int32_t Lock(int lease) {
    etcdserverpb::LockRequest request;
    request.set_name("q");
    request.set_lease(lease);
    return Start("/v3lockpb.Lock/Lock", request);
  }
  std::string KeyOf(std::int32_t lock) {
    etcdserverpb::LockResponse response;
    const Grpc::Reply& reply = End(lock);
    return reply.code == "0" && response.ParseFromString(reply.messages.at(0))
               ? response.key()
               : reply.code + " " + reply.text;
  }
  void AwaitKeys(int count) {
    const text::Json all = {{"key", "AA=="}, {"range_end", "AA=="}, {"count_only", true}};
    const Micros until = net::http::Loop::now() + 30 * kSecond;  // It ends a broken run only.
    while (Post("kv/range", all).value("count", "0") != std::to_string(count)) {
      ASSERT_LT(net::http::Loop::now(), until) << "there are not " << count << " keys";
      grpc_.Ping();
    }
  }
  void Report(const api::StatusReport& report) {
    door_.Intercept([report](const InboundCall& call) -> std::optional<api::ReplyBody> {
      if (std::holds_alternative<api::StatusCall>(call.body)) {
        return report;
      }
      const auto* const range = std::get_if<api::RangeCall>(&call.body);
      if (range != nullptr && !range->stale && !report.replica.quorum) {
        // A refusal that is not tried again.
        return api::Answer{.code = Code::kOther, .message = "no read point", .value = {}};
      }
      return std::nullopt;
    });
  }

  testing::OpenDoor door_;
  Http http_{door_.port(), {}};
  Grpc grpc_{door_.port()};
};

TEST_F(ServicesTest, ALockGoesToTheNextCallThatStillWaits) {
  EXPECT_EQ(KeyOf(Lock(1)), "q/1");
  const std::int32_t second = Lock(2);
  AwaitKeys(2);
  const std::int32_t third = Lock(3);
  AwaitKeys(3);
  grpc_.Reset(second);
  AwaitKeys(2);
  EXPECT_EQ(Post("lock/unlock", {{"key", "cS8x"}})["header"]["revision"], "6");
  EXPECT_EQ(KeyOf(third), "q/3");
  EXPECT_EQ(KeyOf(Lock(3)), "q/3") << "a holder gets its lock again";
}

TEST_F(ServicesTest, ALockIsRefusedWithoutItsLease) {
  EXPECT_EQ(KeyOf(Lock(9)), "5 etcdserver: requested lease not found");
  EXPECT_EQ(KeyOf(Lock(1)), "q/1");
  const std::int32_t second = Lock(2);
  AwaitKeys(2);
  Post("lease/revoke", {{"ID", 2}});
  Post("lease/revoke", {{"ID", 1}});
  EXPECT_EQ(KeyOf(second), "2 mutex: session is expired");
  EXPECT_EQ(Post("lock/unlock", text::Json::object())["error"], "etcdserver: key is not provided");
  EXPECT_EQ(Post("lock/lock", {{"name", std::string(8000, 'A')}})["error"],
            "etcdserver: request is too large");
}

TEST_F(ServicesTest, OnlyTheLeaderOfAnElectionProclaimsAndResigns) {
  const text::Json name = {{"name", "cQ=="}};
  EXPECT_EQ(Post("election/leader", name)["error"], "election: no leader");
  const text::Json leader =
      Post("election/campaign", {{"name", "cQ=="}, {"lease", 1}, {"value", "YQ=="}})["leader"];
  EXPECT_EQ(leader.dump(), R"({"name":"cQ==","key":"cS8x","rev":"2","lease":"1"})");
  Http observer(door_.port(), {});
  const Http::Id observed = observer.Begin("POST", "/v3/election/observe", {}, true);
  observer.SendBody(observed, name.dump(), true);
  const auto last_of = [&](std::ptrdiff_t count) {
    const auto has_them = [count](const auto& so_far) {
      return std::ranges::count(so_far.body, '\n') >= count;
    };
    const std::string lines = observer.Await(observed, has_them).body;
    return text::Json::parse(lines.substr(lines.rfind("{\"result\"")))["result"]["kv"]["value"];
  };
  EXPECT_EQ(last_of(1), "YQ==");

  text::Json former = leader;
  former["rev"] = 1;
  EXPECT_EQ(Post("election/proclaim", {{"leader", former}})["error"], "election: not leader");
  EXPECT_FALSE(Post("election/resign", {{"leader", former}}).contains("error"));
  Post("election/proclaim", {{"leader", leader}, {"value", "Yg=="}});
  EXPECT_EQ(Post("election/leader", name)["kv"]["value"], "Yg==");
  EXPECT_EQ(last_of(2), "Yg==");

  Post("election/resign", {{"leader", leader}});
  const text::Json own = Post("election/campaign", {{"name", "cQ=="}, {"value", "Yw=="}})["leader"];
  EXPECT_EQ(Post("lease/timetolive", {{"ID", own["lease"]}})["grantedTTL"], "60");
  EXPECT_EQ(last_of(3), "Yw==");
  for (const char* path : {"election/proclaim", "election/resign"}) {
    EXPECT_EQ(Post(path, text::Json::object()).dump(),
              R"({"error":"\"leader\" field must be provided",)"
              R"("message":"\"leader\" field must be provided","code":2})");
  }
}

TEST_F(ServicesTest, WaitersLeaveRoomForOtherCalls) {
  LockWaiters waiters(600);
  const int greedy = 0;
  const int other = 0;
  std::vector<LockWaiters::Handle> seats;
  const auto fill = [&](const int* connection, std::size_t bytes) {
    while (LockWaiters::Handle seat = waiters.Reserve(nullptr, connection, bytes)) {
      seats.push_back(std::move(seat));
    }
    return seats.size();
  };
  EXPECT_EQ(fill(&greedy, 10), 500U);
  EXPECT_EQ(fill(&other, 10), 600U);
  seats.clear();
  EXPECT_EQ(fill(&greedy, std::size_t{1} << 20), 8U);

  etcdserverpb::CampaignRequest large;
  large.set_name("q");
  large.set_value(std::string(1'000'000, 'x'));
  EXPECT_EQ(KeyOf(Lock(1)), "q/1");
  for (int keys = 2; keys <= 9; ++keys) {
    (void)Start("/v3electionpb.Election/Campaign", large);
    AwaitKeys(keys);
  }
  EXPECT_EQ(End(Start("/v3electionpb.Election/Campaign", large)).text,
            "etcdserver: too many requests");
  etcdserverpb::PutRequest put;
  put.set_key("other");
  put.set_value(large.value());
  EXPECT_EQ(End(Start("/etcdserverpb.KV/Put", put)).code, "0");
}

TEST_F(ServicesTest, ProbesNameTheirChecks) {
  EXPECT_EQ(Get("/readyz"), "200 ok\n");
  EXPECT_EQ(Get("/livez?verbose"), "200 [+]serializable_read ok\nok\n");
  EXPECT_EQ(Get("/readyz?verbose&exclude=data_corruption&exclude=non_learner&exclude=unknown"),
            "200 [+]serializable_read ok\n[+]linearizable_read ok\nok\n");
  EXPECT_EQ(Get("/readyz/non_learner?verbose"), "200 [+]non_learner ok\nok\n");
  for (const char* path : {"/readyz/", "/readyz/unknown", "/livez/non_learner", "/livezz"}) {
    EXPECT_EQ(Get(path), "404 Not Found\n") << path;
  }
  api::StatusReport report = testing::MemoryNode::ReportForTests();
  report.replica.role = api::NodeRole::kLearner;
  report.replica.words = "it joins";
  Report(report);
  EXPECT_EQ(Get("/readyz/non_learner"), "503 [-]non_learner failed: the node has no vote\n");
}

TEST_F(ServicesTest, WithoutAMajorityANodeIsAliveAndNotReady) {
  api::StatusReport report = testing::MemoryNode::ReportForTests();
  report.replica.quorum = false;
  report.replica.words = "it hears nobody";
  Report(report);
  EXPECT_EQ(Get("/readyz"),
            "503 [+]data_corruption ok\n[+]serializable_read ok\n"
            "[-]linearizable_read failed: it hears nobody\n[+]non_learner ok\n");
  EXPECT_EQ(Get("/readyz?exclude=linearizable_read"), "200 ok\n");
  EXPECT_EQ(Get("/livez"), "200 ok\n");
  EXPECT_EQ(Get("/health"), R"(503 {"health":"false"})");
  EXPECT_EQ(Get("/health?serializable=true"), R"(200 {"health":"true"})");
  EXPECT_EQ(Post("cluster/member/list", text::Json::object())["members"].size(), 2U);
  EXPECT_EQ(Post("cluster/member/list", {{"linearizable", true}})["error"],
            "etcdserver: no read point");
  door_.Intercept(nullptr);
  EXPECT_EQ(Post("cluster/member/list", {{"linearizable", true}})["members"].size(), 2U);
}

TEST_F(ServicesTest, GrpcHealthKnowsOnlyTheWholeServer) {
  const std::vector<std::string> serving = {"\x08\x01"};
  const std::vector<std::string> unknown = {"\x08\x03"};
  const auto first_of = [this](std::int32_t call) {
    return grpc_.Await(call, [](const auto& reply) { return !reply.messages.empty(); }).messages;
  };
  etcdserverpb::HealthCheckRequest request;
  EXPECT_EQ(End(Start("/grpc.health.v1.Health/Check", request)).messages, serving);
  EXPECT_EQ(first_of(Start("/grpc.health.v1.Health/Watch", request)), serving);
  request.set_service("other");
  EXPECT_EQ(End(Start("/grpc.health.v1.Health/Check", request)).code, "5");
  EXPECT_EQ(first_of(Start("/grpc.health.v1.Health/Watch", request)), unknown);
}

}  // namespace
}  // namespace cairn::ports::etcd
