// Each test runs over both versions of HTTP, in the clear and under TLS.

#include "net/http/server.h"

#include <gtest/gtest.h>

#include <utility>

#include "tests/unit/net/http/served.h"

namespace cairn::net::http::testing {
namespace {

class HttpServerTest : public Served {};

TEST_P(HttpServerTest, ServesManyRequestsOverOneConnection) {
  Server& server = Start();
  const auto client = Connect();
  std::vector<TestClient::Id> ids;
  for (const char* const body : {"one", "two"}) {  // without waiting for a reply
    ids.push_back(client->Begin("POST", "/", {{"content-length", "3"}}, true));
    client->SendBody(ids.back(), body, true);
  }
  EXPECT_EQ(client->Await(ids[1]).body, "POST two");
  TestClient::Answer first = client->Await(ids[0]);
  EXPECT_EQ(first.status, 200);
  EXPECT_EQ(first.body, "POST one");
  EXPECT_EQ(first.headers["content-type"], "text/plain");
  EXPECT_EQ(first.headers["content-length"], "8");
  EXPECT_EQ(first.headers["cache-control"], "no-store");
  EXPECT_EQ(first.headers["x-content-type-options"], "nosniff");
  EXPECT_TRUE(first.headers["date"].ends_with(" GMT"));
  EXPECT_TRUE(Becomes([&] { return server.traffic().sent > 16 && server.traffic().received > 6; }));
  EXPECT_EQ(server.traffic().connections, 1U);
  EXPECT_EQ(gone_, 0);
}

// Rule: keys and values reach the store as the client has them, any bytes.
TEST_P(HttpServerTest, ReadsWhatIsAskedForAndByWhom) {
  Start();
  const auto client = Connect();
  for (const char* const token : {"Bearer a+b=", "bearer a+b=", "BEARER  a+b=", "a+b="}) {
    client->Ask("GET", "/a+%2F?key=%00%ff+x&key=a=b?c&flag&&m=%26",
                {{"Origin", "http://b"}, {"Authorization", token}});
    loop_.PostAndWait([&] {
      const std::multimap<std::string, std::string> parameters{{"key", std::string("\0\xff x", 4)},
                                                               {"key", "a=b?c"},
                                                               {"flag", ""},
                                                               {"", ""},
                                                               {"m", "&"}};
      EXPECT_EQ(last_.method, "GET");
      EXPECT_EQ(last_.path, "/a+/");
      EXPECT_EQ(last_.parameters, parameters);
      EXPECT_EQ(last_.host, "a");
      EXPECT_EQ(last_.Header("origin"), "http://b");
      EXPECT_EQ(last_.token, "a+b=") << token;
    });
  }
}

TEST_P(HttpServerTest, RefusesTheSameHeadsThroughTheHook) {
  options_.refusal_reply = [](const Request&, int status, const std::string&) {
    return Reply{.status = status, .body = "hook"};
  };
  Start();
  for (const auto& [headers, status] : std::vector<std::pair<Headers, int>>{
           {{{"content-length", "5"}, {"content-length", "6"}}, 400},
           {{{"content-length", "5"}, {"content-length", "5"}}, 400},
           {{{"content-length", "+5"}}, 400},
           {{{"content-length", "0x5"}}, 400},
           {{{"content-length", "5, 5"}}, 400},
           {{{"content-length", "99999999999999999999"}}, 400},
           {{{"content-length", ""}}, 400},
           {{{"content-length", "2000000"}}, 413},
           {{{"x", "a\nContent-Length: 5"}}, 400},
           {{{"x", "a\rContent-Length: 5"}}, 400},
           {{{"x", "a\r\n folded: b"}}, 400},
           {{{"x", std::string("a\0b", 3)}}, 400},
           {{{"x y", "a"}}, 400},
           {{{":path", "/other"}}, 400},
           {{{"host", "b"}}, 400},
           {{{"origin", "a"}, {"origin", "b"}}, 400},
           {Headers(101, {"x", "y"}), 400},
           {{{"x", std::string(20'000, 'a')}}, 431},
           {{{"content-encoding", "gzip"}}, 415},
           {{{"expect", "tea"}}, 417}}) {
    const TestClient::Answer answer = Connect()->Ask("POST", "/", headers);
    EXPECT_EQ(answer.status, status) << headers[0].first << ": " << headers[0].second.substr(0, 40);
    EXPECT_EQ(answer.body, "hook");
  }
  for (const char* const target : {"a", "*", "/a b", "/%2", "/?a=%-1", "ftp://a/"}) {
    EXPECT_EQ(Connect()->Ask("GET", target).status, 400) << target;
  }
  EXPECT_EQ(Connect()->Ask("G(T", "/").status, 400);
  EXPECT_EQ(Connect()->Ask("GET", "/" + std::string(20'000, 'a')).status, 431);
  loop_.PostAndWait([&] { EXPECT_EQ(last_.method, "") << "no handler has run"; });
}

// A client would take the body for the beginning of its next reply.
TEST_P(HttpServerTest, TheReplyToHeadHasTheLengthOfTheBodyAndNoBody) {
  Start();
  const auto client = Connect();
  TestClient::Answer answer = client->Ask("HEAD", "/");
  EXPECT_EQ(answer.headers["content-length"], "5");
  EXPECT_TRUE(answer.complete);
  EXPECT_TRUE(client->Ask("HEAD", "/pieces?n=3").complete);
  EXPECT_EQ(client->Ask("GET", "/").body, "GET ");
  EXPECT_TRUE(Becomes([&] { return gone_ == 1; }));
  EXPECT_EQ(pieces_, 0);
}

TEST_P(HttpServerTest, AsksForTheBodyUnlessItRefusesTheHead) {
  Start();
  const auto client = Connect();
  const auto id = client->Begin("PUT", "/", {{"expect", "100-Continue"}}, true);
  client->Await(id, [](const auto& answer) { return answer.was_asked_for_body; });
  client->SendBody(id, "body", true);
  EXPECT_EQ(client->Await(id).body, "PUT body");
  const auto& refused = client->Await(
      client->Begin("PUT", "/", {{"expect", "100-continue"}, {"content-length", "2000000"}}, true));
  EXPECT_EQ(refused.status, 413);
  EXPECT_FALSE(refused.was_asked_for_body);
}

TEST_P(HttpServerTest, BoundsTheBodyAndAClientThatStillSendsGetsTheRefusal) {
  Start();
  const std::string most(options_.max_body_bytes, 'v');
  const Headers length{{"content-length", std::to_string(most.size())}};
  EXPECT_TRUE(Connect()->Ask("POST", "/", length, most).body == "POST " + most);
  EXPECT_TRUE(Connect()->Ask("POST", "/", {}, most).body == "POST " + most);
  EXPECT_EQ(Connect()->Ask("POST", "/", {}, most + "v").status, 413);
  EXPECT_EQ(Connect()
                ->Ask("POST", "/", {{"content-length", "5000000"}}, std::string(5'000'000, 'v'))
                .status,
            413);
}

TEST_P(HttpServerTest, BoundsTheTimeOfABody) {
  options_.idle_timeout = 500'000;
  Start();
  const auto client = Connect();
  const auto id = client->Begin("POST", "/", {}, true);
  client->SendBody(id, "half", false);
  EXPECT_EQ(client->Await(id).status, 408);
}

TEST_P(HttpServerTest, LargeBodiesWaitForRoomAndAllAreServed) {
  options_.max_request_bytes = 8 << 20;
  Start();
  constexpr std::size_t kClients = 12;
  std::vector<std::jthread> threads;
  for (std::size_t i = 0; i < kClients; ++i) {
    threads.emplace_back([&] {
      EXPECT_EQ(Connect()->Ask("PUT", "/hold", {}, std::string(kPiece, 'v')).status, 200);
    });
  }
  for (std::size_t served = 0; served < kClients; ++served) {
    ASSERT_TRUE(
        Becomes([&] { return held_.size() >= std::min<std::size_t>(3, kClients - served); }));
    loop_.PostAndWait([&] {
      EXPECT_LE(held_.size(), 4U);
      held_.back()->Send({});
      held_.pop_back();
    });
  }
}

TEST_P(HttpServerTest, RefusesRequestsForWhichThereIsNoMemoryAndServesSmallOnes) {
  options_.max_request_bytes = 40'000;
  Start();
  EXPECT_EQ(Connect()->Ask("PUT", "/", {}, std::string(20'000, 'v')).status, 503);
  EXPECT_EQ(Connect()->Ask("PUT", "/", {}, "v").status, 200);
}

TEST_P(HttpServerTest, AReplyOfAnySizeArrivesInPiecesWithItsTrailers) {
  options_.max_reply_bytes = 8 << 20;
  Start();
  TestClient::Answer answer = Connect()->Ask("GET", "/pieces?n=20");
  ASSERT_EQ(answer.body.size(), 20 * kPiece);
  for (std::size_t i = 0; i < 20; ++i) {
    EXPECT_TRUE(answer.body.substr(i * kPiece, kPiece) ==
                std::string(kPiece, static_cast<char>('a' + 20 - i)));
  }
  EXPECT_EQ(answer.trailers["outcome"], "fine");
}

TEST_P(HttpServerTest, ManyLargeRepliesWaitForRoomAndNoneFails) {
  options_.max_reply_bytes = 8 << 20;
  Start();
  std::vector<std::jthread> threads;
  for (int i = 0; i < 20; ++i) {
    threads.emplace_back(
        [&] { EXPECT_EQ(Connect()->Ask("GET", "/pieces?n=2").body.size(), 2 * kPiece); });
  }
}

TEST_P(HttpServerTest, AClientThatDoesNotReadIsOwedLittleAndLosesItsReply) {
  options_.idle_timeout = 500'000;
  Start();
  const auto sleeper = Connect();
  const auto id = sleeper->Begin("GET", "/pieces?n=1000");
  EXPECT_TRUE(Becomes([&] { return gone_ == 1; }));
  EXPECT_LT(pieces_, 10);
  EXPECT_FALSE(sleeper->Await(id).complete);
}

TEST_P(HttpServerTest, UnreadRepliesGiveWayToAClientThatReads) {
  options_.max_reply_bytes = 8 << 20;
  options_.idle_timeout = 15 * kSecond;
  Start();
  std::vector<std::unique_ptr<TestClient>> sleepers;
  for (int i = 0; i < 5; ++i) {
    sleepers.emplace_back(Connect())->Begin("GET", "/pieces?n=1000");
  }
  ASSERT_TRUE(Becomes([&] { return pieces_ >= 3; }));
  EXPECT_EQ(Connect()->Ask("GET", "/").status, 200);
  EXPECT_EQ(Connect()->Ask("GET", "/pieces?n=2").body.size(), 2 * kPiece);
}

TEST_P(HttpServerTest, BeyondTheMemoryForRepliesTheLongestUnreadOneIsBrokenOff) {
  options_.max_reply_bytes = 30'000'000;
  Start();
  const auto sleeper = Connect();
  const auto id = sleeper->Begin("GET", "/big?n=20000000");
  ASSERT_TRUE(Becomes([&] { return last_.path == "/big"; }));
  std::this_thread::sleep_for(std::chrono::milliseconds(1500));  // it becomes the older by far
  EXPECT_EQ(Connect()->Ask("GET", "/big?n=20000000").body.size(), 20'000'000U);
  EXPECT_FALSE(sleeper->Await(id).complete);
}

TEST_P(HttpServerTest, AHandlerHearsAtOnceThatItsClientHasGone) {
  options_.idle_timeout = 3600 * kSecond;
  Start();
  for (const bool begins : {false, true}) {
    const auto client = Connect();
    const auto id = client->Begin("GET", "/hold");
    ASSERT_TRUE(Becomes([&] { return held_.size() == 1; }));
    if (begins) {
      loop_.PostAndWait([&] { held_[0]->Begin({}); });
      client->Await(id, [](const auto& answer) { return answer.status != 0; });
    }
    client->Cancel(id);
    EXPECT_TRUE(Becomes([&] { return gone_ == 1; }));
    loop_.PostAndWait([&] {
      EXPECT_FALSE(held_[0]->open());
      held_[0]->Send({});
      held_.clear();
    });
    gone_ = 0;
  }
}

TEST_P(HttpServerTest, AnAbortedReplyIsNotTakenForAWholeOne) {
  Start();
  const auto client = Connect();
  const auto id = client->Begin("GET", "/hold");
  ASSERT_TRUE(Becomes([&] { return held_.size() == 1; }));
  loop_.PostAndWait([&] { held_[0]->Begin({.body = "half"}); });
  client->Await(id, [](const auto& answer) { return answer.body == "half"; });
  loop_.PostAndWait([&] { held_[0]->Abort(); });
  EXPECT_FALSE(client->Await(id).complete);
  EXPECT_EQ(gone_, 0);
}

TEST_P(HttpServerTest, ANewConnectionTakesThePlaceOfTheLongestIdleOne) {
  options_.max_connections = 3;
  Server& server = Start();
  const auto busy = Connect();
  const auto id = busy->Begin("GET", "/hold");
  ASSERT_TRUE(Becomes([&] { return held_.size() == 1; }));
  const auto first = Connect();
  first->Ask("GET", "/");
  const auto second = Connect();
  second->Ask("GET", "/");
  EXPECT_EQ(Connect()->Ask("GET", "/").status, 200);
  first->AwaitEnd();
  EXPECT_EQ(second->Ask("GET", "/").status, 200);
  loop_.PostAndWait([&] { held_[0]->Send({}); });
  EXPECT_EQ(busy->Await(id).status, 200);
  EXPECT_EQ(server.refused(), 0U);
}

TEST_P(HttpServerTest, SaysThatItIsFullIfNoConnectionIsIdle) {
  options_.max_connections = 1;
  Server& server = Start();
  const auto first = Connect();
  const auto id = first->Begin("GET", "/hold");
  ASSERT_TRUE(Becomes([&] { return held_.size() == 1; }));
  const auto second = Connect();
  EXPECT_EQ(second->Ask("GET", "/").status, 503);
  second->AwaitEnd();
  EXPECT_EQ(server.refused(), 1U);
  loop_.PostAndWait([&] { held_[0]->Send({}); });
  EXPECT_EQ(first->Await(id).status, 200);
}

TEST_P(HttpServerTest, AHandlerOrAJobThatThrowsCostsItsOwnReplyOnly) {
  Start();
  const auto client = Connect();
  loop_.Post([] { throw std::bad_alloc(); });
  EXPECT_EQ(client->Ask("GET", "/throw").status, 500);
  EXPECT_EQ(client->Ask("GET", "/").status, 200);
}

TEST_P(HttpServerTest, AStopSendsGoawayAndEndsOpenExchanges) {
  Server& server = Start();
  const auto idle = Connect();
  idle->Ask("GET", "/");
  const auto busy = Connect();
  busy->Begin("GET", "/hold");
  const auto sleeper = Connect();
  sleeper->Begin("GET", "/pieces?n=1000");
  ASSERT_TRUE(Becomes([&] { return held_.size() == 1 && pieces_ > 0; }));
  server.Stop();
  EXPECT_EQ(gone_, 2);
  EXPECT_EQ(idle->AwaitEnd(), GetParam().http2);
  EXPECT_EQ(busy->AwaitEnd(), GetParam().http2);
  EXPECT_FALSE(server.listening());
  EXPECT_EQ(server.traffic().connections, 0U);
}

TEST_P(HttpServerTest, ClientsWaitForTheStart) {
  options_.waits_for_start = true;
  Server& server = Start();
  const std::jthread client([&] { EXPECT_EQ(Connect()->Ask("GET", "/").status, 200); });
  std::this_thread::sleep_for(std::chrono::milliseconds(50));
  EXPECT_EQ(server.traffic().connections, 0U);
  server.Start();
}

INSTANTIATE_TEST_SUITE_P(Ways, HttpServerTest,
                         ::testing::Values(Way{false, false}, Way{false, true}, Way{true, false},
                                           Way{true, true}),
                         NameOfWay);

class HttpPortTest : public Served {};

TEST_P(HttpPortTest, ATakenPortIsReportedOnceAndTriedAgain) {
  const int taken = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  // The fixture's port stays reserved after the close, so no other process gets it meanwhile.
  const int yes = 1;
  const sockaddr_in address = net::testing::Loopback(options_.port);
  ASSERT_EQ(::setsockopt(taken, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes), 0);
  ASSERT_EQ(::bind(taken, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  ASSERT_EQ(::listen(taken, 1), 0);
  EXPECT_FALSE(Start().listening());
  EXPECT_NE(server_->listen_error(), "");
  ::close(taken);
  ASSERT_TRUE(Becomes([&] { return server_->listening(); }));
  EXPECT_EQ(Connect()->Ask("GET", "/").status, 200);
  EXPECT_EQ(server_->listen_error(), "");
  ASSERT_EQ(warnings_.size(), 1U);
  EXPECT_NE(warnings_[0].find("http_port"), std::string::npos) << warnings_[0];
}

TEST_P(HttpPortTest, ACertificateIsTestedAsAWholeAndNothingIsServedWithoutOne) {
  keys::TlsFiles mixed = WriteCertificate(folder_ + "/one");
  mixed.key = WriteCertificate(folder_ + "/other").key;
  EXPECT_FALSE(LoadTlsIdentity(mixed).ok());
  const TlsIdentity good = options_.tls();
  const auto is_loaded = std::make_shared<std::atomic<bool>>(false);
  options_.tls = [good, is_loaded] { return *is_loaded ? good : nullptr; };
  Start();
  EXPECT_EQ(TestClient(options_.port, {}).Ask("GET", "/").status, 0);
  *is_loaded = true;
  EXPECT_EQ(Connect()->Ask("GET", "/").status, 200);
  EXPECT_EQ(TestClient(options_.port, {}).Ask("GET", "/").status, 0);
  const TlsIdentity expired = LoadTlsIdentity(WriteCertificate(folder_ + "/old", -1)).value();
  EXPECT_NE(CheckReplacement(good, expired, {"127.0.0.1"}).message().find("has expired"),
            std::string::npos);
}

INSTANTIATE_TEST_SUITE_P(Ways, HttpPortTest, ::testing::Values(Way{false, true}), NameOfWay);

}  // namespace
}  // namespace cairn::net::http::testing
