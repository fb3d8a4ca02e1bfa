#pragma once
// A client's operation on the key-value store, its result, and helpers that build results.

#include <optional>
#include <string>
#include <string_view>

#include "api/answer.h"
#include "api/call.h"
#include "base/common/block.h"
#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::client {

struct Operation {
  std::optional<Op> write;  ///< The type of write (api/operation.h); nullopt for a get.
  std::string key;
  std::string value;  ///< Empty if the operation takes no value.
};

/// Returns the operation's name, such as "put" or "get".
[[nodiscard]] std::string NameOf(const Operation& operation);

/// Returns the request, without a sequence number yet. Requires: `operation.write` is set.
[[nodiscard]] Request ToRequest(const Operation& operation);

/// Returns a read call for the operation, if it is a transaction without puts or deletes. The empty
/// transaction stays a write, because its only use is to overtake an abandoned write.
[[nodiscard]] std::optional<api::RangeCall> AsReadOnlyCall(const Operation& operation);

struct OperationResult {
  Code code = Code::kOk;
  std::string message;        ///< Describes the error, for people.
  Slot slot = 0;              ///< The slot at which a write was decided or a read was served.
  std::string value;          ///< The value that was read, or a transaction's encoded results.
  NodeId leader = 0;          ///< 0 if unknown.
  NodeId node = 0;            ///< The node that replied; 0 if none did.
  Revision revision = 0;      ///< The store's revision after the write, or at the read.
  api::RangePart range = {};  ///< Ranges only.
  api::ChangeRefusal refusal = api::ChangeRefusal::kNone;  ///< As in api::Answer.
  Reason reason = Reason::kNone;

  [[nodiscard]] bool ok() const { return code == Code::kOk; }
};

/// Returns true if `code` is an outcome that the log has decided, which a retry would get too.
[[nodiscard]] bool IsDecided(Code code);

[[nodiscard]] OperationResult ErrorResult(Code code, std::string message);
[[nodiscard]] OperationResult ToOperationResult(const Status& status);
[[nodiscard]] OperationResult ToOperationResult(const api::Answer& answer);
/// Returns kUsage if the key or value is invalid (api/operation.h).
[[nodiscard]] Status ValidateOperation(const Operation& operation);
/// Returns nullopt if `status` is OK, or else an error whose message adds that nothing was sent.
[[nodiscard]] std::optional<OperationResult> NotSentError(const Status& status);
/// Sets the message of a settled operation: names a missing key, or clears the message on success.
void SetResultMessage(const Operation& operation, OperationResult* result);

}  // namespace cairn::client
