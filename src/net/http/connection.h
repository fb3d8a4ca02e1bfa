#pragma once
// One client connection of the HTTP server: the socket, optional TLS, and the HTTP version that the
// first bytes select. All connections share two I/O buffers, so an idle connection holds none.

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "net/http/protocol.h"
#include "net/http/stream.h"
#include "net/http/tls.h"

namespace cairn::net::http {

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  /// Callbacks, buffers and counters that all connections of a server share.
  struct Shared {
    std::function<void(Connection*)> closed;
    std::function<void()> flushed;
    std::function<TlsIdentity()> identity;         ///< Returns the server's current identity.
    std::function<void(const std::string&)> warn;  ///< Logs a line, rate-limited.
    std::array<char, 16 * 1024> in = {};  ///< Fits a TLS record, so OpenSSL holds nothing back.
    std::string out = {};
    std::atomic<std::uint64_t> received = 0;
    std::atomic<std::uint64_t> sent = 0;
  };

  /// Takes ownership of `fd`. `tls` is null for plaintext. See ClientContext for `is_over_limit`.
  Connection(Site* site, Shared* shared, int fd, const TlsIdentity& tls, bool is_surplus);

  /// Schedules a flush for the end of this turn, after which the connection waits for its socket.
  void Wake();
  /// Enforces the timeouts, and closes the connection if its certificate is no longer trusted.
  void CheckTimes(Micros now);
  /// As in Protocol. With `may_close`, also closes a socket that has been stalled since `since`.
  void DropUnread(Micros since, std::size_t keep, bool or_close);
  void Drain();
  void Dismiss();
  /// Ends all streams and closes the socket. Afterwards the connection does not use the server.
  void Close();
  [[nodiscard]] const Client& client() const { return client_; }

 private:
  /// Runs a step. If it throws, as when out of memory, only this connection is closed.
  void Run(void (Connection::*step)());
  /// Closes the connection and logs the reason if the client's certificate is no longer trusted.
  void CheckCertificate();
  void Await(Watcher::For what, void (Connection::*step)());
  void Read();
  void Receive(std::string_view bytes);
  void Flush();
  /// Writes as much as the socket accepts, and keeps the rest in `unsent_`.
  void Write(std::string_view bytes);
  /// Shuts down the sending side and discards further input. Closing at once would reset the
  /// connection, and the client could lose the last reply.
  void Linger();
  void Discard();

  Shared* const shared_;
  Client client_;
  std::optional<Watcher> socket_;  // empty once closed
  std::unique_ptr<TlsSession> tls_;
  std::unique_ptr<Protocol> protocol_;   // null while lingering, and once closed
  std::optional<std::string> greeting_;  // kept until they identify the protocol
  std::string unsent_;
  Pool::Claim unread_;
  Progress progress_;
  short read_waits_for_;
  bool woken_ = false;
  bool client_ended_ = false;
  Micros lingers_until_ = 0;
  std::size_t discarded_ = 0;
};

}  // namespace cairn::net::http
