#pragma once
// The table of operations: what a request may ask for. A new operation needs a row here, a case in
// the state machine (core/kv/state_machine.cc) and a verb (cli).

#include <optional>
#include <string>
#include <string_view>

#include "base/common/block.h"
#include "base/common/status.h"

namespace cairn::api {

struct OperationRow {
  Op op;
  std::string_view name;     ///< What a person types and reads, and the "op" of JSON.
  bool of_clients;           ///< False: the cluster's own; no client may ask for it.
  bool has_key;              ///< False: its key is empty.
  bool has_value;            ///< False: its value is empty.
  Slot first;                ///< The first slot at which it may stand.
  std::optional<Slot> last;  ///< The last such slot, inclusive; nothing: there is none.
};

/// Null if this program does not know the operation.
[[nodiscard]] const OperationRow* FindOperation(Op op);
/// The value of such a request is a transaction (api/transaction_format.h).
[[nodiscard]] bool IsTransaction(Op op);
[[nodiscard]] bool IsDelete(Op op);
/// "put"; "op 9" if this program does not know it.
[[nodiscard]] std::string NameOf(Op op);

/// What a request costs those who apply it, beyond its own size, as bytes of a block: a transaction
/// may read far more than it says.
[[nodiscard]] std::size_t LoadOf(const Request& request);

/// Usage if a key is empty or over its limit (base/common/limits.h).
[[nodiscard]] Status CheckKey(std::string_view key);
/// Usage if the value of an operation without a key has not the form that it needs.
[[nodiscard]] Status CheckBody(Op op, std::string_view value);
/// Whether a client may ask for this. Usage if the key or the value breaks a limit, or if the
/// operation takes no value; Denied if the operation is not for clients.
[[nodiscard]] Status CheckOperation(Op op, std::string_view key, std::string_view value);
/// The same for a request, which must also name its session: otherwise Usage.
[[nodiscard]] Status CheckRequest(const Request& request);

}  // namespace cairn::api
