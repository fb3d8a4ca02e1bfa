// What only HTTP/2 has (RFC 9113): streams that share a connection, streamed bodies and pings.

#include <gtest/gtest.h>

#include "net/http/protocol.h"
#include "tests/unit/net/http/served.h"

namespace cairn::net::http::testing {
namespace {

using namespace std::string_literals;

// Frames: length, type, flags, stream.
const std::string kOpening = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
const std::string kSettings = "\0\0\0\4\0\0\0\0\0"s;
const std::string kPing = "\0\0\10\6\0\0\0\0\0abcdefgh"s;
const std::string kPong = "\0\0\10\6\1\0\0\0\0abcdefgh"s;

class Http2Test : public Served {
 protected:
  [[nodiscard]] std::unique_ptr<TestClient> ConnectRaw() const {
    return std::make_unique<TestClient>(options_.port, Way{false, GetParam().tls});
  }
};

TEST_P(Http2Test, AnUnreadStreamIsResetAloneAndTheOthersOnItsConnectionLiveOn) {
  options_.idle_timeout = kSecond;
  Start();
  const auto client = Connect();
  const auto alive = client->Begin("POST", "/stream", {}, true);
  client->SendBody(alive, "a", false);
  const auto unread = client->Begin("GET", "/pieces?n=1000");
  client->Neglect(unread);
  EXPECT_EQ(client->Ask("GET", "/pieces?n=2").body.size(), 2 * kPiece);
  EXPECT_FALSE(client->Await(unread).complete);
  client->SendBody(alive, "b", true);
  TestClient::Answer answer = client->Await(alive);
  EXPECT_EQ(answer.body, "ab");
  EXPECT_EQ(answer.trailers["outcome"], "fine");
  EXPECT_EQ(gone_, 1);
  EXPECT_EQ(pieces_, 3);
}

TEST_P(Http2Test, AStreamedBodyHasNoLimitButWhatIsUnreleased) {
  options_.max_body_bytes = 100'000;
  Start();
  const std::string body(3'000'000, 'v');
  EXPECT_TRUE(Connect()->Ask("POST", "/stream", {}, body).body == body);
}

TEST_P(Http2Test, ABodyThatIsNotReleasedStopsAloneAtItsLimit) {
  std::atomic<std::size_t> taken = 0;
  options_.max_body_bytes = 100'000;
  options_.handler = [&](const ExchangePtr& exchange) {
    exchange->OnBody([&taken](std::string_view piece, bool) { taken += piece.size(); });
    (exchange->request().path == "/stream" ? held_.push_back(exchange) : exchange->Send({}));
  };
  Start();
  const auto client = Connect();
  client->SendBody(client->Begin("POST", "/stream", {}, true), std::string(kPiece, 'v'), true);
  const auto settles_at = [&](std::size_t bytes) {
    for (int i = 0; i < 20; ++i) {
      EXPECT_EQ(client->Ask("POST", "/", {}, std::string(50'000, 'v')).status, 200);
    }
    return taken == bytes;
  };
  EXPECT_TRUE(settles_at(100'000)) << taken;
  loop_.PostAndWait([&] { held_[0]->Release(40'000); });
  EXPECT_TRUE(settles_at(140'000)) << taken;
  server_.reset();
}

TEST_P(Http2Test, ManyLargeBodiesOnOneConnectionWaitForRoomAndAllAreServed) {
  Start();
  const auto client = Connect();
  client->Ask("GET", "/");
  std::vector<TestClient::Id> ids;
  for (int i = 0; i < 150; ++i) {
    ids.push_back(client->Begin("PUT", "/big?n=1", {}, true));
    client->SendBody(ids.back(), std::string(300'000, 'v'), true);
  }
  for (const auto id : ids) {
    EXPECT_EQ(client->Await(id).status, 200);
  }
}

TEST_P(Http2Test, ARefusedOrLateRequestCostsItsOwnStreamOnly) {
  options_.idle_timeout = 500'000;
  Start();
  const auto client = Connect();
  EXPECT_EQ(client->Ask("POST", "/", {{"content-length", "3"}}, "four").status, 400);
  EXPECT_EQ(client->Ask("POST", "/", {{"content-length", "5"}}, "four").status, 400);
  EXPECT_EQ(client->Ask("POST", "/", {{"transfer-encoding", "chunked"}}, "four").status, 400);
  EXPECT_EQ(client->Await(client->Begin("POST", "/stream", {}, true)).status, 408);
  EXPECT_EQ(client->Ask("GET", "/").status, 200);
}

TEST_P(Http2Test, ARefusedStreamThatItsClientLeavesOpenEndsAfterAMoment) {
  options_.max_streams = 4;
  Start();
  const auto client = Connect();
  const auto id = client->Begin("POST", "/", {{"content-length", "2000000"}}, true);
  EXPECT_EQ(client->Await(id).status, 413);
  int status = 0;
  for (int i = 0; i < 600 && status == 0; ++i) {  // the one stream of this client is still taken
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    status = client->Ask("GET", "/").status;
  }
  EXPECT_EQ(status, 200);
}

// One client has a quarter of all.
TEST_P(Http2Test, StreamsBeyondTheLimitAreRefusedAndMayBeSentAgain) {
  options_.max_streams = 12;
  Start();
  const auto client = Connect();
  client->Begin("GET", "/hold");
  client->Begin("GET", "/hold");
  const auto third = client->Begin("GET", "/hold");
  EXPECT_EQ(client->Ask("GET", "/").status, 0);
  EXPECT_EQ(Connect()->Ask("GET", "/").status, 200);
  client->Cancel(third);
  EXPECT_EQ(client->Ask("GET", "/").status, 200);
}

TEST_P(Http2Test, AConnectionGetsOneStreamWhenOthersHoldAll) {
  options_.max_streams = 4;
  Start();
  std::vector<std::unique_ptr<TestClient>> others(4);
  for (auto& other : others) {
    other = Connect();
    other->Begin("GET", "/hold");
    EXPECT_EQ(other->Ask("GET", "/").status, 0);
  }
  EXPECT_EQ(Connect()->Ask("GET", "/").status, 200);
}

TEST_P(Http2Test, AStreamBeyondTheLimitDoesNotEndItsConnection) {
  options_.max_streams = 4;
  options_.head_timeout = 500'000;
  Start();
  const auto client = Connect();
  const auto held = client->Begin("GET", "/hold");
  EXPECT_EQ(client->Ask("GET", "/").status, 0);
  // A later preface has run out of time, so the refused head would have, too.
  EXPECT_TRUE(ConnectRaw()->SendRaw(kOpening.substr(0, 20)).ReadRaw().ends_with("<end>"));
  loop_.PostAndWait([this] { held_.at(0)->Send({}); });
  EXPECT_EQ(client->Await(held).status, 200);
}

TEST_P(Http2Test, AQueryHasAHundredParametersAndARefusedRequestIsFreed) {
  options_.idle_timeout = 500'000;
  Start();
  const auto client = Connect();
  EXPECT_EQ(client->Ask("GET", "/?" + std::string(5000, '&')).status, 400);
  std::string query;
  for (int i = 0; i < 100; ++i) {
    query += "a&";
  }
  EXPECT_EQ(client->Ask("GET", "/?" + query).status, 200);
  EXPECT_EQ(client->Ask("GET", "/?" + query + "a").status, 400);

  options_.is_streamed = [](const Request& /*request*/) { return true; };
  server_.reset();
  Start();
  const auto late = Connect();
  EXPECT_EQ(late->Await(late->Begin("POST", "/hold?" + query, {}, true)).status, 408);
  EXPECT_TRUE(Becomes([this] { return held_.at(0)->request().parameters.empty(); }));
}

TEST_P(Http2Test, ABadOrLatePrefaceOrHeadEndsItsConnectionOnly) {
  options_.head_timeout = 500'000;
  Start();
  const auto client = Connect();
  const std::string unfinished_head = "\0\0\1\1\0\0\0\0\1\x82"s;
  for (const std::string& bytes :
       {"PRI * HTTP/2.0\r\n\r\nGET / HTTP/1.1\r\n\r\n"s, kOpening + std::string(1000, '\xff'),
        kOpening.substr(0, 20), kOpening + kSettings + unfinished_head}) {
    EXPECT_TRUE(ConnectRaw()->SendRaw(bytes).ReadRaw().ends_with("<end>"));
  }
  EXPECT_EQ(client->Ask("GET", "/").status, 200);
}

TEST_P(Http2Test, APingIsAnsweredThoughThereIsNothingElseToSend) {
  Start();
  const auto client = ConnectRaw();
  client->SendRaw(kOpening + kSettings + kPing).ReadRaw(kPong);
  EXPECT_TRUE(client->SendRaw(kPing).ReadRaw(kPong).ends_with(kPong));
}

INSTANTIATE_TEST_SUITE_P(Ways, Http2Test, ::testing::Values(Way{true, false}, Way{true, true}),
                         NameOfWay);

/// The protocol alone. Its loop has stopped, so no timer runs.
class Http2PingTest : public ::testing::Test {
 protected:
  Http2PingTest() {
    loop_.Stop();
    protocol_->Receive(kOpening + kSettings);
    (void)Sent();
  }
  std::string Sent() {
    std::string frames;
    protocol_->Produce(1 << 20, &frames);
    return frames;
  }

  Loop loop_;
  ServerContext site_{&loop_, {}};
  ClientContext client_{&site_, [] {}};
  std::unique_ptr<Protocol> protocol_ = NewHttp2(&client_);
};

TEST_F(Http2PingTest, TheAnswerToAPingWaitsForOtherFramesAndComesOnce) {
  protocol_->Receive(kPing);
  EXPECT_EQ(Sent(), "");
  protocol_->Receive(kSettings);
  EXPECT_NE(Sent().find(kPong), std::string::npos);
  protocol_->Receive(kSettings);
  EXPECT_EQ(Sent().find(kPong), std::string::npos);
}

TEST_F(Http2PingTest, AFloodOfPingsEndsTheConnection) {
  for (int i = 0; i < 2'000 && !protocol_->finished(); ++i) {
    protocol_->Receive(kPing);
  }
  EXPECT_TRUE(protocol_->finished());
}

/// A request whose body has not arrived yet.
class Http2SlowBodyTest : public Http2PingTest {
 protected:
  Http2SlowBodyTest() {
    protocol_->Receive("\0\0\6\1\4\0\0\0\1\x83\x86\x84\1\1h"s);  // POST http://h/
    std::this_thread::sleep_for(std::chrono::milliseconds(2));   // The body has a later time.
    timeout_ = Loop::now() + site_.options.idle_timeout - 1;
  }
  void ReceiveBody(std::size_t bytes) {
    const std::string length = {'\0', static_cast<char>(bytes >> 8), static_cast<char>(bytes)};
    protocol_->Receive(length + "\0\0\0\0\0\1"s + std::string(bytes, 'v'));
  }
  bool IsRefusedAt(Micros now) {
    protocol_->CheckTimeouts(now);
    return Sent().find("did not come to its end") != std::string::npos;
  }

  Micros timeout_ =
      0;  // Counted from the head it has passed, but counted from the body it has not.
};

TEST_F(Http2SlowBodyTest, ABodyThatMakesProgressGetsMoreTimeUntilItStalls) {
  ReceiveBody(16 * 1024);
  EXPECT_FALSE(IsRefusedAt(timeout_));
  EXPECT_TRUE(IsRefusedAt(Loop::now() + site_.options.idle_timeout));
}

TEST_F(Http2SlowBodyTest, ATrickleGetsNoMoreTime) {
  ReceiveBody(16 * 1024 - 1);
  EXPECT_TRUE(IsRefusedAt(timeout_));
}

TEST_F(Http2SlowBodyTest, ProgressGivesNoMoreTimeWhileOthersWaitForTheMemory) {
  ClientContext other(&site_, [] {});
  MemoryBudget::Claim held(&client_.large_requests);
  MemoryBudget::Claim wanted(&other.large_requests);
  held.Set(site_.options.max_request_bytes / 2);
  wanted.Await(1, [] {});
  ReceiveBody(16 * 1024);
  EXPECT_TRUE(IsRefusedAt(timeout_));
}

// gRPC's clients close a silent connection, and their pings queue up behind the body.
TEST_F(Http2SlowBodyTest, TheServerAcknowledgesTheBytesOfASlowBodyOnce) {
  ReceiveBody(100);
  (void)Sent();
  protocol_->CheckTimeouts(Loop::now());
  EXPECT_EQ(Sent(), "\0\0\4\10\0\0\0\0\0\0\0\0\x64"s) << "a WINDOW_UPDATE of 100 bytes";
  protocol_->CheckTimeouts(Loop::now());
  EXPECT_EQ(Sent(), "");
}

// grpc-java takes a PING as a sign of life, but no WINDOW_UPDATE.
TEST_F(Http2SlowBodyTest, TheServerPingsEveryFiveSecondsWhileABodyArrives) {
  const Micros began = Loop::now();
  std::vector<int> pinged;
  for (int second = 5; second < 25; ++second) {
    if (second < 17) {
      ReceiveBody(100);
    }
    protocol_->CheckTimeouts(began + second * kSecond);
    if (Sent().find(kPing.substr(0, 9)) != std::string::npos) {
      pinged.push_back(second);
    }
  }
  EXPECT_EQ(pinged, (std::vector{5, 10, 15}));
}

}  // namespace
}  // namespace cairn::net::http::testing
