#pragma once
// The answer to a client's operation.

#include <string>

#include "common/status.h"
#include "common/types.h"

namespace cairn::api {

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
};

/// The outcome of a request, as words for a person; empty for kOk. `code` comes from the state.
[[nodiscard]] std::string DescribeOutcome(Code code);

}  // namespace cairn::api
