#pragma once
// Defines Answer, a node's reply to a write, to a read of one key, and to any call that fails.

#include <cstdint>
#include <optional>
#include <string>

#include "base/common/block.h"
#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::api {

/// Why a leader refuses a membership change. The numbers are part of the protocol.
enum class ChangeRefusal : std::uint8_t {
  kNone = 0,
  // With Code::kUsage.
  kNoSuchMember = 1,
  kIdInUse = 2,
  kAddressInUse = 3,  ///< Another member has the address or the key.
  kBadAddress = 4,
  kTooManyMembers = 5,
  kLastVoter = 6,
  // With Code::kUnavailable.
  kChangeInProgress = 7,  ///< An earlier change is not complete, or the change could not be proved.
  kNoQuorumLeft = 8,      ///< The change could leave the cluster without a quorum.
  kReadmissionPending = 9,  ///< A voter has lost its data and has not regained its vote yet.
  kBehind = 10,             ///< The node is still catching up, or is not connected to the leader.
  // With Code::kUsage.
  kNoClusterKey = 11,  ///< A voter's cluster file lacks the cluster key.
  kLast = kNoClusterKey,
};

struct Answer {
  /// kFull, and kUnknownOutcome with a slot, mean that this transmission had no effect and never
  /// will. Other transmissions of the same request may have been applied.
  Code code = Code::kOk;
  std::string message;  ///< Human-readable; set unless `code` is kOk.
  Slot slot = 0;        ///< The slot of the write or read; for errors, a slot known as decided.
  std::string value;    ///< The value read, or a transaction's result (transaction_format.h).
  NodeId leader = 0;    ///< A hint: the node to ask next; 0 if unknown.
  /// The store's revision right after the write, or at the time of the read; 0 if unknown. If a
  /// read fails with kCompacted, the first readable revision.
  Revision revision = 0;
  /// Any value but kNone makes the answer final: an immediate retry at any node gets the same.
  ChangeRefusal refusal = ChangeRefusal::kNone;
  Reason reason = Reason::kNone;

  [[nodiscard]] Status status() const { return {code, message, reason}; }
};

[[nodiscard]] inline Answer AnswerFromStatus(const Status& status) {
  return {
      .code = status.code(), .message = status.message(), .value = {}, .reason = status.reason()};
}

/// Returns the message for an outcome that the state machine produced; empty for kOk.
[[nodiscard]] std::string DescribeOutcome(Code code, std::optional<Op> op = std::nullopt);

}  // namespace cairn::api
