#include "node/ports/http/http_port.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <future>
#include <list>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "api/transaction_format.h"
#include "base/common/limits.h"
#include "core/chain/block_format.h"
#include "core/chain/sha256.h"
#include "node/ports/http/page.h"
#include "tests/unit/node/ports/http/http_client.h"
#include "tests/unit/node/ports/node_loop.h"

namespace cairn::ports {
namespace {

using testing::Get;
using testing::HttpClient;
using testing::Post;

api::StatusReport Ready() {
  api::StatusReport report;
  report.replica.role = api::NodeRole::kFollower;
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
               .read_log =
                   [](std::uint64_t after) {
                     return after == 0 ? std::vector<LogLine>{{1, 5, "info", "began"}}
                                       : std::vector<LogLine>();
                   }},
              [](const std::string& line) { ADD_FAILURE() << line; }),
        node_(&door_, [](const InboundCall& call) { return Standard(call.body); }) {}

  void AnswerWith(std::function<std::optional<api::ReplyBody>(const api::CallBody&)> answer) {
    node_.AnswerWith(
        [answer = std::move(answer)](const InboundCall& call) { return answer(call.body); });
  }
  [[nodiscard]] std::string Head(const std::string& line) const {
    return line + " HTTP/1.1\r\nHost: 127.0.0.1:" + std::to_string(port_) + "\r\n\r\n";
  }
  text::Json JsonAt(const std::string& path) const {
    const std::string reply = Get(port_, path);
    return text::Json::parse(reply.substr(reply.find('{'), reply.rfind('}') + 1 - reply.find('{')));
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
  HttpPort door_;
  testing::NodeLoop node_;
};

TEST_F(HttpDoorTest, SaysWhetherTheNodeLivesAndWhyItIsNotReady) {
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

TEST_F(HttpDoorTest, FindsTheMembersThatItsFileLacksAndLetsTheirPagesAsk) {
  const std::string origin = "Origin: http://127.0.0.9:8004\r\n";
  EXPECT_EQ(Get(port_, "/status", origin).find("HTTP/1.1 403"), 0U);
  AnswerWith([](const api::CallBody&) {
    api::StatusReport report = Ready();
    report.members.waits = "node 4 to catch up";
    report.members.table = {
        .entries = {{.id = 1, .address = {.host = "127.0.0.9", .http_port = 8001}},
                    {.id = 4,
                     .role = MemberRole::kJoining,
                     .address = {.host = "127.0.0.9", .http_port = 8004}}},
        .changed_slot = 6,
        .former = {{.member = {.id = 2}, .end_slot = 3, .removed = true}}};
    return report;
  });
  {
    const auto held = node_.Hold();
    door_.SetFacts({.members_at = 6});
  }
  text::Json nodes;
  while ((nodes = JsonAt("/cluster")["nodes"]).size() < 2) {
    std::this_thread::yield();
  }
  EXPECT_EQ(nodes[0]["url"], "http://127.0.0.1:" + std::to_string(port_));
  EXPECT_EQ(nodes[0]["table_url"], "http://127.0.0.9:8001");
  EXPECT_EQ(nodes[1]["id"], 4);
  EXPECT_EQ(nodes[1]["url"], "http://127.0.0.9:8004");
  EXPECT_FALSE(nodes[1].contains("table_url"));
  EXPECT_NE(Get(port_, "/").find(" http://127.0.0.9:8004"), std::string::npos);
  EXPECT_EQ(Get(port_, "/status", origin).find("HTTP/1.1 200"), 0U);

  text::Json status = JsonAt("/status");
  EXPECT_EQ(text::Dump(status["members"]),
            R"([{"id":1,"role":"voter"},{"id":4,"role":"joining"}])");
  EXPECT_EQ(text::Dump(status["former"]), R"([{"id":2,"removed":3}])");
  EXPECT_EQ(status["waits"], "node 4 to catch up");
  EXPECT_TRUE(status["leaving"].is_null());
}

TEST_F(HttpDoorTest, WhoComesBeforeTheClientsAreKnownWaitsAndIsNotRefused) {
  const std::uint16_t port = net::testing::FreePort();
  HttpPort door({.self = 1,
                 .cluster_name = "test",
                 .has_keys = true,
                 .sites = {{"", 0}, {"127.0.0.1", port}}},
                [](const std::string& line) { ADD_FAILURE() << line; });
  HttpClient early(port);
  early.Send("GET /cluster HTTP/1.0\r\nAuthorization: Bearer ann's\r\n\r\n");
  // A server that listened would accept, read and answer in these turns of its loop.
  for (int turn = 0; turn < 100; ++turn) {
    door.loop().PostAndWait([] {});
  }
  EXPECT_EQ(door.traffic().connections, 0U);
  api::FileClient ann{.name = "ann"};
  ann.token_hash = chain::Sha256("ann's");
  door.SetCallers(std::make_shared<const access::CallerTable>(
      access::FileAccess{.clients = {{{1}, ann}}}, api::Users{}, access::Startup::kDone, 1));
  EXPECT_EQ(early.ReadAll().find("HTTP/1.1 200"), 0U);
}

TEST_F(HttpDoorTest, ThePageLoadsTheVerifierOnlyOnDemand) {
  for (const PageFile& file : PageFiles()) {
    if (file.path != "/verify.mjs") {
      EXPECT_EQ(file.content.find("from './verify.mjs'"), std::string_view::npos) << file.path;
    }
  }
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
  const auto held = node_.Hold();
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
  const auto held = node_.Hold();
  EXPECT_EQ(transaction.compares, std::vector{api::RevisionIs("a", 3)});
}

TEST_F(HttpDoorTest, RefusesWritesThatNoBlockCouldHold) {
  EXPECT_EQ(Post(port_, "/put", "value").find("HTTP/1.1 400"), 0U) << "there is no key";
  EXPECT_EQ(Post(port_, "/put?key=a", std::string(kMaxValueBytes + 1, 'v')).find("HTTP/1.1 400"),
            0U);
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

TEST_F(HttpDoorTest, AViewerThatDoesNotReadLosesItsStreamAndNobodyWaitsForIt) {
  // Together the events are larger than the buffers of a socket.
  constexpr std::size_t kEventBytes = 2'000'000;
  constexpr std::size_t kEvents = 6;
  const auto reads = [](HttpClient& viewer, std::size_t bytes) {
    for (std::size_t read = 0; read < bytes;) {
      const std::string piece = viewer.ReadUntil("Z");
      if (piece.ends_with("<end>")) {
        return false;
      }
      // Counting each byte is so slow under TSan that the door would drop this viewer too.
      read += piece.rfind('Z') + 1 - piece.find('Z');
    }
    return true;
  };
  HttpClient sleeper(port_);
  HttpClient reader(port_);
  for (HttpClient* viewer : {&sleeper, &reader}) {
    viewer->Send(Head("GET /events")).ReadUntil("\r\n\r\n");
  }
  for (std::size_t event = 0; event < kEvents; ++event) {
    // The feed asks for the trace when it has a status. The next status waits for the reader.
    AnswerWith([event, answered = false,
                told = false](const api::CallBody& call) mutable -> std::optional<api::ReplyBody> {
      if (!std::holds_alternative<api::StatusCall>(call)) {
        told = answered;
        return Standard(call);
      }
      if (told) {
        return std::nullopt;
      }
      answered = true;
      api::StatusReport report = Ready();
      report.replica.words = std::to_string(event) + std::string(kEventBytes, 'Z');
      return report;
    });
    ASSERT_TRUE(reads(reader, kEventBytes)) << event;
  }
  EXPECT_FALSE(reads(sleeper, kEvents * kEventBytes));
}

TEST_F(HttpDoorTest, ViewersLeaveHalfOfTheConnectionsToOthers) {
  std::list<HttpClient> viewers;
  while (viewers.size() < HttpConfig().max_connections / 2) {
    ASSERT_EQ(viewers.emplace_back(port_)
                  .Send(Head("GET /events"))
                  .ReadUntil("\r\n")
                  .find("HTTP/1.1 200"),
              0U);
  }
  EXPECT_EQ(Get(port_, "/events").find("HTTP/1.1 503"), 0U);
  EXPECT_EQ(Get(port_, "/livez").find("HTTP/1.1 200"), 0U);
}

TEST_F(HttpDoorTest, LivenessAndMetricsNeedNoTurnOfTheNode) {
  const auto held = node_.Hold();
  HttpClient waiting(port_);
  waiting.Send(Head("GET /status"));
  EXPECT_EQ(Get(port_, "/livez").find("HTTP/1.1 200"), 0U);
  EXPECT_EQ(Get(port_, "/metrics").find("HTTP/1.1 200"), 0U);
}

TEST_F(HttpDoorTest, AClosedConnectionEndsItsWrite) {
  std::promise<void> arrived;
  std::optional<std::uint64_t> first;
  bool refuses = false;
  std::vector<std::string> values;
  node_.AnswerWith([&](const InboundCall& call) -> std::optional<api::ReplyBody> {
    const auto* write = std::get_if<api::Write>(&call.body);
    if (write == nullptr) {
      return Standard(call.body);
    }
    if (!first) {
      first = call.address.call_id;
      arrived.set_value();
    }
    if (call.address.call_id == first && !refuses) {
      return std::nullopt;
    }
    values.push_back(write->request.value);
    // The refusals of "new" take longer than the pause before "old" would be sent again.
    return api::Answer{values.size() < 5 ? Code::kUnavailable : Code::kOk, "", 0, {}};
  });
  {
    HttpClient client(port_);
    client.Send("POST /put?key=a HTTP/1.1\r\nHost: 127.0.0.1:" + std::to_string(port_) +
                "\r\nContent-Length: 3\r\n\r\nold");
    arrived.get_future().wait();
  }
  for (std::vector<ReturnAddress> withdrawn; withdrawn.empty(); std::this_thread::yield()) {
    const auto held = node_.Hold();
    door_.ListInterrupted(&withdrawn);
    refuses = !withdrawn.empty();
  }
  EXPECT_EQ(Post(port_, "/put?key=a", "new").find("HTTP/1.1 200"), 0U);
  const auto held = node_.Hold();
  EXPECT_EQ(std::ranges::count(values, "old"), 1);
}

TEST_F(HttpDoorTest, APageOfKeysIsTheFirstPartWithEntries) {
  AnswerWith([](const api::CallBody& call) -> api::ReplyBody {
    const std::string& from = std::get<api::RangeCall>(call).from;
    const auto part = [](const std::string& key, const std::string& next) {
      return api::RangePart{.entries = {{.key = key, .value = "v", .version = 1}},
                            .count = 1,
                            .next = next,
                            .slot = 3,
                            .revision = 2};
    };
    return from < "b"   ? api::RangePart{.next = "b", .slot = 3, .revision = 2}
           : from < "c" ? part("b", "c")
                        : part("d", "");
  });
  const text::Json first = JsonAt("/keys");
  ASSERT_EQ(first["entries"].size(), 1U);
  EXPECT_EQ(first["entries"][0]["key"], "b");
  EXPECT_EQ(first["next"], "d");
  EXPECT_EQ(first["revision"], 2);
  EXPECT_EQ(first["slot"], 3);
  EXPECT_EQ(JsonAt("/keys?from=d")["next"], nullptr);
}

TEST_F(HttpDoorTest, AListThatTakesSeveralTurnsIsWhole) {
  api::RangePart part;
  for (int i = 0; i < 100; ++i) {
    part.entries.push_back(
        {.key = "k", .value = std::string(2000, 'v') + std::to_string(i), .version = 1});
  }
  AnswerWith([part](const api::CallBody&) { return part; });
  const text::Json entries = JsonAt("/history?key=k")["entries"];
  ASSERT_EQ(entries.size(), part.entries.size());
  for (std::size_t i = 0; i < entries.size(); ++i) {
    EXPECT_EQ(entries[i]["value"], part.entries[i].value);
  }
}

}  // namespace
}  // namespace cairn::ports
