#pragma once
// The connections to a node's ROUTER, by their descriptors. ZeroMQ accepts any number of connections,
// and holds a part (multipart.h) of any allowed size for each, even before its handshake. So this class bounds the
// number and the bytes of strangers: connections that have not brought a frame of a node yet. ZeroMQ
// owns the descriptors; a connection is ended by shutdown(2), which ZeroMQ takes for the other side's
// close.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "net/codec/wire.h"
#include "net/wire/strangers.h"

namespace cairn::net {

class Visitors {
 public:
  /// Beyond this number, the oldest stranger of the address that has most of them is cut off. It is
  /// lower if the process may open few files.
  static constexpr std::size_t kMostStrangers = 128;
  /// Bytes that the present strangers may have sent together; beyond them the largest sender is cut
  /// off. Two nodes may begin with a frame of the largest size.
  static constexpr std::size_t kMostStrangerBytes = 2 * kMaxPeerFrameBytes;

  /// `port`: where the ROUTER listens.
  explicit Visitors(std::uint16_t port);

  void Accepted(int fd);
  void Closed(int fd);
  /// Cuts off an accepted connection, which counts for has_rejected() until it is reported as closed.
  void Reject(int fd);
  [[nodiscard]] bool has_rejected() const { return !rejected_.empty(); }
  /// The connection has brought a frame of a node. `user` names its key; empty: it has none.
  void Trust(int fd, std::string_view user, NodeId node);
  /// As PeerNetwork::SlowSenders.
  [[nodiscard]] std::map<NodeId, Micros> SlowSenders(Micros now);
  /// Cuts off the trusted connections whose keys are no longer admitted.
  void Expel(const std::function<bool(std::string_view user)>& is_admitted);
  /// Enforces kMostStrangerBytes. It makes a system call for each stranger.
  void Weigh();

  [[nodiscard]] std::size_t count() const { return visitors_.size(); }
  /// For people: the IP address of the other side, and the same with its port.
  [[nodiscard]] std::string RemoteOf(int fd) const;
  [[nodiscard]] std::string SourceOf(int fd) const;

 private:
  struct Visitor {
    Strangers::Id stranger = 0;  // 0: it is none, or was cut off
    std::string remote;
    std::string source;
    std::string user = {};
    NodeId node = 0;
    std::uint64_t received = 0;  // bytes, at `progress_at`
    Micros progress_at = 0;
    Micros frame_since = 0;      // the first progress of the incomplete frame; 0: none
    bool has_delivered = false;  // a whole frame, since the last poll
  };
  [[nodiscard]] Visitor Identify(int fd) const;
  void CutOff(int fd);
  /// The connection no longer counts as a stranger.
  void Uncount(int fd);

  std::uint16_t port_;
  std::size_t most_strangers_;
  std::map<int, Visitor> visitors_;
  std::set<int> rejected_;
  Strangers strangers_;
  std::map<Strangers::Id, int> descriptors_;  // of the strangers
  Strangers::Id last_stranger_ = 0;
};

}  // namespace cairn::net
