#pragma once
// One connection to a peer's ROUTER: a DEALER socket, with the counts of its queued bytes
// (QueuedBytes) and unconfirmed bytes (Credit). When the connection ends, the owner opens a new
// Dealer. So the counts always belong to one connection, and it does not matter that ZeroMQ never
// retries after a refusal.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <zmq.hpp>

#include "base/common/status.h"
#include "net/codec/wire.h"
#include "net/peers/credit.h"
#include "net/peers/socket_set.h"
#include "net/wire/host_lookup.h"

namespace cairn::net {

/// Counts the bytes in a connection's send queue. ZeroMQ limits its queues in frames, but a frame
/// may have a hundred bytes or several megabytes. So each frame's memory is counted from its
/// allocation until ZeroMQ has passed it to the kernel and releases it.
class QueuedBytes {
 public:
  /// Returns a function that allocates counted memory in `frame`, which must outlive the function.
  /// The frame may outlive this object.
  [[nodiscard]] Allocate InFrame(zmq::message_t& frame);
  /// Returns the current number of bytes. ZeroMQ's thread may lower it at any time.
  [[nodiscard]] std::size_t count() const { return *count_; }

 private:
  using Count = std::shared_ptr<std::atomic<std::size_t>>;
  struct Allocation;
  static void Release(void* data, void* allocation);

  Count count_ = std::make_shared<std::atomic<std::size_t>>(0);
};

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
  /// Returns whether the host should now be dialled at another address. Call it while connecting.
  [[nodiscard]] bool IsOutdated(HostLookup* host) const;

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
