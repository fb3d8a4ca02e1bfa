#pragma once
// A node's peer port: the ROUTER socket on which it receives from all other nodes. With keys the socket
// is a CURVE server, and zap_handler.h decides whom it admits. No call blocks.
//
// The socket's queues have no limit (socket_set.cc says why). Nodes limit themselves (credit.h), and
// visitors.h and multipart.h bound what somebody without a key can cost.
// docs/reference/credentials.md has the rest.

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/common/status.h"
#include "net/peers/socket_set.h"
#include "net/peers/visitors.h"
#include "net/peers/zap_handler.h"
#include "net/wire/port.h"

namespace cairn::net {

class Router {
 public:
  struct Keys {
    keys::SecretKey own;
    ZapHandler::Owners owners;
  };

  /// Binds the port; Other, with the address and what to do, if that fails. It serves from the first
  /// SetKeys on. `denied` learns of each connection and frame whose key is not admitted. `dropped` gets
  /// a sentence for each other refusal. `sockets` must outlive the router.
  static Result<std::unique_ptr<Router>> Open(SocketSet* sockets, const std::string& host,
                                              std::uint16_t port,
                                              std::function<void(const std::string&)> dropped,
                                              ZapHandler::Denied denied);
  ~Router();
  Router(const Router&) = delete;
  Router& operator=(const Router&) = delete;

  /// From now on admits only these keys, and closes the connections of others; nothing: admits
  /// everybody. A ZeroMQ socket has one mechanism. So if keys begin or end, a new socket takes over the
  /// port, and all connections close. Other if there is no room for it; then Tend tries again.
  /// Requires: the own key is the same in all calls.
  Status SetKeys(const std::optional<Keys>& keys);

  /// While the port has no keys, it admits only later connections that pass CheckLocalUser.
  void CheckUsers() { checks_users_ = true; }

  /// What becomes of the handshakes that wait for this node.
  enum class Handshakes : std::uint8_t { kJudge, kKeepWaiting, kRefuse };
  /// Follows the connections that come and go, and keeps strangers within their bounds.
  void Tend(Handshakes handshakes);
  /// Whether Tend or Receive may have work without another signal.
  [[nodiscard]] bool MayReceive() const;

  /// Takes the next frame, which the functions below describe until the next Receive. False if there
  /// is none, or if the call has only dropped something.
  [[nodiscard]] bool Receive();
  [[nodiscard]] std::string_view body() const { return View(joined_ ? *joined_ : body_); }
  /// The connection, as the ROUTER names it.
  [[nodiscard]] std::string from() const { return from_.to_string(); }
  /// The node whose key the sender has proved; 0: the link has no keys, or that key is no longer
  /// admitted.
  [[nodiscard]] NodeId proved() const { return handler_.OwnerOf(user()); }
  /// For people: the sender's IP address, and the same with the port of its connection.
  [[nodiscard]] std::string remote() const;
  [[nodiscard]] std::string source() const { return visitors_.SourceOf(connection()); }
  /// The frame is that of a node, so its connection is no stranger.
  void Trust(NodeId node) { visitors_.Trust(connection(), user(), node); }
  [[nodiscard]] auto SlowSenders(Micros now) { return visitors_.SlowSenders(now); }

  /// Sends a frame back over a connection. It is lost if that is gone, or takes nothing.
  void Send(const std::string& to, zmq::message_t& frame);
  [[nodiscard]] Traffic traffic() const { return {received_, sent_, visitors_.count()}; }

 private:
  using Clock = std::chrono::steady_clock;

  Router(SocketSet* sockets, int listening, std::uint16_t port,
         std::function<void(const std::string&)> dropped, ZapHandler::Denied denied);
  Status Listen();
  /// Returns false if more events may be waiting.
  bool FollowConnections();
  void CheckUser(int fd);
  bool MayBeAnotherUser();
  void SkipParts();
  [[nodiscard]] int connection() const;
  /// The frame's User-Id; empty if the link has no keys.
  [[nodiscard]] std::string_view user() const;

  SocketSet* sockets_;
  int listening_;  // each ROUTER gets a duplicate, so the port stays bound between two of them
  std::uint16_t port_;
  std::function<void(const std::string&)> dropped_;
  ZapHandler::Denied denied_;
  ZapHandler handler_;
  std::optional<keys::SecretKey> secret_;
  std::optional<MonitoredSocket> socket_;
  Visitors visitors_;
  Clock::time_point weighed_at_;
  bool checks_users_ = false;
  bool handshake_failed_ = false;  // of the connection whose end is the next event
  bool skipping_ = false;          // the parts of a message that has too many
  zmq::message_t from_;
  zmq::message_t body_;  // The first part of the frame, which has the connection's properties.
  std::optional<zmq::message_t> joined_;  // The whole frame, if it had several parts.
  std::uint64_t received_ = 0;
  std::uint64_t sent_ = 0;
};

}  // namespace cairn::net
