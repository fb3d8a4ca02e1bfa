// Connections that a listener opens itself, to another listener and to ZeroMQ's own implementation.

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <functional>

#include "net/wire/endpoint.h"
#include "net/wire/listener.h"
#include "net/wire/tcp.h"
#include "net/wire/zmq_io.h"
#include "tests/net/ports.h"

namespace cairn::net {
namespace {

constexpr Listener::Bounds kCallBounds = {.max_frame_bytes = std::size_t{4} << 20,
                                          .most_held = std::size_t{8} << 20,
                                          .most_unsent = std::size_t{64} << 20,
                                          .most_connections = 10};

class ListenerCallTest : public ::testing::Test {
 protected:
  struct Side {
    std::uint16_t port = testing::FreePort();
    std::unique_ptr<Listener> listener =
        Listener::Open(kCallBounds, "127.0.0.1", port, "port").value();
    std::string heard;
    Listener::Id from = 0;
    bool called = false;
    std::optional<keys::PublicKey> key;

    void Pump() {
      listener->Look();
      listener->Tend();
      for (auto next = listener->Receive(); next != Listener::Next::kNone;
           next = listener->Receive()) {
        if (next == Listener::Next::kMessage) {
          heard = listener->body();
          from = listener->from();
          called = listener->called();
          key = listener->key();
        }
      }
    }
    bool Say(Listener::Id to, const std::string& words) const {
      ZmtpFrame frame;
      std::ranges::copy(words, frame.Allocate(words.size()));
      return listener->Send(to, std::move(frame), false);
    }
  };

  [[nodiscard]] bool Until(const std::function<bool()>& done) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
    while (!done()) {
      if (std::chrono::steady_clock::now() > deadline) {
        return false;
      }
      caller_.Pump();
      if (answers_) {
        called_.Pump();
      }
    }
    return true;
  }
  Listener::Id Call(const std::optional<DialKeys>& keys = std::nullopt) {
    return caller_.listener->Call("127.0.0.1", called_.port, keys);
  }
  void Admit(const keys::PublicKey& known) {
    auto admission = std::make_shared<Admission>();
    admission->own = own_;
    admission->known = {known};
    called_.listener->SetAdmission(std::move(admission));
  }
  /// Whether the call ends without ever having been open.
  [[nodiscard]] bool IsRefused(const std::optional<DialKeys>& keys) {
    const Listener::Id id = Call(keys);
    bool opened = false;
    return id != 0 && Until([&] {
             opened = opened || caller_.listener->IsOpen(id);
             return !caller_.listener->Has(id);
           }) &&
           !opened;
  }

  Side caller_;
  Side called_;
  bool answers_ = true;
  const keys::LinkKeys own_ = keys::NewLinkKeys();     // of the called side
  const keys::LinkKeys client_ = keys::NewLinkKeys();  // of the caller
};

TEST_F(ListenerCallTest, MessagesOfAnySizePassInBothDirectionsWithAndWithoutKeys) {
  for (const bool sealed : {false, true}) {
    if (sealed) {
      Admit(client_.public_key);
    }
    const Listener::Id id =
        Call(sealed ? std::optional(DialKeys{client_, own_.public_key}) : std::nullopt);
    ASSERT_TRUE(Until([&] { return caller_.listener->IsOpen(id); }));
    for (const std::size_t size : {1, 222, 255, 256, 70'000, 3'000'000}) {
      const std::string words(size, sealed ? 's' : 'p');
      ASSERT_TRUE(caller_.Say(id, words));
      ASSERT_TRUE(Until([&] { return called_.heard == words; }));
      EXPECT_EQ(called_.key, sealed ? std::optional(client_.public_key) : std::nullopt);
      EXPECT_FALSE(called_.called);
    }
    ASSERT_TRUE(called_.Say(called_.from, "answer"));
    ASSERT_TRUE(Until([&] { return caller_.heard == "answer"; }));
    EXPECT_EQ(caller_.from, id);
    EXPECT_TRUE(caller_.called);
    EXPECT_EQ(caller_.listener->traffic().connections, 0U) << "nobody has connected to the caller";
    caller_.heard.clear();
    caller_.listener->Close(id);
    EXPECT_FALSE(caller_.Say(id, "closed"));
  }
}

// Attacks 1, 2, 4 and 5, seen from the side that connects: it never sends to a stranger.
TEST_F(ListenerCallTest, WhoeverLacksTheRightKeyIsNoPartner) {
  EXPECT_TRUE(IsRefused(DialKeys{client_, own_.public_key})) << "the called side has no keys";
  Admit(client_.public_key);
  EXPECT_TRUE(IsRefused(std::nullopt));
  EXPECT_TRUE(IsRefused(DialKeys{client_, client_.public_key})) << "another server's key";
  EXPECT_TRUE(IsRefused(DialKeys{keys::NewLinkKeys(), own_.public_key})) << "an unknown key";
  keys::LinkKeys borrowed = keys::NewLinkKeys();
  borrowed.public_key = client_.public_key;  // without its secret
  EXPECT_TRUE(IsRefused(DialKeys{borrowed, own_.public_key}));
}

// Attack 1: unlike a listener without keys, an impostor does not hang up.
TEST_F(ListenerCallTest, ACallerWithKeysLeavesAServerThatOffersNone) {
  const int port = ListenAt("127.0.0.1", called_.port = testing::FreePort(), "port").value();
  const Listener::Id id = Call(DialKeys{client_, own_.public_key});
  int fd = -1;
  ASSERT_TRUE(Until([&] { return (fd = ::accept(port, nullptr, nullptr)) >= 0; }));
  const std::string greeting = ZmtpGreeting();
  ASSERT_EQ(::send(fd, greeting.data(), greeting.size(), 0), ssize_t(greeting.size()));
  EXPECT_TRUE(Until([&] { return caller_.listener->IsOpen(id) || !caller_.listener->Has(id); }));
  EXPECT_FALSE(caller_.listener->Has(id));
  ::close(fd);
  ::close(port);
}

TEST_F(ListenerCallTest, WhereNobodyListensOrAnswersTheConnectionEnds) {
  EXPECT_EQ(caller_.listener->Call("no address", 1, std::nullopt), 0U);
  const Listener::Id vain = caller_.listener->Call("127.0.0.1", testing::FreePort(), std::nullopt);
  EXPECT_TRUE(Until([&] { return !caller_.listener->Has(vain); }));
  const Listener::Id id = Call();
  ASSERT_TRUE(Until([&] { return caller_.listener->IsOpen(id); }));
  answers_ = false;  // like a process behind a cut cable: the kernel still has the connection
  EXPECT_TRUE(Until([&] { return !caller_.listener->Has(id); }));
}

TEST_F(ListenerCallTest, AConnectionThatHasNothingToSayStaysOpen) {
  Admit(client_.public_key);
  for (const bool sealed : {true, false}) {
    if (!sealed) {
      called_.listener->SetAdmission(nullptr);
    }
    const Listener::Id id =
        Call(sealed ? std::optional(DialKeys{client_, own_.public_key}) : std::nullopt);
    ASSERT_TRUE(Until([&] { return caller_.listener->IsOpen(id); }));
    const std::uint64_t before = caller_.listener->traffic().received;
    const auto answered = [&] { return caller_.listener->traffic().received > before; };
    ASSERT_TRUE(Until([&] { return answered() || !caller_.listener->Has(id); }));
    EXPECT_TRUE(answered() && caller_.listener->IsOpen(id)) << "a ping has its answer";
    // Also while the owner is held up.
    ASSERT_TRUE(caller_.listener->IsOpen(id));
    const std::uint64_t then = caller_.listener->traffic().received;
    caller_.listener->StayAlive();
    ASSERT_TRUE(Until(
        [&] { return caller_.listener->traffic().received > then || !caller_.listener->Has(id); }));
    EXPECT_TRUE(caller_.listener->IsOpen(id));
  }
}

TEST_F(ListenerCallTest, WhoeverTakesWhatHeIsSentSlowlyIsStillThere) {
  const int port = ListenAt("127.0.0.1", called_.port = testing::FreePort(), "port").value();
  const Listener::Id id = Call();
  int fd = -1;
  ASSERT_TRUE(Until([&] { return (fd = ::accept(port, nullptr, nullptr)) >= 0; }));
  const std::string greeting = ZmtpGreeting();
  ASSERT_EQ(::send(fd, greeting.data(), greeting.size(), 0), ssize_t(greeting.size()));
  ASSERT_TRUE(Until([&] { return caller_.listener->IsOpen(id); }));
  const std::string much(std::size_t{40} << 20, 'm');
  ASSERT_TRUE(caller_.Say(id, much));
  std::string some(much.size() / 50, '\0');
  std::size_t taken = 0;
  auto next = std::chrono::steady_clock::now();
  EXPECT_TRUE(Until([&] {
    if (const auto now = std::chrono::steady_clock::now(); now >= next) {
      next = now + std::chrono::milliseconds(100);
      const ssize_t count = ::recv(fd, some.data(), some.size(), MSG_DONTWAIT);
      taken += count > 0 ? static_cast<std::size_t>(count) : 0;
    }
    return taken >= much.size() || !caller_.listener->Has(id);
  }));
  EXPECT_GE(taken, much.size());
  ::close(fd);
  ::close(port);
}

TEST_F(ListenerCallTest, ZeroMqsOwnSocketsAnswerACallWithAndWithoutKeys) {
  zmq::context_t context;
  for (const bool sealed : {false, true}) {
    zmq::socket_t router(context, zmq::socket_type::router);
    router.set(zmq::sockopt::linger, 0);
    if (sealed) {
      router.set(zmq::sockopt::curve_server, true);
      router.set(zmq::sockopt::curve_secretkey, zmq::buffer(own_.secret.bytes));
    }
    const std::uint16_t port = testing::FreePort();
    router.bind(Endpoint("127.0.0.1", port));
    const Listener::Id id = caller_.listener->Call(
        "127.0.0.1", port,
        sealed ? std::optional(DialKeys{client_, own_.public_key}) : std::nullopt);
    ASSERT_TRUE(Until([&] { return caller_.listener->IsOpen(id); }));
    const std::string words(100'000, 'w');
    ASSERT_TRUE(caller_.Say(id, words));
    zmq::message_t sender;
    zmq::message_t body;
    ASSERT_TRUE(Until([&] { return TryReceive(router, sender); }));
    ASSERT_TRUE(TryReceive(router, body));
    EXPECT_EQ(body.to_string(), words);
    zmq::message_t answer(std::string_view("answer"));
    ASSERT_TRUE(TrySend(router, sender, true) && TrySend(router, answer));
    EXPECT_TRUE(Until([&] { return caller_.heard == "answer"; }));
    caller_.heard.clear();
  }
}

}  // namespace
}  // namespace cairn::net
