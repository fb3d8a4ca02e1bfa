#pragma once
// One of the connections that a load's clients share. It sends Hello until its node has answered,
// and again after the node was silent or the connection broke. It is trusted only after the answer.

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

  /// Checks the connection, and sends Hello if necessary.
  void Tick(Micros now);
  /// The node has answered the Hello. It is trusted if it is the expected node.
  void Greeted(const api::Welcome& welcome);
  /// The node refuses this client, or is not the expected one.
  void Refused(Status why);
  /// The reason if the node refused last; otherwise ok.
  [[nodiscard]] const Status& refusal() const { return refusal_; }
  /// The node did not answer in time.
  void Silent() { trusted_ = false; }
  /// The node is no member any more, or has moved: the connection is never trusted again.
  void Retire() { retired_ = true; }
  [[nodiscard]] bool retired() const { return retired_; }
  /// The node answered something.
  void Heard(Micros now) { heard_at_ = now; }
  [[nodiscard]] Micros heard_at() const { return heard_at_; }
  /// Returns when a slow transfer last advanced.
  [[nodiscard]] Micros progress_at() const { return progress_at_; }

  // Fields that the load manages.
  std::size_t open = 0;               ///< Clients that wait for an answer on this connection.
  std::deque<std::uint32_t> waiting;  ///< Clients that wait for a place, or did so.

  /// True if a call that is sent now will probably be answered.
  [[nodiscard]] bool trusted() const { return trusted_ && !retired_; }
  /// False once it is certain that earlier calls will not be answered.
  [[nodiscard]] bool standing() const { return missed_ < 2; }
  [[nodiscard]] NodeId node() const { return address_.id; }
  [[nodiscard]] const config::NodeAddress& address() const { return address_; }
  [[nodiscard]] client::Transport* transport() const { return transport_.get(); }

 private:
  config::NodeAddress address_;
  std::unique_ptr<client::Transport> transport_;
  bool trusted_ = false;
  bool retired_ = false;
  Status refusal_;
  Micros next_hello_ = 0;
  int missed_ = 0;  // ticks without a connection
  Micros heard_at_ = 0;
  Micros progress_at_ = 0;
};

/// The ids of every Hello, and of every question for the members. Those of the clients' calls are higher.
inline constexpr std::uint64_t kHelloId = 0;
inline constexpr std::uint64_t kMembersCallId = 1;

}  // namespace cairn::load
