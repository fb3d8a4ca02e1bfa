#pragma once
// Decides which connections a node's ROUTER admits. ZeroMQ runs the handshake and then consults
// this handler (ZAP, rfc.zeromq.org/spec/27). The reply names the key, and ZeroMQ attaches that
// name to every frame of the connection as its User-Id. So revoking a key affects the next frame.
//
// Links without keys also pass through the handler, which makes ZeroMQ refuse ZMTP before version
// 3. And because a stalled node admits nobody, its peers can't renew their credit by reconnecting.

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/common/types.h"
#include "base/keys/key.h"
#include "net/peers/socket_set.h"

namespace cairn::net {

class ZapHandler {
 public:
  using Owners = std::map<keys::PublicKey, NodeId>;
  /// Gets the IP address and the authenticated key of a refused connection.
  using DeniedCallback = std::function<void(const std::string& remote, const keys::PublicKey& key)>;

  /// Throws zmq::error_t. A SocketSet can have only one handler.
  ZapHandler(SocketSet* sockets, DeniedCallback on_denied);

  /// Admits only these keys from now on; nullopt admits everybody.
  void SetAdmittedKeys(const std::optional<Owners>& owners);
  /// Returns the node whose key has this User-Id, or 0 if the key is not admitted.
  [[nodiscard]] NodeId OwnerOf(std::string_view user) const;
  [[nodiscard]] bool MayReceive() const { return socket_.MayReceive(); }
  /// Answers a bounded number of requests. Calls `should_refuse` after receiving each request, and
  /// silently refuses the request if the result is true.
  void HandleRequests(const std::function<bool()>& should_refuse);

 private:
  /// Returns the User-Id, or nullopt if the connection is refused.
  [[nodiscard]] std::optional<std::string> Authenticate(const std::string& address,
                                                        const std::string& credential) const;

  PolledSocket socket_;
  DeniedCallback on_denied_;
  bool admits_all_ = false;
  std::map<std::string, NodeId, std::less<>> owners_;  // by User-Id
};

}  // namespace cairn::net
