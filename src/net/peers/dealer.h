#pragma once
// One connection to a peer's ROUTER: a DEALER socket, and the counts of its bytes in flight. When
// the connection ends, the owner opens a new Dealer. So the counts always belong to one connection,
// and it does not matter that ZeroMQ never retries after a refusal.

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
  /// Starts connecting to this IP address and port, and retries until the TCP connection succeeds.
  /// Without `keys` the connection is not encrypted. Returns kOther if no socket can be opened.
  static Result<std::unique_ptr<Dealer>> Open(SocketSet* sockets, const std::string& address,
                                              std::uint16_t port,
                                              const std::optional<DialKeys>& keys);

  /// Sets a check that Poll runs on the connection's descriptor after the handshake. If the check
  /// returns false, the state becomes kRefused.
  void SetCheck(std::function<bool(int fd)> check) { check_ = std::move(check); }

  enum class State : std::uint8_t {
    kConnecting,
    kOpen,
    kRefused,  ///< The handshake has failed.
    kEnded,
  };
  /// Updates state() from ZeroMQ's connection events.
  void Poll();
  [[nodiscard]] State state() const { return state_; }
  [[nodiscard]] const std::string& address() const { return address_; }

  [[nodiscard]] PolledSocket& socket() { return socket_; }
  /// Returns the counter of the bytes that ZeroMQ has not yet passed to the kernel.
  [[nodiscard]] QueuedBytes& queued() { return queued_; }
  [[nodiscard]] Credit& credit() { return credit_; }
  /// Returns an estimate of the bytes that are queued at either end.
  [[nodiscard]] std::size_t pending_bytes() const;

 private:
  Dealer(SocketSet* sockets, std::string address);

  MonitoredSocket socket_;
  std::string address_;
  std::function<bool(int)> check_;
  int fd_ = -1;  // ZeroMQ owns it.
  State state_ = State::kConnecting;
  QueuedBytes queued_;
  Credit credit_;
};

}  // namespace cairn::net
