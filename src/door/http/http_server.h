#pragma once
// An HTTP server on threads of its own. It bounds what clients can cost: connections, time and memory.
// A connection beyond the limit takes the place of the one whose client has kept the server waiting for
// longest; if none does, it gets a 503.
//
// If the port is taken, the server says so once and tries again now and then: a node's vote is
// worth more than its page.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "common/status.h"
#include "common/types.h"
#include "door/http/crew.h"
#include "door/http/http_connection.h"
#include "door/http/http_message.h"
#include "door/http/request_head.h"
#include "net/wire/port.h"

namespace cairn::door {

/// `{"error": "usage", "message": why}`, as a reply.
[[nodiscard]] HttpReply ErrorReply(int status, std::string_view error, const std::string& why);

struct HttpServerOptions {
  std::string host;
  std::uint16_t port = 0;
  /// Answers a request; called by many threads at once.
  std::function<HttpReply(const HttpRequest&)> serve;
  /// Writes a line to the log.
  std::function<void(const std::string&)> warn;
  Micros patience = 10 * kSecond;  ///< For the rest of a request's head, once it has begun.
  std::size_t most_connections = 256;
  /// Bytes of a request's body: a value, with room for what may stand around it.
  std::size_t most_body_bytes = (std::size_t{1} << 20) + 16 * 1024;
  /// Bytes of all replies that clients have not yet read. A reply beyond it becomes a 503.
  std::size_t most_reply_bytes = std::size_t{256} << 20;
  /// Takes over the connections of clients that speak HTTP/2; they have sent kHttp2Preface. Null: they are
  /// refused.
  HttpStream serve_http2 = nullptr;
  keys::TlsFiles tls = {};            ///< None: in the clear.
  std::string setting = "http_port";  ///< What names the port in the cluster file.
  std::string service = "HTTP";       ///< What is served there, for the log.
  bool waits_for_start = false;  ///< Connections wait in the kernel's queue until Start is called.
  /// The reply to a request that the server itself refuses.
  std::function<HttpReply(int status, const std::string& why)> refusal =
      [](int status, const std::string& why) { return ErrorReply(status, "usage", why); };
};

class HttpServer {
 public:
  /// Listens when this returns, unless the port is taken.
  explicit HttpServer(HttpServerOptions options);
  /// Ends all connections. No call of `serve` may wait for the caller.
  ~HttpServer();
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  /// Begins to serve, unless it does already.
  void Start();
  /// Reads and tests a certificate and its key, and returns what puts them to use. Usage if they can't
  /// be used, or if an expired certificate would replace a good one.
  [[nodiscard]] Result<std::function<void()>> TryCertificate(const keys::TlsFiles& files);
  [[nodiscard]] bool listening() const { return listener_ >= 0; }
  [[nodiscard]] net::Traffic traffic() const {
    return {traffic_->received, traffic_->sent, traffic_->connections};
  }
  /// Connections that got no service because there were too many.
  [[nodiscard]] std::uint64_t refused() const { return refused_; }

 private:
  using Open = std::list<std::shared_ptr<HttpConnection>>;

  void Listen();
  void Run();
  void Accept();
  void Admit(int fd);
  /// Ends the connection whose client has kept its thread waiting for longest. False: none does.
  bool MakeRoom();
  void Serve(const std::shared_ptr<HttpConnection>& connection);
  /// False: the connection is over.
  bool ServeRequest(const std::shared_ptr<HttpConnection>& connection);
  bool Answer(const std::shared_ptr<HttpConnection>& connection, const RequestHead& head);
  /// Reads the body into the request. False: the connection is over.
  bool ReadBody(HttpConnection& connection, RequestHead* head, std::size_t* reserved);
  bool ReadChunks(HttpConnection& connection, std::string* body, std::size_t* reserved);
  /// Reads bytes of a body, if there is room for them beside all others.
  bool ReadPart(HttpConnection& connection, std::size_t bytes, std::string* body,
                std::size_t* reserved);
  /// After this the connection is over.
  void Refuse(HttpConnection& connection, int status, const std::string& why) const;

  HttpServerOptions options_;
  std::atomic<int> listener_ = -1;
  int end_;  // an event
  bool told_ = false;
  std::atomic<std::uint64_t> refused_ = 0;
  // Viewers may keep their connections for longer than this server lives.
  const std::shared_ptr<HttpTraffic> traffic_ = std::make_shared<HttpTraffic>();
  std::atomic<std::size_t> reply_bytes_ = 0;
  std::atomic<std::size_t> body_bytes_ = 0;  // of all requests that are being served
  std::mutex mutex_;
  Open open_;
  TlsIdentity tls_;
  Crew crew_;
  std::thread thread_;
};

}  // namespace cairn::door
