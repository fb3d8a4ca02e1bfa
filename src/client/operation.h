#pragma once
// An operation of a client on the key-value store, and its result.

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
  std::optional<Op> write;  ///< A row of the table of operations (api/operation.h); none: a get.
  std::string key;
  std::string value;  ///< Empty where the operation has none.
};

/// The operation's name in the table, or "get".
[[nodiscard]] std::string NameOf(const Operation& operation);

/// A request that is not numbered yet. Requires: operation.write.
[[nodiscard]] Request RequestOf(const Operation& operation);

/// Returns the call that runs the operation as a read, if it is a transaction without puts and deletes. The
/// empty transaction stays a write, because its only use is to overtake an abandoned write.
[[nodiscard]] std::optional<api::RangeCall> ReadOnlyCallOf(const Operation& operation);

/// The result of an operation.
struct OperationResult {
  Code code = Code::kOk;
  std::string message;        ///< A sentence for a person unless ok.
  Slot slot = 0;              ///< Writes: decided at; reads: read at.
  std::string value;          ///< Reads: the value. Transactions: the results, encoded.
  NodeId leader = 0;          ///< 0: not known.
  NodeId node = 0;            ///< The node that answered; 0: none did.
  Revision revision = 0;      ///< The store's, right after a write or when a read was made.
  api::RangePart range = {};  ///< Ranges only.
  api::ChangeRefusal refusal = api::ChangeRefusal::kNone;  ///< As in api::Answer.
  Reason reason = Reason::kNone;

  [[nodiscard]] bool ok() const { return code == Code::kOk; }
};

/// The log has decided an operation with this code, and every retry gets the same.
[[nodiscard]] bool IsDecided(Code code);

/// A result that has only a code and a sentence.
[[nodiscard]] OperationResult Failed(Code code, std::string message);
[[nodiscard]] OperationResult ResultOf(const Status& status);
/// A result with everything that the answer says.
[[nodiscard]] OperationResult ResultOf(const api::Answer& answer);
/// Usage if the key or value is invalid (api/operation.h).
[[nodiscard]] Status Check(const Operation& operation);
/// Nothing if the status is ok; else the result of an operation that was never sent.
[[nodiscard]] std::optional<OperationResult> Unsent(const Status& status);
/// Sets the sentence that tells a person the result of an operation that the cluster has settled.
void Explain(const Operation& operation, OperationResult* result);

}  // namespace cairn::client
