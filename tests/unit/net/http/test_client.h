#pragma once
// A client for tests that speaks either version of HTTP, in the clear or under TLS. It can also send
// what no library would. It reads only while a test waits for something.

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "base/keys/tls_files.h"
#include "net/http/message.h"

struct nghttp2_session;
struct ssl_st;

namespace cairn::net::http::testing {

struct Way {
  bool http2 = false;
  bool tls = false;
};

/// Writes a new key and a certificate that it signs itself, valid for so many days from now.
[[nodiscard]] keys::TlsFiles WriteCertificate(const std::string& stem, int days = 1);

class TestClient {
 public:
  struct Answer {
    int status = 0;
    bool was_asked_for_body = false;
    std::map<std::string, std::string> headers = {};  ///< Names in lower case.
    std::string body = {};
    std::map<std::string, std::string> trailers = {};
    bool complete = false;
    bool over = false;  ///< Complete, reset, or the connection has ended.
  };
  using Id = std::int32_t;

  TestClient(std::uint16_t port, Way way);
  ~TestClient();
  TestClient(const TestClient&) = delete;
  TestClient& operator=(const TestClient&) = delete;

  /// Sends a head. Over HTTP/1.1, a body without the header content-length consists of chunks.
  Id Begin(const std::string& method, const std::string& target, const Headers& headers = {},
           bool has_body = false);
  void SendBody(Id id, const std::string& bytes, bool last);
  /// Reads until it is so, or the answer is over.
  const Answer& Await(Id id, const std::function<bool(const Answer&)>& is_so = nullptr);
  Answer Ask(const std::string& method, const std::string& target, const Headers& headers = {},
             const std::optional<std::string>& body = std::nullopt);
  /// Resets the stream, or closes the connection.
  void Cancel(Id id);
  /// HTTP/2: the stream's window does not open again.
  void Neglect(Id id) { calls_[id].neglected = true; }

  TestClient& SendRaw(const std::string& bytes);
  void EndSending();
  /// Reads until the text has come. If the connection ends before, "<end>" follows the bytes.
  std::string ReadRaw(const std::string& until = "no server says this");
  /// Reads until the connection ends. Whether GOAWAY came before.
  bool AwaitEnd();

 private:
  struct Call {
    Answer answer = {};
    std::string unsent = {};
    bool is_last = false;
    bool chunked = false;
    bool is_head = false;
    bool neglected = false;
  };
  struct Callbacks;

  /// Appends to `in_`. False: the connection has ended.
  bool Read();
  void Step();
  void FlushFrames();
  /// False: more bytes must come.
  bool ParseOld(Call* call);

  int fd_;
  ssl_st* tls_ = nullptr;
  nghttp2_session* session_ = nullptr;
  std::string in_;
  std::map<Id, Call> calls_;
  std::deque<Id> unanswered_;  // HTTP/1.1
  bool ended_ = false;
  bool was_sent_away_ = false;
};

}  // namespace cairn::net::http::testing
