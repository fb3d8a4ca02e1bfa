#pragma once
// The door for clients of etcd (README.md): they find the keys, revisions and leases that cairn's own
// clients have. If the cluster has keys, a client of etcd logs in with the name of a [[client]] table, and
// with its token as password.

#include <cstdint>
#include <functional>
#include <string>

#include "door/etcd/backend.h"
#include "door/etcd/gateway.h"
#include "door/etcd/remote_api.h"
#include "door/grpc/grpc_server.h"
#include "door/http/http_server.h"
#include "door/thread_door.h"

namespace cairn::door {

class EtcdDoor final : public ThreadDoor {
 public:
  struct Place {
    std::string host;
    std::uint16_t port = 0;
    bool has_keys = false;  ///< The cluster has keys.
    keys::TlsFiles tls = {};
  };
  /// `warn` writes a line to the log.
  EtcdDoor(const etcd::Facts& facts, const Place& place,
           const std::function<void(const std::string&)>& warn);
  ~EtcdDoor() override;
  EtcdDoor(const EtcdDoor&) = delete;
  EtcdDoor& operator=(const EtcdDoor&) = delete;

  void SetCallers(Callers callers, bool plain_links) override;
  [[nodiscard]] Result<std::function<void()>> TryCertificate(const keys::TlsFiles& files) override {
    return server_.TryCertificate(files);
  }
  [[nodiscard]] net::Traffic traffic() const override { return server_.traffic(); }
  [[nodiscard]] std::uint64_t dropped() const override {
    return server_.refused() + grpc_.refused();
  }

 private:
  std::function<HttpReply(const HttpRequest&)> Served(bool has_keys);
  /// What a client of etcd calls first if it has a name and a password. Its token is the password.
  [[nodiscard]] etcd::Refusal LogIn(const std::string& name, const std::string& password) const;

  [[nodiscard]] HttpReply LogInByJson(const std::string& body) const;

  const bool has_keys_;
  etcd::Backend backend_;
  etcd::Gateway gateway_;
  GrpcServer grpc_;
  etcd::RemoteApi remote_;
  HttpServer server_;
};

}  // namespace cairn::door
