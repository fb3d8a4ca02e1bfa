#include "net/grpc/call.h"

#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "net/http/server.h"
#include "tests/unit/net/grpc/grpc_client.h"
#include "tests/unit/net/ports.h"

namespace cairn::net::grpc {
namespace {

using testing::GrpcClient;

constexpr std::size_t kMostTestBytes = 100'000;

/// What the receivers of a test have done.
struct Tally {
  std::atomic<int> sent = 0;
  std::atomic<int> cancelled = 0;
  std::vector<Message> kept;  // the loop's
};

/// Sends each message back, and ends the call when the client has. Other paths:
///   /many    answers with ten thousand copies, each after there was room
///   /pieces  answers with one message of a hundred copies, each after there was room
///   /short, /long  state a length, and send less or more
///   /idle    allows a late first message
///   /keep    keeps the messages, and answers nothing
class Echo final : public Receiver {
 public:
  Echo(std::shared_ptr<Call> call, Tally* tally) : call_(std::move(call)), tally_(tally) {
    if (path_ == "/idle") {
      call_->AllowIdleStart();
    }
  }

  void Receive(Message message) override {
    if (path_ == "/many") {
      Repeat(message.bytes, 10'000);
    } else if (path_ == "/pieces") {
      call_->Begin(100 * message.bytes.size());
      Repeat(message.bytes, 100);
    } else if (path_ == "/short" || path_ == "/long") {
      call_->Begin(path_ == "/short" ? message.bytes.size() + 1 : message.bytes.size() - 1);
      call_->Write(message.bytes);
    } else if (path_ == "/keep") {
      tally_->kept.push_back(std::move(message));
    } else {
      call_->Send(message.bytes);
    }
  }
  void ReceiveEnd() override {
    if (path_ != "/keep") {
      call_->End({});
    }
  }
  void Cancel() override { ++tally_->cancelled; }

 private:
  void Repeat(const std::string& bytes, int left) {
    if (left > 0) {
      ++tally_->sent;
      path_ == "/many" ? call_->Send(bytes) : call_->Write(bytes);
      call_->WhenWritable([this, bytes, left] { Repeat(bytes, left - 1); });
    }
  }

  const std::shared_ptr<Call> call_;
  const std::string path_ = call_->request().path;
  Tally* const tally_;
};

class GrpcCallTest : public ::testing::Test {
 protected:
  ~GrpcCallTest() override {
    server_->Stop();
    loop_.PostAndWait([this] { tally_.kept.clear(); });
    loop_.Stop();
  }

  std::uint16_t Start() {
    options_.host = "127.0.0.1";
    options_.port = net::testing::FreePort();
    options_.is_streamed = IsCall;
    options_.warn = [](const std::string& line) { ADD_FAILURE() << line; };
    options_.handler = [this](const http::ExchangePtr& exchange) {
      Call::Serve(&loop_, exchange, kMostTestBytes,
                  [this](const std::shared_ptr<Call>& call) -> std::shared_ptr<Receiver> {
                    if (call->request().path == "/refused") {
                      call->End({5, "100 % not found: \xc3\xa4"});
                      return nullptr;
                    }
                    return std::make_shared<Echo>(call, &tally_);
                  });
    };
    server_.emplace(&loop_, options_);
    return options_.port;
  }
  static bool IsOver(const GrpcClient::Reply& reply) {
    return !reply.code.empty() || reply.is_reset;
  }
  static bool HasOne(const GrpcClient::Reply& reply) { return !reply.messages.empty(); }

  http::Loop loop_;
  Tally tally_;
  http::ServerOptions options_;
  std::optional<http::Server> server_;
};

TEST(GrpcRequestTest, ACallIsAPostOverHttp2WithTheContentTypeOfGrpc) {
  const auto is_call = [](const char* method, const char* type, int version) {
    return IsCall({.method = method, .headers = {{"content-type", type}}, .version = version});
  };
  EXPECT_TRUE(is_call("POST", "application/grpc", 20));
  EXPECT_TRUE(is_call("POST", "application/grpc+proto", 20));
  EXPECT_FALSE(is_call("POST", "application/grpc-web", 20));
  EXPECT_FALSE(is_call("POST", "application/json", 20));
  EXPECT_FALSE(is_call("POST", "application/grpc", 11));
  EXPECT_FALSE(is_call("GET", "application/grpc", 20));
}

TEST_F(GrpcCallTest, AReplyHasMessagesAndAStatus) {
  GrpcClient client(Start());
  const GrpcClient::Reply reply = client.Call("/echo", "hello");
  EXPECT_EQ(reply.http_status, "200");
  EXPECT_EQ(reply.code, "0");
  EXPECT_EQ(reply.messages, std::vector<std::string>{"hello"});
  EXPECT_EQ(client.Call("/echo", "").messages, std::vector<std::string>{""});
}

// As etcdctl does for calls to one member.
TEST_F(GrpcCallTest, AClientMayNameTheServerByItsUrl) {
  GrpcClient client(Start());
  EXPECT_EQ(client.Call("/echo", "hello", {}, "http://localhost:2379").code, "0");
}

TEST_F(GrpcCallTest, AStatusKeepsItsText) {
  GrpcClient client(Start());
  const GrpcClient::Reply reply = client.Call("/refused", "hello");
  EXPECT_EQ(reply.code, "5");
  EXPECT_EQ(reply.text, "100 %25 not found: %C3%A4");
}

// Together they exceed the window, so the call must release what it has served.
TEST_F(GrpcCallTest, MessagesOfAnySizeArriveWholeAndInOrder) {
  GrpcClient client(Start());
  const std::int32_t call = client.Begin("/echo");
  std::vector<std::string> sent;
  std::string bytes;
  for (int i = 0; i < 25; ++i) {
    for (const std::size_t size : {0, 1, 100'000, 16'384, 5}) {
      bytes += Frame(sent.emplace_back(size, static_cast<char>('a' + i)));
    }
  }
  for (std::size_t i = 0; i < bytes.size(); i += 9'973) {
    client.Send(call, bytes.substr(i, 9'973));
  }
  client.EndRequest(call);
  EXPECT_TRUE(client.Await(call, IsOver).messages == sent);
}

TEST_F(GrpcCallTest, ABadMessageEndsItsCallAlone) {
  GrpcClient client(Start());
  EXPECT_EQ(client.Call("/echo", std::string(kMostTestBytes + 1, 'a')).code, "8");
  const std::int32_t compressed = client.Begin("/echo");
  client.Send(compressed, std::string("\1\0\0\0\1a", 6));
  EXPECT_EQ(client.Await(compressed, IsOver).code, "12");
  const std::int32_t cut = client.Begin("/echo");
  client.Send(cut, Frame("hello").substr(0, 7));
  client.EndRequest(cut);
  EXPECT_EQ(client.Await(cut, IsOver).code, "13");
  client.Ping();
  EXPECT_EQ(tally_.cancelled, 3);
  EXPECT_EQ(client.Call("/echo", "hello").code, "0");
}

TEST_F(GrpcCallTest, TheTimeoutEndsACallAndCancelsItsReceiver) {
  GrpcClient client(Start());
  EXPECT_EQ(client.Call("/keep", "hello", {{"grpc-timeout", "20m"}}).code, "4");
  client.Ping();
  EXPECT_EQ(tally_.cancelled, 1);
  EXPECT_EQ(client.Call("/echo", "hello", {{"grpc-timeout", "0m"}}).code, "4");
  EXPECT_EQ(client.Call("/echo", "hello", {{"grpc-timeout", "soon"}}).code, "13");
  EXPECT_EQ(client.Call("/echo", "hello", {{"grpc-timeout", "99999999H"}}).code, "0");
}

TEST_F(GrpcCallTest, AResetOrAClosedConnectionCancelsTheReceiver) {
  GrpcClient client(Start());
  const std::int32_t call = client.Begin("/echo");
  client.Ping();
  client.Reset(call);
  client.Ping();
  EXPECT_EQ(tally_.cancelled, 1);
  {
    GrpcClient other(options_.port);
    other.Begin("/echo");
    other.Ping();
  }
  for (int i = 0; i < 1'000 && tally_.cancelled < 2; ++i) {
    client.Ping();
  }
  EXPECT_EQ(tally_.cancelled, 2);
}

TEST_F(GrpcCallTest, AReceiverHoldsFewMessagesAndGetsTheRestLater) {
  GrpcClient client(Start());
  client.Send(client.Begin("/keep"), std::string(200 * kPrefixBytes, '\0'));
  std::vector<std::size_t> held;
  for (int i = 0; i < 5; ++i) {
    client.Ping();
    loop_.PostAndWait([&] { held.push_back(std::exchange(tally_.kept, {}).size()); });
  }
  EXPECT_EQ(held, (std::vector<std::size_t>{64, 64, 64, 8, 0}));
}

TEST_F(GrpcCallTest, AClientThatDoesNotReadIsOwedLittle) {
  GrpcClient client(Start());
  const std::int32_t call = client.Begin("/many");
  client.Pause(call);
  client.Send(call, Frame(std::string(50'000, 'a')));
  for (int i = 0; i < 20; ++i) {
    EXPECT_EQ(client.Call("/echo", "hello").code, "0");
  }
  EXPECT_LT(tally_.sent, 5);
}

TEST_F(GrpcCallTest, AMessageGoesInPiecesUnderFlowControl) {
  GrpcClient client(Start());
  const std::int32_t call = client.Begin("/pieces");
  client.Pause(call);
  client.Send(call, Frame(std::string(50'000, 'a')));
  client.Ping();
  EXPECT_LT(tally_.sent, 5);
  client.Resume(call);
  EXPECT_TRUE(client.Await(call, HasOne).messages.at(0) == std::string(5'000'000, 'a'));
}

TEST_F(GrpcCallTest, AMessageThatMissesItsStatedLengthResetsTheStream) {
  GrpcClient client(Start());
  for (const char* const path : {"/short", "/long"}) {
    const GrpcClient::Reply reply = client.Call(path, "hello");
    EXPECT_TRUE(reply.is_reset && reply.messages.empty() && reply.code.empty()) << path;
  }
  EXPECT_EQ(client.Call("/echo", "hello").code, "0");
}

TEST_F(GrpcCallTest, AClientThatKeepsTheServerWaitingLosesTheStreamAndKeepsItsConnection) {
  options_.idle_timeout = kSecond / 2;
  GrpcClient client(Start());
  const std::int32_t quiet = client.Begin("/echo");
  client.Send(quiet, Frame("hello"));
  const std::int32_t slow = client.Begin("/echo");
  client.Send(slow, Frame("hello").substr(0, 7));
  const std::int32_t unread = client.Begin("/many");
  client.Pause(unread);
  client.Send(unread, Frame(std::string(50'000, 'a')));
  const auto has_head = [](const GrpcClient::Reply& reply) { return !reply.http_status.empty(); };
  EXPECT_EQ(client.Await(slow, has_head).http_status, "408");
  EXPECT_TRUE(client.Await(unread, IsOver).is_reset);
  client.EndRequest(quiet);
  EXPECT_EQ(client.Await(quiet, IsOver).code, "0");
}

TEST_F(GrpcCallTest, OnlyAStreamThatAllowsItMayWaitForItsFirstMessage) {
  options_.idle_timeout = kSecond / 2;
  GrpcClient client(Start());
  const std::int32_t idle = client.Begin("/idle");
  const std::int32_t late = client.Begin("/echo");
  const auto has_head = [](const GrpcClient::Reply& reply) { return !reply.http_status.empty(); };
  EXPECT_EQ(client.Await(late, has_head).http_status, "408");
  client.Send(idle, Frame("hello"));
  client.EndRequest(idle);
  EXPECT_EQ(client.Await(idle, IsOver).code, "0");
}

TEST_F(GrpcCallTest, AServerThatStopsSendsGoAwayAndCancelsItsCalls) {
  GrpcClient client(Start());
  const std::int32_t call = client.Begin("/echo");
  client.Send(call, Frame("a"));
  client.Await(call, HasOne);
  server_->Stop();
  EXPECT_TRUE(client.EndsWithGoAway());
  EXPECT_EQ(tally_.cancelled, 1);
}

}  // namespace
}  // namespace cairn::net::grpc
