#pragma once
// One logical client of a load, with its own session and one open operation at a time. It makes the
// calls and judges the answers. The load decides when a call is sent, and over which connection.
// An answer to any transmission of an operation answers it.

#include <cstdint>
#include <functional>
#include <optional>

#include "api/call.h"
#include "api/ops/write.h"
#include "cli/load/load_work.h"
#include "client/link/transport.h"

namespace cairn::load {

class LoadClient {
 public:
  enum class Verdict : std::uint8_t {
    kStray,    ///< The reply belongs to an operation that is settled.
    kSettled,  ///< See outcome().
    kAgain,    ///< The node could not do it: send it again, perhaps to another node.
  };

  /// `index` is the client's number in the load, `random` makes the ids of its sessions.
  LoadClient(std::uint32_t index, std::function<std::uint64_t()> random);

  /// Requires: not busy.
  void Begin(const LoadOperation& operation, LoadWork* work, Micros due, Micros now);
  /// Sends the operation, for the first time or again. `decided` is a slot that is known as decided now.
  /// False: it was surely not sent.
  bool Transmit(client::Transport* transport, Slot decided, Micros now);
  Verdict Take(const api::ClientReply& reply);
  /// What is known of the operation when its time is up.
  [[nodiscard]] Code GiveUp() const {
    return is_write_ ? write_->transmissions().Unsettled() : Code::kUnavailable;
  }
  /// Ends the operation: it is not sent again.
  void End();

  /// The client that made the call; nothing if it was not a client's call.
  static std::optional<std::uint32_t> IndexOf(std::uint64_t call_id);

  [[nodiscard]] std::uint32_t index() const { return index_; }
  [[nodiscard]] bool busy() const { return busy_; }
  [[nodiscard]] bool transmitted() const { return transmissions_ > 0; }
  [[nodiscard]] Micros due() const { return due_; }
  [[nodiscard]] Micros began() const { return began_; }
  [[nodiscard]] Code outcome() const { return outcome_; }
  /// The leader that the last answer named; 0: none.
  [[nodiscard]] NodeId hint() const { return hint_; }

  // Fields that the load manages.
  std::size_t connection = 0;  ///< For the next transmission.
  Micros wait_until = 0;       ///< Earliest time of the next transmission.
  bool pausing = false;        ///< The client waits for wait_until.
  bool followed = false;       ///< The last transmission went to a leader that an answer had named.
  Micros pause = 0;            ///< Length of the last pause before a transmission.
  Micros sent_at = 0;          ///< Time of the last transmission.
  bool placed = false;         ///< The client has a place on its connection.
  bool queued = false;         ///< The client waits for a place there.

 private:
  Code Settle(const api::Answer& answer) const;

  std::uint32_t index_;
  ops::Session session_;
  std::optional<ops::Write> write_;  // the last one
  api::CallBody read_ = api::Read{};

  bool busy_ = false;
  Micros due_ = 0;
  Micros began_ = 0;
  std::uint64_t calls_ = 0;          // of all operations
  std::uint64_t first_call_ = 0;     // of this operation
  std::uint64_t transmissions_ = 0;  // of this operation
  bool is_write_ = false;
  Code outcome_ = Code::kOk;
  NodeId hint_ = 0;
};

/// The most clients for which call ids have room.
inline constexpr std::uint32_t kMaxLoadClients = 1U << 16;

}  // namespace cairn::load
