#pragma once
// Transactions: comparisons, operations that run if all of them hold, and operations that run
// otherwise. The model is etcd's. A transaction is one request: it is decided in one block, and
// applied there as a whole.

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

/// One key, or the keys from `from` on and before `to` (empty: to the end).
struct KeySpan {
  std::string from = {};
  std::optional<std::string> to = {};  ///< None: `from` alone.

  friend bool operator==(const KeySpan&, const KeySpan&) = default;
};

/// Compares what the store holds under a key, or under each key of a range, with an operand. An
/// absent key has numbers of 0 and no value: a comparison of its value does not hold. The same is
/// true of a range without keys.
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
  std::string value = {};    ///< The operand of kValue,
  std::uint64_t number = 0;  ///< and of all other fields.

  friend bool operator==(const Compare&, const Compare&) = default;
};

struct TxnGet {
  KeySpan keys = {};
  std::uint64_t limit = 0;  ///< Maximum number of entries; 0: none is set.
  bool keys_only = false;
  bool count_only = false;
  /// As it was at this revision; 0: as it is. The transaction is refused if that can't be read, but
  /// returns nothing of it: a RangeCall reads what never changes.
  Revision revision = 0;

  friend bool operator==(const TxnGet&, const TxnGet&) = default;
};
struct TxnPut {
  std::string key = {};
  std::string value = {};
  std::uint64_t lease = 0;
  bool previous = false;  ///< Return the entry that it replaces.
  /// The key must exist, and its value or its lease stays: `value` or `lease` has no effect.
  bool keep_value = false;
  bool keep_lease = false;

  friend bool operator==(const TxnPut&, const TxnPut&) = default;
};
struct TxnDelete {
  KeySpan keys = {};
  bool previous = false;  ///< Return the entries that it deletes.

  friend bool operator==(const TxnDelete&, const TxnDelete&) = default;
};
struct Transaction;
using TxnOperation = std::variant<TxnGet, TxnPut, TxnDelete, Transaction>;

/// Operations see the changes of those before them, and may be transactions themselves. All comparisons,
/// theirs included, look at the store before the first operation.
struct Transaction {
  std::vector<Compare> compares = {};
  std::vector<TxnOperation> then = {};
  std::vector<TxnOperation> otherwise = {};
  /// Only of what older programs wrote (transaction_format.h): a delete ends at the limits of a
  /// transaction, even if the puts before it have made its range larger than that.
  bool cuts_deletes = false;

  friend bool operator==(const Transaction&, const Transaction&) = default;
};

/// What one operation returns.
struct TxnPart {
  std::uint64_t count = 0;  ///< Keys found (get) or deleted; a put has 0; a transaction: see below.
  bool more = false;        ///< Entries are missing: of the limit, or for want of room.
  std::vector<Entry> entries = {};  ///< Those found (get), replaced or deleted, if asked for.

  friend bool operator==(const TxnPart&, const TxnPart&) = default;
};
/// What a transaction returns: a part for each operation that ran. That of a transaction within has the
/// count 1 if its comparisons held, and the parts of its operations follow.
struct TxnResult {
  bool succeeded = false;  ///< All comparisons held.
  std::vector<TxnPart> parts = {};

  friend bool operator==(const TxnResult&, const TxnResult&) = default;
};

/// Whether it is true of any operation in either branch, also of transactions within.
[[nodiscard]] bool AnyOperation(const Transaction& transaction,
                                const std::function<bool(const TxnOperation& operation)>& is_true);

/// Whether it is a get, or asks for what it replaces.
[[nodiscard]] bool ReturnsEntries(const TxnOperation& operation);

/// Whether neither branch has a put or a delete.
[[nodiscard]] bool IsReadOnly(const Transaction& transaction);

/// The number of its comparisons, or of the operations in a branch, whichever is greatest. What stands in
/// a transaction within counts as operations.
[[nodiscard]] std::size_t CountOf(const Transaction& transaction);

/// Whether a run of the branch may put a key twice. `or_deletes`: or put a key and delete it, as far as etcd
/// refuses that.
[[nodiscard]] bool WritesTwice(const std::vector<TxnOperation>& branch, bool or_deletes);

/// Usage, with a sentence, if the transaction breaks a limit (base/common/limits.h), has an empty key, or
/// puts a key twice in one branch.
[[nodiscard]] Status CheckTransaction(const Transaction& transaction);

/// What applying it costs, as bytes of a block, beyond its own size.
[[nodiscard]] std::size_t LoadOf(const Transaction& transaction);

/// The shortest way to write the most frequent transactions.
[[nodiscard]] Compare ValueIs(std::string key, std::string value);
/// 0: the key does not exist.
[[nodiscard]] Compare RevisionIs(std::string key, Revision revision);

}  // namespace cairn::api
