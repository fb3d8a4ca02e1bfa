#include "door/http/caller.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "door/asker.h"

namespace cairn::door {
namespace {

const std::vector<HttpAddress> kSites = {{"127.0.0.1", 8000}, {"127.0.0.1", 8001}, {"::1", 8002}};

Code Asks(const std::string& host, const std::optional<std::string>& origin = {},
          const std::string& path = "/") {
  return MayAsk({.method = "GET", .path = path, .host = host, .origin = origin}, {kSites, 8001})
      .code();
}

TEST(CallerTest, AServerThatIsCalledByAForeignNameRefuses) {
  EXPECT_EQ(Asks("127.0.0.1:8001"), Code::kOk);
  EXPECT_EQ(Asks("localhost:8001"), Code::kOk);
  EXPECT_EQ(Asks("[::1]:8001"), Code::kOk);
  EXPECT_EQ(Asks(""), Code::kOk) << "HTTP/1.0, which no browser speaks";
  EXPECT_EQ(Asks("evil.example:8001"), Code::kDenied) << "DNS rebinding";
  EXPECT_EQ(Asks("127.0.0.1:8002"), Code::kDenied) << "the port of another node";
  EXPECT_EQ(Asks("127.0.0.1"), Code::kDenied);
}

TEST(CallerTest, ANameMayHaveAnyLetterCaseAndLackTheStandardPort) {
  const HttpRealm realm{{{"DB1.example", 443, true}}, 443};
  for (const char* host : {"db1.example", "db1.EXAMPLE:443"}) {
    EXPECT_TRUE(
        MayAsk({.method = "GET", .path = "/", .host = host, .origin = "https://db1.example"}, realm)
            .ok())
        << host;
  }
}

TEST(CallerTest, OnlyPagesOfTheClusterMayAsk) {
  EXPECT_EQ(Asks("127.0.0.1:8001", "http://127.0.0.1:8001"), Code::kOk);
  EXPECT_EQ(Asks("127.0.0.1:8001", "http://localhost:8002"), Code::kOk);
  for (const char* origin : {"http://evil.example", "https://127.0.0.1:8001", "null", "",
                             "http://127.0.0.1:8003", "http://127.0.0.1"}) {
    EXPECT_EQ(Asks("127.0.0.1:8001", origin), Code::kDenied) << origin;
  }
}

TEST(CallerTest, WhereLinksHaveKeysARequestIsServedForWhoHasItsToken) {
  const auto ann = std::make_shared<const api::Caller>(api::Caller{.name = "ann"});
  const auto serve = AskForToken(
      {.who_has = [&](const std::string& token) { return token == "ann's" ? ann : nullptr; },
       .is_open = [](const HttpRequest& request) { return request.path == "/livez"; },
       .refuse = [](const std::string& why) { return HttpReply{.body = why}; }},
      [](const HttpRequest&) {
        const auto name = [] { return Asker::Now() == nullptr ? "nobody" : Asker::Now()->name; };
        return HttpReply{.body = name(),
                         .stream = [name](const auto&) { EXPECT_EQ(name(), "ann"); }};
      });
  EXPECT_EQ(serve({.method = "GET", .path = "/livez"}).body, "nobody");
  EXPECT_EQ(serve({.method = "GET", .path = "/keys"}).status, 401);
  EXPECT_EQ(serve({.method = "GET", .path = "/keys", .token = "bob's"}).status, 401);
  const HttpReply reply = serve({.method = "GET", .path = "/keys", .token = "ann's"});
  EXPECT_EQ(reply.body, "ann");
  reply.stream(nullptr);
  EXPECT_EQ(Asker::Now(), nullptr);
}

TEST(CallerTest, PagesOfTheClusterMaySendTokens) {
  const auto serve = GuardHttp({kSites, 8001}, [](const HttpRequest&) { return HttpReply{}; });
  const HttpReply reply = serve({.method = "OPTIONS",
                                 .path = "/keys",
                                 .host = "127.0.0.1:8001",
                                 .origin = "http://127.0.0.1:8000"});
  EXPECT_EQ(reply.status, 204);
  const std::pair<std::string, std::string> allowed{"Access-Control-Allow-Headers",
                                                    "Authorization"};
  EXPECT_NE(std::ranges::find(reply.headers, allowed), reply.headers.end());
}

}  // namespace
}  // namespace cairn::door
