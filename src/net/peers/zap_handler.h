#pragma once
// Decides whom a node's ROUTER admits. ZeroMQ runs the handshake, and asks this handler at its end
// (ZAP, rfc.zeromq.org/spec/27). The answer names the key; ZeroMQ attaches that name to every frame of
// the connection as its User-Id. So a key that is no longer admitted counts for no further frame.
//
// Links without keys pass the handler, too. That makes ZeroMQ refuse versions of ZMTP before 3. And a
// node that is held up admits nobody, so its peers can't renew their credit by connecting again.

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
  /// Gets the IP address and the proved key of somebody who is refused.
  using Denied = std::function<void(const std::string& remote, const keys::PublicKey& key)>;

  /// Throws zmq::error_t. A set can have one handler.
  ZapHandler(SocketSet* sockets, Denied denied);

  /// From now on only these keys are admitted. Nothing: everybody is.
  void Admit(const std::optional<Owners>& owners);
  /// The node whose key has this User-Id; 0 if the key is not admitted.
  [[nodiscard]] NodeId OwnerOf(std::string_view user) const;
  [[nodiscard]] bool MayReceive() const { return socket_.MayReceive(); }
  /// Answers a bounded number of requests. It calls `is_closed` after it has received each request. If that
  /// returns true, it refuses the request and reports nothing.
  void Answer(const std::function<bool()>& is_closed);

 private:
  /// The User-Id; nothing if the connection is refused.
  [[nodiscard]] std::optional<std::string> Judge(const std::string& address,
                                                 const std::string& credential) const;

  PolledSocket socket_;
  Denied denied_;
  bool admits_all_ = false;
  std::map<std::string, NodeId, std::less<>> owners_;  // by User-Id
};

}  // namespace cairn::net
