#pragma once
// Decides whom a node's ROUTER admits. ZeroMQ runs the handshake, and asks this handler at its end
// (ZAP, rfc.zeromq.org/spec/27). The answer names the node that owns the key; ZeroMQ attaches that
// name to every frame of the connection as its User-Id.
//
// Links without keys pass the handler, too. That makes ZeroMQ refuse versions of ZMTP before 3. And a
// node that is held up admits nobody, so its peers can't renew their credit by connecting again.

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "common/types.h"
#include "keys/key.h"
#include "net/peers/socket_set.h"

namespace cairn::net {

class ZapHandler {
 public:
  using Owners = std::map<keys::PublicKey, NodeId>;

  /// `denied` gets a sentence for each refusal. Throws zmq::error_t. A set can have one handler.
  ZapHandler(SocketSet* sockets, std::function<void(const std::string&)> denied);

  /// From now on only these keys are admitted. Nothing: everybody is.
  void Admit(std::optional<Owners> owners) { owners_ = std::move(owners); }
  [[nodiscard]] bool MayReceive() const { return socket_.MayReceive(); }
  /// Answers a bounded number of requests. `closed`: admits nobody, and reports no refusal.
  void Answer(bool closed);

 private:
  /// The User-Id; nothing if the connection is refused.
  [[nodiscard]] std::optional<std::string> Judge(const std::string& address,
                                                 const std::string& credential) const;

  PolledSocket socket_;
  std::function<void(const std::string&)> denied_;
  std::optional<Owners> owners_ = Owners{};
};

}  // namespace cairn::net
