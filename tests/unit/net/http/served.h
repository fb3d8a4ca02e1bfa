#pragma once
// A server with a few routes, for tests of the transport.

#include <gtest/gtest.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <filesystem>
#include <memory>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "net/http/server.h"
#include "tests/unit/net/http/test_client.h"
#include "tests/unit/net/ports.h"

namespace cairn::net::http::testing {

/// /hold keeps the exchange, /throw throws, /big?n= sends so many bytes at once, /pieces?n= sends so many
/// MiB as there is room, /stream sends a streamed body back. Other paths send the method and the body.
class Served : public ::testing::TestWithParam<Way> {
 protected:
  static constexpr std::size_t kPiece = 1 << 20;

  Served() {
    std::filesystem::create_directories(folder_);
    options_.host = "127.0.0.1";
    options_.port = net::testing::FreePort();
    options_.warn = [this](const std::string& line) { warnings_.push_back(line); };
    options_.is_streamed = [](const Request& request) { return request.path == "/stream"; };
    options_.handler = [this](const ExchangePtr& exchange) { Serve(exchange); };
    if (GetParam().tls) {
      options_.tls = [identity = LoadTlsIdentity(WriteCertificate(folder_ + "/first")).value()] {
        return identity;
      };
    }
  }
  ~Served() override {
    server_.reset();
    loop_.Stop();
    std::filesystem::remove_all(folder_);
  }

  Server& Start() {
    server_ = std::make_unique<Server>(&loop_, options_);
    return *server_;
  }
  [[nodiscard]] std::unique_ptr<TestClient> Connect() const {
    return std::make_unique<TestClient>(options_.port, GetParam());
  }
  /// Waits until the condition holds on the loop's thread.
  [[nodiscard]] bool Becomes(const std::function<bool()>& condition) {
    bool holds = false;
    for (int i = 0; i < 60'000 && !holds; ++i) {
      loop_.PostAndWait([&] { holds = condition(); });
      std::this_thread::sleep_for(std::chrono::milliseconds(holds ? 0 : 1));
    }
    return holds;
  }

  void Serve(const ExchangePtr& exchange) {
    last_ = exchange->request();
    exchange->OnCancel([this] { ++gone_; });
    const std::size_t count = std::stoul(last_.Parameter("n").value_or("0"));
    if (last_.path == "/hold") {
      held_.push_back(exchange);
    } else if (last_.path == "/throw") {
      throw std::runtime_error("broken");
    } else if (last_.path == "/big") {
      exchange->Send({.body = std::string(count, 'b')});
    } else if (last_.path == "/pieces") {
      exchange->Begin({.type = "text/plain"});
      SendPieces(exchange, count);
    } else if (last_.path == "/stream") {
      exchange->OnBody([exchange](std::string_view piece, bool last) {
        exchange->Begin({});
        exchange->Write(std::string(piece));
        exchange->Release(piece.size());
        if (last) {
          exchange->End({{"outcome", "fine"}});
        }
      });
    } else {
      exchange->Send({.type = "text/plain",
                      .body = last_.method + " " + last_.body,
                      .headers = {{"Cache-Control", "no-store"}}});
    }
  }

  void SendPieces(const ExchangePtr& exchange, std::size_t left) {
    if (left == 0) {
      return exchange->End({{"outcome", "fine"}});
    }
    exchange->WhenWritable(kPiece, [this, exchange, left] {
      ++pieces_;
      exchange->Write(std::string(kPiece, static_cast<char>('a' + left % 26)));
      SendPieces(exchange, left - 1);
    });
  }

  const std::string folder_ = ::testing::TempDir() + "cairn-http-" + std::to_string(::getpid());
  Loop loop_;
  ServerOptions options_;
  std::vector<std::string> warnings_;
  // These belong to the loop's thread.
  Request last_;
  std::vector<ExchangePtr> held_;
  std::atomic<int> gone_ = 0;
  std::atomic<int> pieces_ = 0;
  std::unique_ptr<Server> server_;
};

inline std::string NameOfWay(const ::testing::TestParamInfo<Way>& info) {
  return std::string(info.param.http2 ? "Http2" : "Http1") + (info.param.tls ? "Tls" : "Clear");
}

}  // namespace cairn::net::http::testing
