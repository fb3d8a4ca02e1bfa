#include "net/peers/dealer.h"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <memory>
#include <string>

#include "net/peers/multipart.h"
#include "tests/unit/net/ports.h"

namespace cairn::net {
namespace {

/// A dealer that has begun to send a multipart message to a peer that has stopped reading.
class StalledDealerTest : public ::testing::Test {
 protected:
  void Stall() {
    // Each round has its own port, because a closed dealer may still connect again.
    const int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const std::uint16_t port = testing::BindToAny(listener);
    const timeval timeout{.tv_sec = 60, .tv_usec = 0};  // The accepted socket inherits it.
    ASSERT_EQ(setsockopt(listener, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout), 0);
    ASSERT_EQ(listen(listener, 1), 0);
    dealer_ = Dealer::Open(sockets_.get(), "127.0.0.1", port, std::nullopt).value();
    peer_ = accept(listener, nullptr, nullptr);
    close(listener);
    std::string handshake("\xff\0\0\0\0\0\0\0\1\x7f\3\1NULL", 16);
    handshake.resize(64);
    handshake.append("\4\x1c\5READY\x0bSocket-Type\0\0\0\6ROUTER", 30);
    ASSERT_EQ(write(peer_, handshake.data(), handshake.size()), std::ssize(handshake));
    zmq::pollitem_t writable{dealer_->socket().get().handle(), 0, ZMQ_POLLOUT, 0};
    ASSERT_EQ(zmq::poll(&writable, 1, std::chrono::seconds(timeout.tv_sec)), 1);
    zmq::message_t frame(kMaxPeerFrameBytes / 4);  // more than the kernel's buffers hold
    ASSERT_TRUE(SendInParts(&dealer_->socket(), frame));
    std::array<char, 1000> first{};
    ASSERT_EQ(recv(peer_, first.data(), first.size(), MSG_WAITALL), std::ssize(first));
  }

  std::unique_ptr<SocketSet> sockets_ = SocketSet::Open().value();
  std::unique_ptr<Dealer> dealer_;
  int peer_ = -1;
};

// Without a linger time, libzmq aborts in one of the first rounds.
TEST_F(StalledDealerTest, BothEndsMayCloseAtOnce) {
  for (int round = 0; round < 100; ++round) {
    ASSERT_NO_FATAL_FAILURE(Stall());
    dealer_.reset();
    const auto until = std::chrono::steady_clock::now() + std::chrono::microseconds(3 * round);
    while (std::chrono::steady_clock::now() < until) {
    }
    EXPECT_EQ(close(peer_), 0);
  }
}

TEST_F(StalledDealerTest, TheSocketsCloseAlthoughThePeerReadsNothing) {
  ASSERT_NO_FATAL_FAILURE(Stall());
  dealer_.reset();
  sockets_.reset();
  std::size_t received = 0;
  std::array<char, 1 << 16> buffer{};
  for (ssize_t got = 0; (got = read(peer_, buffer.data(), buffer.size())) > 0;) {
    received += static_cast<std::size_t>(got);
  }
  EXPECT_LT(received, kMaxPeerFrameBytes / 5) << "the rest of the message is dropped";
  close(peer_);
}

}  // namespace
}  // namespace cairn::net
