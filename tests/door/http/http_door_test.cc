#include "door/http/http_door.h"

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <functional>
#include <thread>
#include <utility>
#include <vector>

#include "api/transaction_format.h"
#include "chain/block_format.h"
#include "chain/sha256.h"
#include "door/http/page_files.h"
#include "system/clock.h"
#include "tests/door/http/http_client.h"

namespace cairn::door {
namespace {

using testing::Get;
using testing::HttpClient;
using testing::Post;

api::StatusReport Ready() {
  api::StatusReport report;
  report.replica.role = "follower";
  report.replica.leader = 2;
  report.replica.quorum = true;
  report.replica.words = "node 2 leads";
  report.replica.decided = report.replica.applied = report.replica.goal = 7;
  return report;
}

/// A door, and a loop that answers its calls.
class HttpDoorTest : public ::testing::Test {
 protected:
  HttpDoorTest()
      : port_(net::testing::FreePort()),
        door_({.self = 1,
               .cluster_name = "test",
               .sites = {{"", 0}, {"127.0.0.1", port_}},
               .metrics = [] { return std::string("cairn_up 1\n"); },
               .log =
                   [](std::uint64_t after) {
                     return after == 0 ? std::vector<LogLine>{{1, 5, "info", "began"}}
                                       : std::vector<LogLine>();
                   }},
              [](const std::string& line) { ADD_FAILURE() << line; }),
        loop_([this] {
          while (!over_) {
            if (auto call = door_.Next()) {
              const std::lock_guard lock(mutex_);
              door_.Reply(call->address, answer_(call->body));
            }
          }
        }) {}
  ~HttpDoorTest() override {
    over_ = true;
    loop_.join();
  }

  void AnswerWith(std::function<api::ReplyBody(const api::CallBody&)> answer) {
    const std::lock_guard lock(mutex_);
    answer_ = std::move(answer);
  }
  static api::ReplyBody Standard(const api::CallBody& call) {
    if (std::holds_alternative<api::StatusCall>(call)) {
      return Ready();
    }
    if (std::holds_alternative<api::Hello>(call)) {
      return api::Welcome{1, "test", {}, 7, 2};
    }
    return api::Answer{};
  }

  std::uint16_t port_;
  std::mutex mutex_;
  std::function<api::ReplyBody(const api::CallBody&)> answer_ = Standard;
  HttpDoor door_;
  std::atomic<bool> over_ = false;
  std::thread loop_;
};

TEST_F(HttpDoorTest, SaysWhetherTheNodeLivesAndWhyItIsNotReady) {
  door_.Tend();
  EXPECT_EQ(Get(port_, "/livez").find("HTTP/1.1 200"), 0U);
  EXPECT_EQ(Get(port_, "/readyz").find("HTTP/1.1 200"), 0U);
  AnswerWith([](const api::CallBody&) {
    api::StatusReport report = Ready();
    report.replica.quorum = false;
    report.replica.words = "no majority";
    return report;
  });
  const std::string reply = Get(port_, "/readyz");
  EXPECT_EQ(reply.find("HTTP/1.1 503"), 0U);
  EXPECT_NE(reply.find("\r\n\r\nno majority\n"), std::string::npos) << reply;
  const std::string verbose = Get(port_, "/readyz?verbose");
  EXPECT_NE(verbose.find("ok    member\nwait  quorum: no majority\nok    caught-up\n"),
            std::string::npos)
      << verbose;
}

TEST_F(HttpDoorTest, ServesThePageAndWhatItAsksFor) {
  EXPECT_NE(Get(port_, "/").find("default-src 'none'"), std::string::npos);
  EXPECT_NE(Get(port_, "/metrics").find("\r\n\r\ncairn_up 1\n"), std::string::npos);
  EXPECT_NE(Get(port_, "/status").find(R"("role":"follower")"), std::string::npos);
  EXPECT_NE(Get(port_, "/cluster").find(R"("self":1)"), std::string::npos);
  EXPECT_NE(Get(port_, "/log").find(R"("text":"began")"), std::string::npos);
  EXPECT_EQ(Get(port_, "/log?after=x").find("HTTP/1.1 400"), 0U);
  EXPECT_EQ(Get(port_, "/nothing").find("HTTP/1.1 404"), 0U);
  EXPECT_EQ(Get(port_, "/put").find("HTTP/1.1 405"), 0U);
  EXPECT_EQ(Get(port_, "/status", "Origin: http://evil.example\r\n").find("HTTP/1.1 403"), 0U);
}

TEST_F(HttpDoorTest, WhoComesBeforeTheClientsAreKnownWaitsAndIsNotRefused) {
  const std::uint16_t port = net::testing::FreePort();
  HttpDoor door({.self = 1,
                 .cluster_name = "test",
                 .has_keys = true,
                 .sites = {{"", 0}, {"127.0.0.1", port}}},
                [](const std::string& line) { ADD_FAILURE() << line; });
  HttpClient early(port);
  early.Send("GET /cluster HTTP/1.0\r\nAuthorization: Bearer ann's\r\n\r\n");
  std::this_thread::sleep_for(std::chrono::milliseconds(100));  // time for a wrong answer
  api::Caller ann{.name = "ann"};
  ann.token = chain::Sha256("ann's");
  door.SetCallers({{keys::PublicKey{}, std::make_shared<const api::Caller>(ann)}}, false);
  EXPECT_EQ(early.ReadAll().find("HTTP/1.1 200"), 0U);
}

TEST_F(HttpDoorTest, ThePageIsSmall) {
  std::size_t bytes = 0;
  for (const PageFile& file : PageFiles()) {
    bytes += file.content.size();
  }
  EXPECT_LE(bytes, 120U * 1024);
}

TEST_F(HttpDoorTest, TellsTheChainAsJsonAndAsTheBytesThatAreHashed) {
  const BlockPtr block = chain::MakeGenesis({"test", {1}, 100});
  AnswerWith([&](const api::CallBody& call) -> api::ReplyBody {
    return std::holds_alternative<api::ChainCall>(call)
               ? api::ReplyBody(api::ChainPart{{block}, 0, 0})
               : Standard(call);
  });
  EXPECT_NE(Get(port_, "/chain").find(block->hash.Hex()), std::string::npos);
  EXPECT_NE(Get(port_, "/chain?summary").find(R"("count":1)"), std::string::npos);
  EXPECT_NE(Get(port_, "/block?slot=0").find(block->encoded), std::string::npos);
}

TEST_F(HttpDoorTest, AWriteThatIsSentAgainKeepsItsPlaceInTheSession) {
  std::vector<Request> sent;
  AnswerWith([&](const api::CallBody& call) -> api::ReplyBody {
    const auto* write = std::get_if<api::Write>(&call);
    if (write == nullptr) {
      return Standard(call);
    }
    sent.push_back(write->request);
    api::Answer answer;
    answer.code = sent.size() == 1 ? Code::kUnavailable : Code::kOk;
    answer.slot = sent.size() == 1 ? 0 : 8;
    return answer;
  });
  const std::string reply = Post(port_, "/put?key=a%20b", "value");
  EXPECT_NE(reply.find(R"({"ok":true,"slot":8)"), std::string::npos) << reply;
  const std::lock_guard lock(mutex_);
  ASSERT_EQ(sent.size(), 2U);
  EXPECT_EQ(sent[0], sent[1]);
  EXPECT_EQ(sent[0].key, "a b");
  EXPECT_EQ(sent[0].value, "value");
  EXPECT_EQ(sent[0].session_base, 7U);
  EXPECT_EQ(sent[0].sequence, 1U);
}

TEST_F(HttpDoorTest, AWriteMayDependOnTheRevisionOfTheKey) {
  api::Transaction transaction;
  AnswerWith([&](const api::CallBody& call) -> api::ReplyBody {
    const auto* write = std::get_if<api::Write>(&call);
    if (write == nullptr) {
      return Standard(call);
    }
    transaction = api::DecodeTransaction(write->request.value).value();
    api::Answer answer;
    answer.code = Code::kConditionFailed;
    answer.slot = 8;
    return answer;
  });
  EXPECT_EQ(Post(port_, "/del?key=a&revision=3", "").find("HTTP/1.1 412"), 0U);
  const std::lock_guard lock(mutex_);
  EXPECT_EQ(transaction.compares, std::vector{api::RevisionIs("a", 3)});
}

TEST_F(HttpDoorTest, RefusesWritesThatNoBlockCouldHold) {
  EXPECT_EQ(Post(port_, "/put", "value").find("HTTP/1.1 400"), 0U) << "there is no key";
  EXPECT_EQ(Post(port_, "/put?key=a", std::string((1 << 20) + 1, 'v')).find("HTTP/1.1 400"), 0U);
  EXPECT_EQ(Post(port_, "/fault?do=nonsense", "").find("HTTP/1.1 400"), 0U);
}

TEST_F(HttpDoorTest, ViewersAreToldOfTheNode) {
  HttpClient viewer(port_);
  viewer.Send("GET /events HTTP/1.1\r\nHost: 127.0.0.1:" + std::to_string(port_) + "\r\n\r\n");
  const std::string event = viewer.ReadUntil("\n\n");
  EXPECT_NE(event.find("text/event-stream"), std::string::npos) << event;
  EXPECT_NE((event + viewer.ReadUntil("\n\n")).find(R"("words":"node 2 leads")"),
            std::string::npos);
}

}  // namespace
}  // namespace cairn::door
