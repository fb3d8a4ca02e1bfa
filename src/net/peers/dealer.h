#pragma once
// One connection to a peer's ROUTER: a DEALER socket, and the bytes that are on their way through it.
// When the connection ends, its owner makes another Dealer. So the counts always belong to one
// connection, and it does not matter that ZeroMQ gives up for good when it is refused.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/common/status.h"
#include "net/peers/credit.h"
#include "net/peers/queued_bytes.h"
#include "net/peers/socket_set.h"

namespace cairn::net {

class Dealer {
 public:
  /// Begins to connect to the port at this IP address, and tries until somebody accepts. `keys`:
  /// nothing if the connection is not encrypted. Other if there is no room for a socket.
  static Result<std::unique_ptr<Dealer>> Open(SocketSet* sockets, const std::string& address,
                                              std::uint16_t port,
                                              const std::optional<DialKeys>& keys);

  /// After the handshake, Look passes the connection's descriptor to `accepts`. If that returns false, the
  /// state is kRefused.
  void SetCheck(std::function<bool(int fd)> accepts) { accepts_ = std::move(accepts); }

  enum class State : std::uint8_t {
    kConnecting,
    kOpen,
    kRefused,  ///< The handshake has failed.
    kEnded,
  };
  /// Follows what ZeroMQ reports of the connection.
  void Look();
  [[nodiscard]] State state() const { return state_; }
  [[nodiscard]] const std::string& address() const { return address_; }

  [[nodiscard]] PolledSocket& socket() { return socket_; }
  /// The frames that ZeroMQ has not passed to the kernel yet.
  [[nodiscard]] QueuedBytes& queued() { return queued_; }
  [[nodiscard]] Credit& credit() { return credit_; }
  /// Bytes that wait at either end, as far as this one knows.
  [[nodiscard]] std::size_t waiting() const;

 private:
  Dealer(SocketSet* sockets, std::string address);

  MonitoredSocket socket_;
  std::string address_;
  std::function<bool(int)> accepts_;
  int fd_ = -1;  // ZeroMQ owns it.
  State state_ = State::kConnecting;
  QueuedBytes queued_;
  Credit credit_;
};

}  // namespace cairn::net
