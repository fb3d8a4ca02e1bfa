#include "node/ports/http/access_control.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace cairn::ports {
namespace {

const std::vector<HttpAddress> kSites = {{"127.0.0.1", 8000}, {"127.0.0.1", 8001}, {"::1", 8002}};

Code Asks(const std::string& host, const std::optional<std::string>& origin = {},
          const std::string& path = "/") {
  net::http::Request request{.method = "GET", .path = path, .host = host};
  if (origin) {
    request.headers.emplace_back("origin", *origin);
  }
  return CheckRequestSource(request, {kSites, 8001}).code();
}

TEST(GuardTest, AServerThatIsCalledByAForeignNameRefuses) {
  EXPECT_EQ(Asks("127.0.0.1:8001"), Code::kOk);
  EXPECT_EQ(Asks("localhost:8001"), Code::kOk);
  EXPECT_EQ(Asks("[::1]:8001"), Code::kOk);
  EXPECT_EQ(Asks(""), Code::kOk) << "HTTP/1.0, which no browser speaks";
  EXPECT_EQ(Asks("evil.example:8001"), Code::kDenied) << "DNS rebinding";
  EXPECT_EQ(Asks("127.0.0.1:8002"), Code::kDenied) << "the port of another node";
  EXPECT_EQ(Asks("127.0.0.1"), Code::kDenied);
}

TEST(GuardTest, ANameMayHaveAnyLetterCaseAndLackTheStandardPort) {
  const OriginPolicy realm{{{"DB1.example", 443, true}}, 443};
  for (const char* host : {"db1.example", "db1.EXAMPLE:443"}) {
    EXPECT_TRUE(CheckRequestSource({.method = "GET",
                                    .path = "/",
                                    .host = host,
                                    .headers = {{"origin", "https://db1.example"}}},
                                   realm)
                    .ok())
        << host;
  }
}

TEST(GuardTest, OnlyPagesOfTheClusterMayAsk) {
  EXPECT_EQ(Asks("127.0.0.1:8001", "http://127.0.0.1:8001"), Code::kOk);
  EXPECT_EQ(Asks("127.0.0.1:8001", "http://localhost:8002"), Code::kOk);
  for (const char* origin : {"http://evil.example", "https://127.0.0.1:8001", "null", "",
                             "http://127.0.0.1:8003", "http://127.0.0.1"}) {
    EXPECT_EQ(Asks("127.0.0.1:8001", origin), Code::kDenied) << origin;
  }
}

TEST(GuardTest, WhereLinksHaveKeysARequestIsServedForWhoHasItsToken) {
  const auto ann = api::MakeCaller({.name = "ann"});
  const Authenticator rule{
      .find_caller = [&](const net::http::Request& request) -> Result<api::CallerPtr> {
        return request.token == "ann's"   ? Result<api::CallerPtr>(ann)
               : request.token == "early" ? Status::Unavailable("starting")
                                          : Status::Denied("unknown");
      },
      .is_public = [](const net::http::Request& request) { return request.path == "/livez"; }};
  const auto served_for = [&](const std::string& path, const std::string& token) {
    std::shared_ptr<const api::Caller> caller;
    const auto reply = ScreenRequest({.method = "GET", .path = path, .token = token},
                                     {kSites, 8001}, rule, &caller);
    return reply ? std::to_string(reply->status) : caller == nullptr ? "nobody" : caller->name;
  };
  EXPECT_EQ(served_for("/livez", ""), "nobody");
  EXPECT_EQ(served_for("/keys", ""), "401");
  EXPECT_EQ(served_for("/keys", "bob's"), "401");
  EXPECT_EQ(served_for("/keys", "early"), "503");
  EXPECT_EQ(served_for("/keys", "ann's"), "ann");
}

TEST(GuardTest, PagesOfTheClusterMaySendTokens) {
  std::shared_ptr<const api::Caller> caller;
  const auto reply = ScreenRequest({.method = "OPTIONS",
                                    .path = "/keys",
                                    .host = "127.0.0.1:8001",
                                    .headers = {{"origin", "http://127.0.0.1:8000"}}},
                                   {kSites, 8001}, {}, &caller);
  ASSERT_TRUE(reply);
  EXPECT_EQ(reply->status, 204);
  const std::pair<std::string, std::string> allowed{"Access-Control-Allow-Headers",
                                                    "Authorization"};
  EXPECT_NE(std::ranges::find(reply->headers, allowed), reply->headers.end());
}

}  // namespace
}  // namespace cairn::ports
