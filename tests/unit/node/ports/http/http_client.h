#pragma once
// A client that sends bytes to a server and reads what comes, without knowing HTTP.

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <array>
#include <string>

#include "tests/unit/net/ports.h"

namespace cairn::ports::testing {

class HttpClient {
 public:
  explicit HttpClient(std::uint16_t port) : fd_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    const sockaddr_in address = net::testing::Loopback(port);
    EXPECT_EQ(::connect(fd_, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
    const timeval patience{30, 0};  // ends a broken run only
    ::setsockopt(fd_, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  }
  ~HttpClient() { ::close(fd_); }
  HttpClient(const HttpClient&) = delete;
  HttpClient& operator=(const HttpClient&) = delete;

  HttpClient& Send(const std::string& bytes) {
    (void)::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    return *this;
  }
  /// Reads until the text has come, or the connection ends.
  std::string ReadUntil(const std::string& text) {
    std::string all;
    std::array<char, 4096> buffer;
    while (all.find(text) == std::string::npos) {
      const ssize_t count = ::recv(fd_, buffer.data(), buffer.size(), 0);
      if (count <= 0) {
        return all + "<end>";
      }
      all.append(buffer.data(), static_cast<std::size_t>(count));
    }
    return all;
  }
  std::string ReadAll() { return ReadUntil("no server says this"); }
  /// The bytes that the kernel keeps for this client before the server's writes fail.
  void KeepLittle() const {
    const int bytes = 1;
    ::setsockopt(fd_, SOL_SOCKET, SO_RCVBUF, &bytes, sizeof bytes);
  }

 private:
  int fd_;
};

/// The reply to one request, with its head.
inline std::string Get(std::uint16_t port, const std::string& path,
                       const std::string& headers = "") {
  return HttpClient(port)
      .Send("GET " + path + " HTTP/1.1\r\nHost: 127.0.0.1:" + std::to_string(port) +
            "\r\nConnection: close\r\n" + headers + "\r\n")
      .ReadAll();
}
inline std::string Post(std::uint16_t port, const std::string& path, const std::string& body,
                        const std::string& headers = "") {
  return HttpClient(port)
      .Send("POST " + path + " HTTP/1.1\r\nHost: 127.0.0.1:" + std::to_string(port) +
            "\r\nConnection: close\r\nContent-Length: " + std::to_string(body.size()) + "\r\n" +
            headers + "\r\n" + body)
      .ReadAll();
}

}  // namespace cairn::ports::testing
