#pragma once
// EtcdPort serves etcd's API (docs/use/etcd.md) on the same keys, revisions and leases that cairn's
// own clients see. If the cluster has keys, a client logs in with the name of a [[client]] table
// and its token as the password, or presents a certificate with that name.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include "node/ports/etcd/port_state.h"
#include "node/ports/server_port.h"

namespace cairn::ports {

class EtcdPort final : public ServerPort {
 public:
  struct ListenOptions {
    std::string host;
    std::uint16_t port = 0;
    bool has_keys = false;  ///< The cluster has keys.
    net::http::TlsSource tls = nullptr;
    std::size_t max_connections = 10'000;
    bool checks_users = false;  ///< As in net::http::ServerOptions.
  };
  /// `warn` writes a line to the log.
  EtcdPort(const etcd::ServerConfig& config, const ListenOptions& options,
           const std::function<void(const std::string&)>& warn);
  ~EtcdPort() override { Close(); }
  EtcdPort(const EtcdPort&) = delete;
  EtcdPort& operator=(const EtcdPort&) = delete;

 private:
  etcd::PortState state_;
};

}  // namespace cairn::ports
