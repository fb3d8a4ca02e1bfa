#pragma once
// Describes and validates the operations that a request can carry. A new operation needs a row in
// operation.cc, a case in core/kv/state_machine.cc and a command in cli/.

#include <optional>
#include <string>
#include <string_view>

#include "base/common/block.h"
#include "base/common/status.h"

namespace cairn::api {

struct OperationInfo {
  Op op;
  std::string_view name;          ///< Shown to users, and the "op" field in JSON.
  bool is_client_op;              ///< False if only the cluster itself may issue it.
  bool has_key;                   ///< False if the request's key must be empty.
  bool has_value;                 ///< False if the request's value must be empty.
  Slot first_slot;                ///< The first slot at which it may appear.
  std::optional<Slot> last_slot;  ///< The last such slot, inclusive, if there is one.
};

/// Returns null if this release does not know the operation.
[[nodiscard]] const OperationInfo* FindOperation(Op op);
/// Returns true if the request's value is an encoded transaction (api/transaction_format.h).
[[nodiscard]] bool IsTransaction(Op op);
[[nodiscard]] bool IsDelete(Op op);
/// Returns a name such as "put", or "op 9" if this release does not know the operation.
[[nodiscard]] std::string NameOf(Op op);

/// Estimates the cost of applying a request beyond its own size, in bytes of a block. A small
/// transaction may read a lot of data.
[[nodiscard]] std::size_t ApplyCost(const Request& request);

/// Returns kUsage if the key is empty or too long (base/common/limits.h).
[[nodiscard]] Status CheckKey(std::string_view key);
/// Returns kUsage if the value of a keyless operation, such as a transaction, is malformed.
[[nodiscard]] Status CheckBody(Op op, std::string_view value);
/// Validates a client's operation. Returns kDenied if it is unknown or not for clients, and kUsage
/// if the key or value is too long, malformed, or not allowed for the operation.
[[nodiscard]] Status CheckOperation(Op op, std::string_view key, std::string_view value);
/// Like CheckOperation, but also returns kUsage if the client id or the sequence number is 0.
[[nodiscard]] Status CheckRequest(const Request& request);

}  // namespace cairn::api
