#pragma once
// The door for HTTP: health, metrics, the state of the node, and the page for people (README.md).

#include <memory>

#include "door/http/feed.h"
#include "door/http/http_server.h"
#include "door/http/node_facts.h"
#include "door/http/routes.h"
#include "door/thread_door.h"

namespace cairn::door {

class HttpDoor final : public ThreadDoor {
 public:
  /// Listens at facts.sites[facts.self]. `warn` writes a line to the log.
  HttpDoor(const HttpFacts& facts, const std::function<void(const std::string&)>& warn);
  ~HttpDoor() override;
  HttpDoor(const HttpDoor&) = delete;
  HttpDoor& operator=(const HttpDoor&) = delete;

  void SetCallers(Callers callers, bool plain_links) override;
  [[nodiscard]] Result<std::function<void()>> TryCertificate(const keys::TlsFiles& files) override {
    return server_.TryCertificate(files);
  }
  [[nodiscard]] net::Traffic traffic() const override { return server_.traffic(); }
  [[nodiscard]] std::uint64_t dropped() const override { return server_.refused(); }
  /// False: the port is taken.
  [[nodiscard]] bool listening() const { return server_.listening(); }

 private:
  /// Asks for tokens if the cluster has keys.
  std::function<HttpReply(const HttpRequest&)> Served(const HttpFacts& facts);
  HttpReply Serve(const HttpRequest& request);

  Routes routes_;
  Feed feed_;
  HttpServer server_;
};

}  // namespace cairn::door
