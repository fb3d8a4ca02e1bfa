#pragma once
// One client's socket, with TLS or without, and the protocol that its first bytes choose. An idle
// connection holds no buffer: all connections of a server read and write through the same two.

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
  /// What the sockets of a server share.
  struct Shared {
    std::function<void(Connection*)> closed;
    std::function<void()> flushed;
    std::function<TlsIdentity()> identity;         ///< The server's present one.
    std::function<void(const std::string&)> warn;  ///< Writes to the log, at a bounded rate.
    std::array<char, 16 * 1024> in = {};  ///< A whole TLS record, so that OpenSSL holds none back.
    std::string out = {};
    std::atomic<std::uint64_t> received = 0;
    std::atomic<std::uint64_t> sent = 0;
  };

  /// Owns the descriptor. `tls`: null in the clear. `is_surplus`: see Client.
  Connection(Site* site, Shared* shared, int fd, const TlsIdentity& tls, bool is_surplus);

  /// Sends what there is to send at the end of this turn, and waits for the socket.
  void Wake();
  /// Ends what has kept the server waiting for too long.
  void CheckTimes(Micros now);
  /// See Protocol. `or_close`: a socket that has taken nothing since then is closed.
  void DropUnread(Micros since, std::size_t keep, bool or_close);
  void Drain();
  void Dismiss();
  /// Ends all streams. The connection uses the server no more.
  void Close();
  [[nodiscard]] const Client& client() const { return client_; }

 private:
  /// Runs a step. If there is no memory for it, this connection ends and the others go on.
  void Run(void (Connection::*step)());
  /// Closes the connection, and says why, if the client's certificate is refused by now.
  void CheckCertificate();
  void Await(Watcher::For what, void (Connection::*step)());
  void Read();
  void Receive(std::string_view bytes);
  void Flush();
  /// Writes what the socket takes, and keeps the rest.
  void Write(std::string_view bytes);
  /// Ends the sending, and drops what the client still sends. A close would reset the connection,
  /// and the client could lose the last reply.
  void Linger();
  void Discard();

  Shared* const shared_;
  Client client_;
  std::optional<Watcher> socket_;  // none: closed
  std::unique_ptr<TlsSession> tls_;
  std::unique_ptr<Protocol> protocol_;   // null: it lingers, or is closed
  std::optional<std::string> greeting_;  // the first bytes, until they show the protocol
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
