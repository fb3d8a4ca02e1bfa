#pragma once
// A connection that the load generator's clients share. It becomes ready when its node replies to a
// Hello, and repeats that handshake after a timeout or a disconnect.

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "client/link/transport.h"

namespace cairn::load {

class LoadConnection {
 public:
  LoadConnection(config::NodeAddress address, std::unique_ptr<client::Transport> transport);

  /// Checks the connection, and sends a Hello if the connection is up but not ready.
  void Tick(Micros now);
  /// Makes the connection ready if the Welcome comes from the expected node.
  void OnWelcome(const api::Welcome& welcome);
  /// Records that the node refuses this client, or is not the expected node.
  void OnRefusal(Status reason);
  /// Returns the reason for the last refusal, or OK if the node has accepted this client since.
  [[nodiscard]] const Status& refusal() const { return refusal_; }
  void OnTimeout() { ready_ = false; }
  /// Disables the connection permanently, because its node was removed or has moved.
  void Retire() { retired_ = true; }
  [[nodiscard]] bool retired() const { return retired_; }
  void OnReply(Micros now) { last_reply_at_ = now; }
  [[nodiscard]] Micros last_reply_at() const { return last_reply_at_; }
  /// Returns the time at which a slow transfer last advanced.
  [[nodiscard]] Micros progress_at() const { return progress_at_; }

  // The generator manages these fields.
  std::size_t in_flight = 0;        ///< Clients that wait for a reply on this connection.
  std::deque<std::uint32_t> queue;  ///< Clients that wait to send. Entries may be obsolete.

  /// Returns true if a call that is sent now will probably be answered.
  [[nodiscard]] bool is_ready() const { return ready_ && !retired_; }
  /// Returns false once it is certain that earlier calls will not be answered.
  [[nodiscard]] bool is_alive() const { return missed_ticks_ < 2; }
  [[nodiscard]] NodeId node() const { return address_.id; }
  [[nodiscard]] const config::NodeAddress& address() const { return address_; }
  [[nodiscard]] client::Transport* transport() const { return transport_.get(); }

 private:
  config::NodeAddress address_;
  std::unique_ptr<client::Transport> transport_;
  bool ready_ = false;
  bool retired_ = false;
  Status refusal_;
  Micros next_hello_ = 0;
  int missed_ticks_ = 0;  // Consecutive ticks without a connection.
  Micros last_reply_at_ = 0;
  Micros progress_at_ = 0;
};

/// Call ids for the handshake and for member table requests. The clients' ids are higher.
inline constexpr std::uint64_t kHelloId = 0;
inline constexpr std::uint64_t kMembersCallId = 1;

}  // namespace cairn::load
