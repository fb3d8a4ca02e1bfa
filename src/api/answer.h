#pragma once
// The answer to a client's operation.

#include <cstdint>
#include <optional>
#include <string>

#include "base/common/block.h"
#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::api {

/// Why a leader refuses to change the members. Numbers are part of the protocol.
enum class ChangeRefusal : std::uint8_t {
  kNone = 0,
  // With Code::kUsage.
  kNoSuchMember = 1,
  kIdInUse = 2,
  kAddressInUse = 3,  ///< Or the key.
  kBadAddress = 4,
  kTooMany = 5,
  kLastVoter = 6,
  // With Code::kUnavailable.
  kChangeOpen = 7,
  kNoQuorumLeft = 8,
  kReadmissionDue = 9,
  kBehind = 10,
  // With Code::kUsage.
  kNoClusterKey = 11,  ///< In the cluster file of a voter.
  kLast = kNoClusterKey,
};

/// The answer to a request, whatever its outcome.
struct Answer {
  /// kFull, and kUnknownOutcome with a slot, say that the transmission which they answer did
  /// nothing and never will. Other transmissions of the same request may have been applied.
  Code code = Code::kOk;
  std::string message;  ///< A sentence for a person unless code is kOk.
  Slot slot = 0;        ///< Decided at (writes), read at (reads), or known as decided (errors).
  std::string value;    ///< Reads: the value. Transactions: their results (transaction_format.h).
  NodeId leader = 0;    ///< A hint: the node to ask next; 0 if unknown.
  /// The store's: right after a write, or when a read was made. Of a read that is kCompacted: the first one
  /// that can be read. 0: unknown.
  Revision revision = 0;
  /// Unless it is kNone, the answer is final: another node or another try at once gets the same.
  ChangeRefusal refusal = ChangeRefusal::kNone;
  Reason reason = Reason::kNone;

  [[nodiscard]] Status status() const { return {code, message, reason}; }
};

/// Returns an answer with the code, message and reason of the status.
[[nodiscard]] inline Answer AnswerOf(const Status& status) {
  return {
      .code = status.code(), .message = status.message(), .value = {}, .reason = status.reason()};
}

/// The outcome of a request, as words for a person; empty for kOk. `code` comes from the state.
[[nodiscard]] std::string DescribeOutcome(Code code, std::optional<Op> op = std::nullopt);

}  // namespace cairn::api
