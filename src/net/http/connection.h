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
  struct SharedState {
    std::function<void(Connection*)> on_closed;
    std::function<void()> on_flushed;
    std::function<TlsIdentity()> identity;         ///< Returns the server's current identity.
    std::function<void(const std::string&)> warn;  ///< Logs a line, rate-limited.
    /// Fits a whole TLS record, so that OpenSSL holds nothing back.
    std::array<char, 16 * 1024> read_buffer = {};
    std::string write_buffer = {};
    std::atomic<std::uint64_t> received = 0;
    std::atomic<std::uint64_t> sent = 0;
  };

  /// Takes ownership of `fd`. `tls` is null for plaintext. See ClientContext for `is_over_limit`.
  Connection(ServerContext* server, SharedState* shared, int fd, const TlsIdentity& tls,
             bool is_over_limit);

  /// Schedules a flush for the end of this turn, after which the connection waits for its socket.
  void Wake();
  /// Enforces the timeouts, and closes the connection if its certificate is no longer trusted.
  void CheckTimeouts(Micros now);
  /// These three forward to Protocol. `may_close` also closes a socket stalled since `since`.
  void DropUnreadReplies(Micros since, std::size_t keep_bytes, bool may_close);
  void Drain();
  void AnnounceClose();
  /// Ends all streams and closes the socket. Afterwards the connection does not use the server.
  void Close();
  /// Like Close, but the client notices nothing: the socket stays open until the process ends.
  void Silence();
  [[nodiscard]] const ClientContext& client() const { return client_; }
  [[nodiscard]] int fd() const { return socket_ ? socket_->fd() : -1; }

 private:
  /// Runs a step. If it throws, as when out of memory, only this connection is closed.
  void RunStep(void (Connection::*step)());
  /// Closes the connection and logs the reason if the client's certificate is no longer trusted.
  void CheckCertificate();
  void Await(FdMonitor::Event event, void (Connection::*step)());
  void Read();
  void Receive(std::string_view bytes);
  void Flush();
  /// Writes as much as the socket accepts, and keeps the rest in `unsent_`.
  void Write(std::string_view bytes);
  /// Shuts down the sending side and discards further input. Closing at once would reset the
  /// connection, and the client could lose the last reply.
  void Linger();
  void Discard();

  SharedState* const shared_;
  ClientContext client_;
  std::optional<FdMonitor> socket_;  // empty once closed
  std::unique_ptr<TlsSession> tls_;
  std::unique_ptr<Protocol> protocol_;      // null while lingering, and once closed
  std::optional<std::string> first_bytes_;  // kept until they identify the protocol
  std::string unsent_;
  MemoryBudget::Claim unsent_claim_;
  Progress progress_;
  short read_waits_for_;
  bool flush_scheduled_ = false;
  bool received_eof_ = false;
  Micros linger_deadline_ = 0;
  std::size_t discarded_ = 0;
};

}  // namespace cairn::net::http
