#pragma once
// Defines transactions after etcd's model: comparisons, operations that run if all of them hold,
// and operations that run otherwise. A transaction is one request, so it is decided in one block
// and applied atomically.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "api/range.h"
#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::api {

/// A single key, or the range [from, to). An empty `to` means no upper bound.
struct KeySpan {
  std::string from = {};
  std::optional<std::string> to = {};  ///< If unset, the span is the single key `from`.

  friend bool operator==(const KeySpan&, const KeySpan&) = default;
};

/// Compares a field of a key, or of every key in a range, with an operand. For an absent key or an
/// empty range, the numeric fields are 0 and every comparison of the value fails.
struct Compare {
  enum class Field : std::uint8_t {
    kValue = 1,
    kVersion = 2,
    kCreated = 3,
    kRevision = 4,
    kLease = 5,
  };
  enum class Relation : std::uint8_t { kEqual = 1, kNotEqual = 2, kLess = 3, kGreater = 4 };

  KeySpan keys = {};
  Field field = Field::kValue;
  Relation relation = Relation::kEqual;
  std::string value = {};    ///< The operand for kValue.
  std::uint64_t number = 0;  ///< The operand for all other fields.

  friend bool operator==(const Compare&, const Compare&) = default;
};

struct TxnGet {
  KeySpan keys = {};
  std::uint64_t limit = 0;  ///< Maximum number of entries; 0 means no limit.
  bool keys_only = false;
  bool count_only = false;
  /// The revision to read at; 0 means the current one. An unreadable revision fails the
  /// transaction. The result omits past entries, which never change: read them with a RangeCall.
  Revision revision = 0;

  friend bool operator==(const TxnGet&, const TxnGet&) = default;
};
struct TxnPut {
  std::string key = {};
  std::string value = {};
  std::uint64_t lease = 0;
  bool previous = false;  ///< Returns the replaced entry.
  /// Keep the key's current value or lease, and ignore `value` or `lease`. The key must exist.
  bool keep_value = false;
  bool keep_lease = false;

  friend bool operator==(const TxnPut&, const TxnPut&) = default;
};
struct TxnDelete {
  KeySpan keys = {};
  bool previous = false;  ///< Returns the deleted entries.

  friend bool operator==(const TxnDelete&, const TxnDelete&) = default;
};
struct Transaction;
using TxnOperation = std::variant<TxnGet, TxnPut, TxnDelete, Transaction>;

/// Each operation sees the changes of earlier operations, and may be a nested transaction. All
/// comparisons, including nested ones, see the store as it was before the first operation.
struct Transaction {
  std::vector<Compare> compares = {};
  std::vector<TxnOperation> then = {};
  std::vector<TxnOperation> otherwise = {};
  /// Set only if an older release wrote the transaction (transaction_format.h): a delete stops at
  /// the transaction's limits, even if earlier puts have grown its range beyond them.
  bool truncates_deletes = false;

  friend bool operator==(const Transaction&, const Transaction&) = default;
};

/// The result of one operation.
struct TxnPart {
  std::uint64_t count = 0;  ///< Keys found or deleted; 0 for a put. See also TxnResult.
  bool more = false;        ///< Entries were omitted, because of the limit or the result's size.
  std::vector<Entry> entries = {};  ///< The entries found, replaced or deleted, if requested.

  friend bool operator==(const TxnPart&, const TxnPart&) = default;
};
/// Holds one part for each executed operation. A nested transaction's part has count 1 if its
/// comparisons held, and is followed by the parts of its operations.
struct TxnResult {
  bool succeeded = false;  ///< All comparisons held.
  std::vector<TxnPart> parts = {};

  friend bool operator==(const TxnResult&, const TxnResult&) = default;
};

/// Returns true if `predicate` holds for any operation in either branch, including nested ones.
[[nodiscard]] bool AnyOperation(
    const Transaction& transaction,
    const std::function<bool(const TxnOperation& operation)>& predicate);

/// Returns true for a get, and for a put or delete with `previous`.
[[nodiscard]] bool ReturnsEntries(const TxnOperation& operation);

/// Returns true if neither branch has a put or a delete.
[[nodiscard]] bool IsReadOnly(const Transaction& transaction);

/// Returns the length of the longest list: the comparisons or a branch. The comparisons and
/// operations of a nested transaction count as operations of its branch.
[[nodiscard]] std::size_t CountOperations(const Transaction& transaction);

/// Returns true if an execution of the branch may put a key twice. With `include_deletes`, also
/// returns true if it may put and delete a key, in the cases that etcd rejects.
[[nodiscard]] bool HasDuplicateWrite(const std::vector<TxnOperation>& branch, bool include_deletes);

/// Returns kUsage if the transaction exceeds a limit (base/common/limits.h), has an empty key, or
/// puts a key twice in one branch.
[[nodiscard]] Status CheckTransaction(const Transaction& transaction);

/// Estimates the cost of applying the transaction beyond its own size, in bytes of a block.
[[nodiscard]] std::size_t ApplyCost(const Transaction& transaction);

/// Returns a comparison that holds if the key has this value.
[[nodiscard]] Compare ValueIs(std::string key, std::string value);
/// Returns a comparison that holds if the key was last written at `revision` (0: it is absent).
[[nodiscard]] Compare RevisionIs(std::string key, Revision revision);

}  // namespace cairn::api
