#include "core/replica/reserve_use.h"

#include <algorithm>
#include <variant>

#include "api/compaction.h"
#include "api/lease.h"
#include "api/operation.h"
#include "api/transaction_format.h"
#include "core/kv/compare.h"

namespace cairn::replica {
namespace {

/// Bounds the search for a range's first key. A range with more tombstones counts as non-empty.
constexpr std::size_t kMaxSkippedTombstones = 1024;
/// A larger transaction could take more space than it frees.
constexpr std::size_t kMaxFreeingBytes = std::size_t{64} << 10;

bool HasAnyKey(const kv::Store& store, const api::KeySpan& keys) {
  if (!keys.to) {
    return store.GetHead(keys.from).has_value();
  }
  if (!store.SkipTombstones(keys.from, *keys.to, kMaxSkippedTombstones)) {
    return true;
  }
  bool found = false;
  store.ScanViews(keys, [&found](const kv::EntryView& /*entry*/) {
    found = true;
    return false;
  });
  return found;
}

/// Returns true if the branch that would run now deletes a key. Range comparisons are too costly to
/// evaluate here, so a transaction with one does not count.
bool WouldDelete(const api::Transaction& transaction, const kv::Store& store) {
  bool holds = true;
  for (const api::Compare& compare : transaction.compares) {
    if (compare.keys.to) {
      return false;
    }
    const std::optional<api::Entry> entry = store.Get(compare.keys.from);
    holds = entry ? kv::CompareHolds(compare, *entry) : kv::CompareHoldsWithoutKey(compare);
    if (!holds) {
      break;
    }
  }
  const auto deletes = [&store](const api::TxnOperation& operation) {
    const auto* const erase = std::get_if<api::TxnDelete>(&operation);
    return erase != nullptr && HasAnyKey(store, erase->keys);
  };
  return std::ranges::any_of(holds ? transaction.then : transaction.otherwise, deletes);
}

bool OnlyDeletes(std::string_view encoded, const kv::Store& store) {
  if (encoded.size() > kMaxFreeingBytes) {
    return false;
  }
  const Result<api::Transaction> transaction = api::DecodeTransaction(encoded);
  const auto puts = [](const api::TxnOperation& operation) {
    return std::holds_alternative<api::TxnPut>(operation);
  };
  return transaction.ok() && !api::AnyOperation(transaction.value(), puts) &&
         WouldDelete(transaction.value(), store);
}

}  // namespace

bool FreesSpace(const Request& request, const kv::StateMachine& machine) {
  if (request.op == Op::kRevoke) {
    const std::optional<api::LeaseRevoke> end = api::DecodeRevoke(request.value);
    return end && machine.leases().Has(end->id);
  }
  if (request.op == Op::kCompact) {
    const Revision first = api::DecodeCompaction(request.value).value_or(0);
    return first > machine.compacted() && first <= machine.revision();
  }
  if (api::IsTransaction(request.op)) {
    return OnlyDeletes(request.value, machine.store());
  }
  return api::IsDelete(request.op) && HasAnyKey(machine.store(), {request.key});
}

}  // namespace cairn::replica
