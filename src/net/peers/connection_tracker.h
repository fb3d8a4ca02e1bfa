#pragma once
// Tracks the connections to a node's ROUTER by descriptor. ZeroMQ accepts any number of
// connections, and buffers a part (multipart.h) for each, even before its handshake. So this class
// limits the number and the bytes of unauthenticated connections: those that have not yet delivered
// a frame from a known node. ZeroMQ owns the descriptors, so a connection is ended with
// shutdown(2), which ZeroMQ treats as a close by the other side.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "net/codec/wire.h"
#include "net/wire/unauthenticated_set.h"

namespace cairn::net {

class ConnectionTracker {
 public:
  /// Above this number of unauthenticated connections, the oldest from the address with the most is
  /// disconnected. The limit is lower if the process may open few files.
  static constexpr std::size_t kMaxUnauthenticated = 128;
  /// The bytes that all open unauthenticated connections may have sent; above that, the largest
  /// senders are disconnected. It lets two nodes begin with a frame of the maximum size.
  static constexpr std::size_t kMaxUnauthenticatedBytes = 2 * kMaxPeerFrameBytes;

  /// `port` is the ROUTER's listening port.
  explicit ConnectionTracker(std::uint16_t port);

  void OnAccepted(int fd);
  void OnClosed(int fd);
  /// Disconnects an accepted connection, which counts for has_rejected() until OnClosed.
  void Reject(int fd);
  [[nodiscard]] bool has_rejected() const { return !rejected_.empty(); }
  /// Records that the connection has delivered a frame from `node`. `user` is its key, or empty.
  void MarkAuthenticated(int fd, std::string_view user, NodeId node);
  /// Returns the nodes whose frame is arriving slowly, each with the time of its last progress.
  [[nodiscard]] std::map<NodeId, Micros> SlowSenders(Micros now);
  /// Disconnects the authenticated connections whose keys are no longer admitted.
  void DisconnectRevoked(const std::function<bool(std::string_view user)>& is_admitted);
  /// Enforces kMaxUnauthenticatedBytes, with a system call per unauthenticated connection.
  void EnforceByteLimit();

  [[nodiscard]] std::size_t count() const { return connections_.size(); }
  /// These return the other side's "address" and "address:port", for log messages.
  [[nodiscard]] std::string RemoteAddressOf(int fd) const;
  [[nodiscard]] std::string RemoteEndpointOf(int fd) const;

 private:
  struct Connection {
    UnauthenticatedSet::Id unauthenticated_id = 0;  // 0 once authenticated or disconnected
    std::string remote;
    std::string remote_endpoint;
    std::string user = {};
    NodeId node = 0;
    std::uint64_t received = 0;  // bytes, at `progress_at`
    Micros progress_at = 0;
    Micros frame_since = 0;      // first progress of the incomplete frame, or 0
    bool has_delivered = false;  // a whole frame since the last SlowSenders
  };
  [[nodiscard]] Connection Identify(int fd) const;
  void Disconnect(int fd);
  void RemoveUnauthenticated(int fd);

  std::uint16_t port_;
  std::size_t max_unauthenticated_;
  std::map<int, Connection> connections_;
  std::set<int> rejected_;
  UnauthenticatedSet unauthenticated_;
  std::map<UnauthenticatedSet::Id, int> unauthenticated_fds_;
  UnauthenticatedSet::Id last_id_ = 0;
};

}  // namespace cairn::net
