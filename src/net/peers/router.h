#pragma once
// A node's peer port: the ROUTER socket on which it receives from all other nodes. With keys the
// socket is a CURVE server, and zap_handler.h decides whom it admits. No call blocks.
//
// The receive queues are unlimited (socket_set.cc explains why). Nodes limit themselves (credit.h),
// and connection_tracker.h and multipart.h bound what an unauthenticated connection can consume.
// See also docs/internals/links.md.

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/common/status.h"
#include "net/peers/connection_tracker.h"
#include "net/peers/socket_set.h"
#include "net/peers/zap_handler.h"
#include "net/wire/port.h"

namespace cairn::net {

class Router {
 public:
  struct Keys {
    keys::SecretKey own;
    ZapHandler::Owners owners;
  };

  /// Binds the port, which starts serving at the first SetKeys. Returns kOther, with advice, on
  /// failure. `on_denied` is called for each connection or frame whose key is not admitted, and
  /// `on_drop` gets a message for any other refusal. `sockets` must outlive the router.
  static Result<std::unique_ptr<Router>> Open(SocketSet* sockets, const std::string& host,
                                              std::uint16_t port,
                                              std::function<void(const std::string&)> on_drop,
                                              ZapHandler::DeniedCallback on_denied);
  ~Router();
  Router(const Router&) = delete;
  Router& operator=(const Router&) = delete;

  /// Admits only these keys and disconnects all others; nullopt admits everybody. A ZeroMQ socket
  /// has one security mechanism, so turning keys on or off replaces the socket and closes all
  /// connections. Returns kOther if the new socket can't be opened; Tick then retries. Requires:
  /// the node's own key is the same in all calls.
  Status SetKeys(const std::optional<Keys>& keys);

  /// Requires future connections to pass CheckLocalUser while the port has no keys.
  void CheckUsers() { checks_users_ = true; }

  /// What Tick does with the handshakes that await this node's decision.
  enum class HandshakePolicy : std::uint8_t { kAuthenticate, kKeepWaiting, kRefuse };
  /// Processes connection events and handshakes, and limits the unauthenticated connections.
  void Tick(HandshakePolicy policy);
  /// Returns whether Tick or Receive may have work even without another signal.
  [[nodiscard]] bool MayReceive() const;

  /// Receives the next frame, which the accessors below describe until the next call. Returns false
  /// if there is none, or if the call has only dropped input.
  [[nodiscard]] bool Receive();
  [[nodiscard]] std::string_view body() const { return View(joined_ ? *joined_ : body_); }
  /// Returns the ROUTER's id for the sender's connection, for use with Send.
  [[nodiscard]] std::string from() const { return from_.to_string(); }
  /// Returns the node that owns the sender's key, or 0 if there is no key or it was revoked.
  [[nodiscard]] NodeId authenticated_node() const { return handler_.OwnerOf(user_id()); }
  /// These return the sender's "address" and "address:port", for log messages.
  [[nodiscard]] std::string remote() const;
  [[nodiscard]] std::string remote_endpoint() const {
    return connections_.RemoteEndpointOf(connection_fd());
  }
  /// Records that the frame came from `node`, so that its connection counts as authenticated.
  void MarkAuthenticated(NodeId node) {
    connections_.MarkAuthenticated(connection_fd(), user_id(), node);
  }
  [[nodiscard]] auto SlowSenders(Micros now) { return connections_.SlowSenders(now); }

  /// Sends a frame back over a connection. The frame is lost if the connection is closed or full.
  void Send(const std::string& to, zmq::message_t& frame);
  [[nodiscard]] Traffic traffic() const { return {received_, sent_, connections_.count()}; }

 private:
  using Clock = std::chrono::steady_clock;

  Router(SocketSet* sockets, int listen_fd, std::uint16_t port,
         std::function<void(const std::string&)> on_drop, ZapHandler::DeniedCallback on_denied);
  Status Listen();
  /// Returns false if more events may be waiting.
  bool ProcessEvents();
  void CheckUser(int fd);
  bool MayBeAnotherUser();
  void SkipParts();
  [[nodiscard]] int connection_fd() const;
  /// Returns the frame's User-Id, or "" if the link has no keys.
  [[nodiscard]] std::string_view user_id() const;

  SocketSet* sockets_;
  int listen_fd_;  // Each ROUTER gets a duplicate, so the port stays bound between ROUTERs.
  std::uint16_t port_;
  std::function<void(const std::string&)> on_drop_;
  ZapHandler::DeniedCallback on_denied_;
  ZapHandler handler_;
  std::optional<keys::SecretKey> secret_;
  std::optional<MonitoredSocket> socket_;
  ConnectionTracker connections_;
  Clock::time_point last_byte_check_;
  bool checks_users_ = false;
  bool handshake_failed_ = false;  // applies to the disconnect event that follows
  bool skipping_ = false;          // discarding the remaining parts of an invalid message
  zmq::message_t from_;
  zmq::message_t body_;  // The first part of the frame, which has the connection's properties.
  std::optional<zmq::message_t> joined_;  // The whole frame, if it had several parts.
  std::uint64_t received_ = 0;
  std::uint64_t sent_ = 0;
};

}  // namespace cairn::net
