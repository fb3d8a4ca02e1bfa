#pragma once
// EtcdPort serves etcd's API (docs/use/etcd.md) on the same keys, revisions and leases that cairn's
// own clients see. If the cluster has keys, a client logs in with the name of a [[client]] table
// and its token as the password, or presents a certificate with that name.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include "node/door/etcd/port.h"
#include "node/door/server_door.h"

namespace cairn::door {

class EtcdDoor final : public ServerDoor {
 public:
  struct Place {
    std::string host;
    std::uint16_t port = 0;
    bool has_keys = false;  ///< The cluster has keys.
    net::http::TlsSource tls = nullptr;
    std::size_t most_connections = 10'000;
    bool checks_users = false;  ///< As in net::http::ServerOptions.
  };
  /// `warn` writes a line to the log.
  EtcdDoor(const etcd::Facts& facts, const Place& place,
           const std::function<void(const std::string&)>& warn);
  ~EtcdDoor() override { Close(); }
  EtcdDoor(const EtcdDoor&) = delete;
  EtcdDoor& operator=(const EtcdDoor&) = delete;

 private:
  etcd::Port port_;
};

}  // namespace cairn::door
