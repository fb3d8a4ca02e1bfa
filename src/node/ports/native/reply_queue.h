#pragma once
// ReplyQueue batches the replies of one turn of the event loop into one frame per connection,
// because each frame has a fixed cost.

#include <cstdint>
#include <unordered_map>
#include <vector>

#include "net/codec/client_codec.h"
#include "net/wire/warn_limiter.h"
#include "net/zmtp/listener.h"
#include "node/ports/client_port.h"

namespace cairn::ports {

class ReplyQueue {
 public:
  /// `listener` and `limiter` are not owned and must outlive this object.
  ReplyQueue(net::ClientHeader header, net::Listener* listener, net::WarnLimiter* limiter);

  /// Queues a reply. Replies to one connection keep their order. A large frame is sent at once.
  void Add(const ReturnAddress& to, const api::ReplyBody& body);
  /// Makes later frames also identify the cluster by the hash of its block 1.
  void SetFormed(const Hash& block_1);
  /// Makes later frames report `slot` as that of the current member table.
  void SetMembersAt(Slot slot);
  /// Passes all queued replies to the listener.
  void Flush();
  /// Returns the number of replies lost because they were too large or the connection was closed.
  [[nodiscard]] std::uint64_t unsent() const { return unsent_; }

 private:
  struct Connection {
    std::uint64_t id = 0;
    bool delimited = false;
    net::ReplyBatch batch;
  };
  Connection& FindOrAddConnection(const ReturnAddress& to);
  /// Sends the queued replies, followed by `last`, if not null, as the answer to `call_id`.
  void Send(Connection& connection, std::uint64_t call_id = 0, const api::Answer* last = nullptr);

  net::ClientHeader header_;
  net::Listener* listener_;
  net::WarnLimiter* limiter_;
  // The first `num_active_` entries have replies in this turn. The others are kept for reuse.
  std::vector<Connection> connections_;
  std::size_t num_active_ = 0;
  std::unordered_map<std::uint64_t, std::size_t> index_by_connection_;
  std::uint64_t unsent_ = 0;
};

}  // namespace cairn::ports
