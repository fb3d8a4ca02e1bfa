#pragma once
// Queues replies to clients. The replies of one turn of the event loop share one frame for each
// connection, because each frame has a fixed cost. Flush sends them all.

#include <cstdint>
#include <unordered_map>
#include <vector>

#include "net/codec/client_codec.h"
#include "net/wire/warn_limiter.h"
#include "net/zmtp/listener.h"
#include "node/door/door.h"

namespace cairn::door {

class ReplyQueue {
 public:
  /// `port` and `limiter` are not owned and must outlive this object.
  ReplyQueue(net::ClientHeader header, net::Listener* port, net::WarnLimiter* limiter);

  /// Replies to one connection keep their order. A frame that has become large is sent at once.
  void Add(const ReturnAddress& to, const api::ReplyBody& body);
  /// Later frames also name the cluster by the hash of its block 1.
  void SetFormed(const Hash& block_1);
  /// Later frames say that the table of members is of this slot.
  void SetMembersAt(Slot slot);
  /// Passes all queued replies to the port.
  void Flush();
  /// Replies that were lost: the connection is closed, or the reply is too large.
  [[nodiscard]] std::uint64_t unsent() const { return unsent_; }

 private:
  struct Connection {
    std::uint64_t id = 0;
    bool delimited = false;
    net::ReplyBatch batch;
  };
  Connection& ConnectionOf(const ReturnAddress& to);
  /// Sends the queued replies, and `last` as the answer to that call.
  void Send(Connection& connection, std::uint64_t call_id = 0, const api::Answer* last = nullptr);

  net::ClientHeader header_;
  net::Listener* port_;
  net::WarnLimiter* limiter_;
  // The first `used_` have replies in this turn; the others keep their memory for later use.
  std::vector<Connection> connections_;
  std::size_t used_ = 0;
  std::unordered_map<std::uint64_t, std::size_t> places_;
  std::uint64_t unsent_ = 0;
};

}  // namespace cairn::door
