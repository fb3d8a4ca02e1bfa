#pragma once
// Strangers: connections that belong to no node and no client of cairn, and send arbitrary data.

#include <gtest/gtest.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <string>
#include <vector>

#include "net/wire/zmq_io.h"
#include "tests/unit/net/ports.h"

namespace cairn::net::testing {

/// A TCP connection that sends arbitrary bytes.
class RawConnection {
 public:
  explicit RawConnection(std::uint16_t port) : fd_(socket(AF_INET, SOCK_STREAM, 0)) {
    const sockaddr_in address = Loopback(port);
    EXPECT_EQ(connect(fd_, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  }
  ~RawConnection() { close(fd_); }
  RawConnection(const RawConnection&) = delete;
  RawConnection& operator=(const RawConnection&) = delete;

  /// Ignores errors, because the other side may close the connection at any time.
  void Say(const std::string& bytes) { (void)send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL); }
  /// Returns whether the first 256 bytes from the other side contain the text.
  [[nodiscard]] bool HasReceived(std::string_view text) const {
    std::string bytes(256, '\0');
    return recv(fd_, bytes.data(), bytes.size(), MSG_PEEK | MSG_DONTWAIT) > 0 &&
           bytes.find(text) != std::string::npos;
  }
  /// Whether the other side has closed the connection.
  [[nodiscard]] bool Ended() const {
    pollfd item{fd_, POLLRDHUP, 0};
    return poll(&item, 1, 0) > 0;
  }

 private:
  int fd_;
};

/// A ZeroMQ socket that sends arbitrary frames.
class Stranger {
 public:
  explicit Stranger(std::uint16_t port, zmq::socket_type type = zmq::socket_type::dealer)
      : socket_(context_, type) {
    socket_.set(zmq::sockopt::linger, 0);
    socket_.set(zmq::sockopt::sndhwm, 0);
    socket_.connect("tcp://127.0.0.1:" + std::to_string(port));
  }
  void Say(const std::vector<std::string>& frames) {
    for (std::size_t i = 0; i < frames.size(); ++i) {
      zmq::message_t frame(frames[i]);
      EXPECT_TRUE(TrySend(socket_, frame, i + 1 < frames.size()));
    }
  }
  zmq::socket_t& socket() { return socket_; }

 private:
  zmq::context_t context_;
  zmq::socket_t socket_;
};

}  // namespace cairn::net::testing
