#pragma once
// One logical client of the load generator, with its own session and one operation at a time. It
// builds the calls and interprets the replies; the generator decides when and where to send them. A
// reply to any transmission of an operation can finish that operation.

#include <cstdint>
#include <functional>
#include <optional>

#include "api/call.h"
#include "api/ops/write.h"
#include "cli/load/workload.h"
#include "client/link/transport.h"

namespace cairn::load {

class LoadClient {
 public:
  enum class ReplyAction : std::uint8_t {
    kIgnore,  ///< The reply is obsolete; ignore it.
    kFinish,  ///< The operation has finished; see outcome().
    kRetry,   ///< The node could not serve the operation; resend it, perhaps elsewhere.
  };

  /// `index` is the client's number in the generator. `random` generates session ids.
  LoadClient(std::uint32_t index, std::function<std::uint64_t()> random);

  /// Starts an operation without sending it. Requires: !busy().
  void Begin(const LoadOperation& operation, Workload* workload, Micros due, Micros now);
  /// Sends or resends the operation. `decided` is a slot that is known to be decided. Returns false
  /// if the call was definitely not sent.
  bool Transmit(client::Transport* transport, Slot decided, Micros now);
  ReplyAction HandleReply(const api::ClientReply& reply);
  /// Returns the outcome to report if the operation times out now.
  [[nodiscard]] Code TimeoutCode() const {
    return is_write_ ? write_->transmissions().TimeoutCode() : Code::kUnavailable;
  }
  /// Ends the operation, so that it is not sent again.
  void End();

  /// Returns the index of the client that made the call, or nullopt if no client made it.
  static std::optional<std::uint32_t> ClientIndex(std::uint64_t call_id);

  [[nodiscard]] std::uint32_t index() const { return index_; }
  [[nodiscard]] bool busy() const { return busy_; }
  [[nodiscard]] bool transmitted() const { return transmissions_ > 0; }
  [[nodiscard]] Micros due() const { return due_; }
  [[nodiscard]] Micros started_at() const { return started_at_; }
  [[nodiscard]] Code outcome() const { return outcome_; }
  /// Returns the current write, or null during a read.
  [[nodiscard]] ops::Write* write() { return is_write_ ? &*write_ : nullptr; }
  /// Returns the leader that the last reply named, or 0.
  [[nodiscard]] NodeId leader_hint() const { return leader_hint_; }

  // The generator manages these fields.
  std::size_t connection = 0;  ///< Index of the connection for the next transmission.
  Micros retry_at = 0;         ///< Earliest time of the next transmission.
  bool backing_off = false;    ///< The client waits until retry_at.
  bool followed_hint = false;  ///< The last transmission followed a leader hint.
  Micros backoff = 0;          ///< Length of the last backoff.
  Micros sent_at = 0;          ///< Time of the last transmission.
  bool in_flight = false;      ///< Counts toward its connection's in-flight limit.
  bool queued = false;         ///< Waits because its connection is at that limit.

 private:
  Code CheckAnswer(const api::Answer& answer) const;

  std::uint32_t index_;
  ops::Session session_;
  std::optional<ops::Write> write_;  // The current or last write.
  api::CallBody read_ = api::Read{};

  bool busy_ = false;
  Micros due_ = 0;
  Micros started_at_ = 0;
  std::uint64_t calls_ = 0;          // Calls made for all operations.
  std::uint64_t first_call_ = 0;     // Number of the current operation's first call.
  std::uint64_t transmissions_ = 0;  // Calls made for the current operation.
  bool is_write_ = false;
  Code outcome_ = Code::kOk;
  NodeId leader_hint_ = 0;
};

/// A call id has 16 bits for the client's index.
inline constexpr std::uint32_t kMaxLoadClients = 1U << 16;

}  // namespace cairn::load
