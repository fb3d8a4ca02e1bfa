#include "api/transaction.h"

#include <algorithm>
#include <numeric>
#include <set>
#include <string_view>
#include <utility>

#include "base/common/limits.h"
#include "base/common/return_if_error.h"

namespace cairn::api {
namespace {

Status CheckKeyBytes(std::string_view key, const char* what) {
  if (key.empty()) {
    return Status::Usage("a transaction has an empty key");
  }
  return key.size() <= kMaxKeyBytes
             ? Status::Ok()
             : Status::Usage("a transaction has " + std::string(what) + " of " +
                             std::to_string(key.size()) + " bytes, the limit is " +
                             std::to_string(kMaxKeyBytes));
}

Status CheckSpan(const KeySpan& keys) {
  // A range may begin before the first key and end after the last one.
  if (keys.to && keys.from.empty()) {
    return keys.to->empty() ? Status::Ok() : CheckKeyBytes(*keys.to, "the end of a range");
  }
  CAIRN_RETURN_IF_ERROR(CheckKeyBytes(keys.from, "a key"));
  return keys.to && !keys.to->empty() ? CheckKeyBytes(*keys.to, "the end of a range")
                                      : Status::Ok();
}

Status CheckKeys(const Transaction& transaction);

Status CheckKeysOf(const TxnOperation& operation) {
  if (const auto* const put = std::get_if<TxnPut>(&operation)) {
    return CheckKeyBytes(put->key, "a key");
  }
  if (const auto* const get = std::get_if<TxnGet>(&operation)) {
    return CheckSpan(get->keys);
  }
  const auto* const del = std::get_if<TxnDelete>(&operation);
  return del != nullptr ? CheckSpan(del->keys) : CheckKeys(std::get<Transaction>(operation));
}

Status CheckKeys(const Transaction& transaction) {
  for (const Compare& compare : transaction.compares) {
    CAIRN_RETURN_IF_ERROR(CheckSpan(compare.keys));
  }
  for (const auto* branch : {&transaction.then, &transaction.otherwise}) {
    for (const TxnOperation& operation : *branch) {
      CAIRN_RETURN_IF_ERROR(CheckKeysOf(operation));
    }
  }
  return Status::Ok();
}

/// Collects the keys that any execution of a branch may write.
class WriteSet {
 public:
  explicit WriteSet(bool include_deletes) : include_deletes_(include_deletes) {}

  /// Returns false if one execution may write a key twice.
  bool Add(const std::vector<TxnOperation>& operations) {
    for (const TxnOperation& operation : operations) {
      const auto* const del = std::get_if<TxnDelete>(&operation);
      if (include_deletes_ && del != nullptr) {
        deletes_.push_back(&del->keys);
      }
    }
    for (const TxnOperation& operation : operations) {
      const auto* const nested = std::get_if<Transaction>(&operation);
      if (nested != nullptr && !AddNested(*nested)) {
        return false;
      }
    }
    return std::ranges::all_of(operations, [this](const TxnOperation& operation) {
      const auto* const put = std::get_if<TxnPut>(&operation);
      return put == nullptr || AddPut(put->key);
    });
  }

 private:
  /// Only one of the branches runs, so both may write the same key.
  bool AddNested(const Transaction& transaction) {
    WriteSet then(include_deletes_);
    WriteSet otherwise(include_deletes_);
    if (!then.Add(transaction.then) || !otherwise.Add(transaction.otherwise)) {
      return false;
    }
    then.puts_.merge(otherwise.puts_);
    if (!std::ranges::all_of(then.puts_, [this](std::string_view key) { return AddPut(key); })) {
      return false;
    }
    for (const WriteSet* writes : {&then, &otherwise}) {
      deletes_.insert(deletes_.end(), writes->deletes_.begin(), writes->deletes_.end());
    }
    return true;
  }

  bool AddPut(std::string_view key) {
    const bool is_deleted = std::ranges::any_of(deletes_, [key](const KeySpan* keys) {
      // Like etcd, ignore deletes of a range without an upper bound.
      return keys->to ? key >= keys->from && key < *keys->to : key == keys->from;
    });
    return !is_deleted && puts_.insert(key).second;
  }

  bool include_deletes_;
  std::set<std::string_view> puts_;
  std::vector<const KeySpan*> deletes_;
};

std::size_t CountOperations(const std::vector<TxnOperation>& branch) {
  std::size_t count = branch.size();
  for (const TxnOperation& operation : branch) {
    if (const auto* const nested = std::get_if<Transaction>(&operation)) {
      count += nested->compares.size() + CountOperations(nested->then) +
               CountOperations(nested->otherwise);
    }
  }
  return count;
}

// A read may copy a value of over 1 MiB, and a range may have kMaxTxnKeys values. These costs limit
// a 1 MiB block to 128 reads, 16 ranges, or 8 puts that keep, and so rewrite, their value.
constexpr std::size_t kKeyReadCost = 8 * 1024;
constexpr std::size_t kRangeReadCost = 64 * 1024;
constexpr std::size_t kKeepValueCost = 128 * 1024;

std::size_t ApplyCost(const KeySpan& keys) { return keys.to ? kRangeReadCost : kKeyReadCost; }

std::size_t ApplyCost(const TxnOperation& operation) {
  if (const auto* const put = std::get_if<TxnPut>(&operation)) {
    return put->keep_value ? kKeepValueCost : put->previous || put->keep_lease ? kKeyReadCost : 0;
  }
  if (const auto* const get = std::get_if<TxnGet>(&operation)) {
    return ApplyCost(get->keys);
  }
  const auto* const del = std::get_if<TxnDelete>(&operation);
  return del != nullptr ? ApplyCost(del->keys) : ApplyCost(std::get<Transaction>(operation));
}

}  // namespace

bool AnyOperation(const Transaction& transaction,
                  const std::function<bool(const TxnOperation& operation)>& predicate) {
  const auto any = [&predicate](const TxnOperation& operation) {
    const auto* const nested = std::get_if<Transaction>(&operation);
    return predicate(operation) || (nested != nullptr && AnyOperation(*nested, predicate));
  };
  return std::ranges::any_of(transaction.then, any) ||
         std::ranges::any_of(transaction.otherwise, any);
}

bool ReturnsEntries(const TxnOperation& operation) {
  const auto* const put = std::get_if<TxnPut>(&operation);
  const auto* const del = std::get_if<TxnDelete>(&operation);
  return std::holds_alternative<TxnGet>(operation) || (put != nullptr && put->previous) ||
         (del != nullptr && del->previous);
}

bool IsReadOnly(const Transaction& transaction) {
  return !AnyOperation(transaction, [](const TxnOperation& operation) {
    return std::holds_alternative<TxnPut>(operation) ||
           std::holds_alternative<TxnDelete>(operation);
  });
}

std::size_t CountOperations(const Transaction& transaction) {
  return std::max({transaction.compares.size(), CountOperations(transaction.then),
                   CountOperations(transaction.otherwise)});
}

bool HasDuplicateWrite(const std::vector<TxnOperation>& branch, bool include_deletes) {
  const bool is_one_operation =
      branch.size() == 1 && !std::holds_alternative<Transaction>(branch.front());
  return !is_one_operation && !WriteSet(include_deletes).Add(branch);
}

Status CheckTransaction(const Transaction& transaction) {
  if (const std::size_t count = CountOperations(transaction); count > kMaxTxnOperations) {
    return Status::Usage("a transaction has " + std::to_string(count) +
                         " comparisons or operations in one list, the limit is " +
                         std::to_string(kMaxTxnOperations));
  }
  CAIRN_RETURN_IF_ERROR(CheckKeys(transaction));
  return HasDuplicateWrite(transaction.then, false) ||
                 HasDuplicateWrite(transaction.otherwise, false)
             ? Status::Usage("a transaction puts one key twice")
             : Status::Ok();
}

std::size_t ApplyCost(const Transaction& transaction) {
  std::size_t bytes = 0;
  for (const Compare& compare : transaction.compares) {
    bytes += ApplyCost(compare.keys);
  }
  const auto sum = [](const std::vector<TxnOperation>& branch) {
    return std::accumulate(branch.begin(), branch.end(), std::size_t{0},
                           [](std::size_t cost, const TxnOperation& operation) {
                             return cost + ApplyCost(operation);
                           });
  };
  return bytes + std::max(sum(transaction.then), sum(transaction.otherwise));  // Only one runs.
}

Compare ValueIs(std::string key, std::string value) {
  return {.keys = {std::move(key), {}}, .value = std::move(value)};
}

Compare RevisionIs(std::string key, Revision revision) {
  return {.keys = {std::move(key), {}}, .field = Compare::Field::kRevision, .number = revision};
}

}  // namespace cairn::api
