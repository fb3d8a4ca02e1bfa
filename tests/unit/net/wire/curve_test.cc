// The port with keys, against ZeroMQ's own implementation of the client's side.

#include "net/wire/curve.h"

#include <gtest/gtest.h>
#include <poll.h>

#include <functional>

#include "net/wire/endpoint.h"
#include "net/wire/zmq_io.h"
#include "net/zmtp/listener.h"
#include "tests/unit/net/ports.h"
#include "tests/unit/net/strangers.h"

namespace cairn::net {
namespace {

constexpr Listener::Limits kSmallPort = {.max_frame_bytes = std::size_t{2} << 20,
                                         .max_input_bytes = std::size_t{4} << 20,
                                         .max_unsent_bytes = std::size_t{8} << 20,
                                         .max_connections = 20};

class CurveTest : public ::testing::Test {
 protected:
  CurveTest() { Admit(false); }
  void Admit(bool plain) {
    auto admission = std::make_shared<Admission>();
    admission->own = server_;
    admission->known = {client_.public_key};
    admission->plain = plain;
    admission->sends_reason = true;
    listener_->SetAdmission(std::move(admission));
  }
  zmq::socket_t Dial(const std::optional<DialKeys>& keys,
                     std::optional<ConnectionWatch>* watch = nullptr) {
    return MakeDealer(context_, {.send_queue = 10, .max_frame_bytes = std::size_t{2} << 20},
                      "127.0.0.1", port_, keys, watch)
        .value();
  }
  [[nodiscard]] DialKeys Keys() const { return {client_, server_.public_key}; }

  /// Runs the port until `done`. Answers each message with the same bytes.
  [[nodiscard]] bool Until(const std::function<bool()>& done) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
    while (!done()) {
      if (std::chrono::steady_clock::now() > deadline) {
        return false;
      }
      pollfd item{listener_->descriptor(), POLLIN, 0};
      (void)poll(&item, 1, listener_->MayReceive() ? 0 : 1);
      listener_->Poll();
      listener_->Tick();
      for (auto next = listener_->Receive(); next != Listener::ReceiveResult::kNone;
           next = listener_->Receive()) {
        if (next == Listener::ReceiveResult::kMessage) {
          heard_ = listener_->body();
          key_ = listener_->key();
          ZmtpFrame frame;
          std::ranges::copy(heard_, frame.Allocate(heard_.size()));
          EXPECT_TRUE(listener_->Send(listener_->from(), std::move(frame), listener_->delimited()));
        } else if (next == Listener::ReceiveResult::kDenied) {
          ++denied_;
        }
      }
    }
    return true;
  }
  /// Says the words until they come back.
  std::string Echo(zmq::socket_t& socket, const std::string& words) {
    bool said = false;
    zmq::message_t answer;
    EXPECT_TRUE(Until([&] {
      zmq::message_t frame(words);
      said = said || TrySend(socket, frame);
      return TryReceive(socket, answer);
    }));
    return answer.to_string();
  }

  const keys::LinkKeys server_ = keys::NewLinkKeys();
  const keys::LinkKeys client_ = keys::NewLinkKeys();
  const std::uint16_t port_ = testing::FreePort();
  std::unique_ptr<Listener> listener_ =
      Listener::Open(kSmallPort, "127.0.0.1", port_, "port").value();
  zmq::context_t context_;
  std::string heard_;
  std::optional<keys::PublicKey> key_;
  int denied_ = 0;
};

TEST_F(CurveTest, AKnownKeyIsProvedAndMessagesOfAnySizePass) {
  zmq::socket_t socket = Dial(Keys());
  for (const std::size_t size : {0, 1, 200, 222, 223, 256, 70'000, 1 << 20}) {
    const std::string words(size, 'w');
    EXPECT_EQ(Echo(socket, words), words);
    EXPECT_EQ(heard_, words);
    EXPECT_EQ(key_, client_.public_key);
  }
}

TEST_F(CurveTest, ARequestWithItsEmptyFrameIsAnsweredWithOne) {
  zmq::socket_t socket(context_, zmq::socket_type::req);
  socket.set(zmq::sockopt::linger, 0);
  socket.set(zmq::sockopt::curve_serverkey, zmq::buffer(server_.public_key.bytes));
  socket.set(zmq::sockopt::curve_publickey, zmq::buffer(client_.public_key.bytes));
  socket.set(zmq::sockopt::curve_secretkey, zmq::buffer(client_.secret.bytes));
  socket.connect(Endpoint("127.0.0.1", port_));
  EXPECT_EQ(Echo(socket, "question"), "question");
}

// Attacks 1, 2, 4 and 5.
TEST_F(CurveTest, NobodyElseSendsAMessageAndEachLearnsWhy) {
  using Refusal = ConnectionWatch::Refusal;
  keys::LinkKeys borrowed = keys::NewLinkKeys();
  borrowed.public_key = client_.public_key;  // without its secret
  const std::vector<std::pair<std::optional<DialKeys>, Refusal>> strangers = {
      {std::nullopt, Refusal::kOwnKey},
      {DialKeys{keys::NewLinkKeys(), server_.public_key}, Refusal::kOwnKey},
      {DialKeys{borrowed, server_.public_key}, Refusal::kOwnKey},
      {DialKeys{client_, keys::NewLinkKeys().public_key}, Refusal::kServerKey},
  };
  for (const auto& [keys, expected] : strangers) {
    std::optional<ConnectionWatch> watch;
    zmq::socket_t socket = Dial(keys, &watch);
    Refusal refusal = Refusal::kNone;
    const int before = denied_;
    EXPECT_TRUE(Until([&] { return (refusal = watch->TakeRefusal()) != Refusal::kNone; }));
    EXPECT_EQ(refusal, expected);
    EXPECT_FALSE(EventsOf(socket).can_send);
    EXPECT_EQ(denied_, before + 1);
    zmq_socket_monitor(socket.handle(), nullptr, 0);
  }
  EXPECT_EQ(heard_, "");
}

TEST_F(CurveTest, APortWithoutKeysIsNoticed) {
  listener_->SetAdmission(nullptr);
  std::optional<ConnectionWatch> watch;
  zmq::socket_t socket = Dial(Keys(), &watch);
  auto refusal = ConnectionWatch::Refusal::kNone;
  EXPECT_TRUE(Until([&] {
    refusal = watch->TakeRefusal();
    return refusal != ConnectionWatch::Refusal::kNone;
  }));
  EXPECT_EQ(refusal, ConnectionWatch::Refusal::kNoKeys);
  zmq_socket_monitor(socket.handle(), nullptr, 0);
}

TEST_F(CurveTest, WhileKeysAreIntroducedBothKindsOfLinksWork) {
  Admit(true);
  zmq::socket_t plain = Dial(std::nullopt);
  zmq::socket_t with_key = Dial(Keys());
  EXPECT_EQ(Echo(plain, "plain"), "plain");
  EXPECT_EQ(key_, std::nullopt);
  EXPECT_EQ(Echo(with_key, "sealed"), "sealed");
  EXPECT_EQ(key_, client_.public_key);
  Admit(false);
  EXPECT_TRUE(Until([&] { return listener_->traffic().connections <= 1; }));
}

// Attacks 7 and 8.
TEST_F(CurveTest, ARoutingIdThatSomebodyElseHasIsOfNoUse) {
  for (const std::string& id : {std::string("twin"), std::string("\0zero", 5)}) {
    std::vector<zmq::socket_t> sockets;
    for (int i = 0; i < 2; ++i) {
      zmq::socket_t socket(context_, zmq::socket_type::dealer);
      socket.set(zmq::sockopt::linger, 0);
      // ZeroMQ's own sockets refuse an id that begins with a zero.
      (void)zmq_setsockopt(socket.handle(), ZMQ_ROUTING_ID, id.data(), id.size());
      socket.set(zmq::sockopt::curve_serverkey, zmq::buffer(server_.public_key.bytes));
      socket.set(zmq::sockopt::curve_publickey, zmq::buffer(client_.public_key.bytes));
      socket.set(zmq::sockopt::curve_secretkey, zmq::buffer(client_.secret.bytes));
      socket.connect(Endpoint("127.0.0.1", port_));
      sockets.push_back(std::move(socket));
    }
    for (const std::string words : {"first", "second"}) {
      EXPECT_EQ(Echo(sockets[0], words + " of 0"), words + " of 0");
      EXPECT_EQ(Echo(sockets[1], words + " of 1"), words + " of 1");
    }
  }
}

// Attack 21.
TEST_F(CurveTest, ARemovedKeyIsCutOffAtOnce) {
  zmq::socket_t socket = Dial(Keys());
  EXPECT_EQ(Echo(socket, "words"), "words");
  auto admission = std::make_shared<Admission>();
  admission->own = server_;
  listener_->SetAdmission(std::move(admission));
  EXPECT_EQ(listener_->traffic().connections, 0U);
}

// Attacks 15 and 16.
TEST_F(CurveTest, StrangersNeverTakeThePlaceOfWhoHasIntroducedHimself) {
  zmq::socket_t socket = Dial(Keys());
  EXPECT_EQ(Echo(socket, "before"), "before");
  std::vector<std::unique_ptr<testing::RawConnection>> strangers;
  for (std::size_t i = 0; i < 3 * kSmallPort.max_connections; ++i) {
    strangers.push_back(std::make_unique<testing::RawConnection>(port_));
    if (i % 2 == 0) {
      strangers.back()->Say(std::string("\xff\0\0\0\0\0\0\0\1\x7f\3\1", 12));
    }
    EXPECT_TRUE(Until([] { return true; }));
    listener_->Poll();
  }
  EXPECT_LE(listener_->traffic().connections, kSmallPort.max_connections);
  EXPECT_EQ(Echo(socket, "after"), "after");
  zmq::socket_t newcomer = Dial(Keys());
  EXPECT_EQ(Echo(newcomer, "new"), "new");
}

}  // namespace
}  // namespace cairn::net
