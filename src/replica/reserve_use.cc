#include "replica/reserve_use.h"

#include <variant>

#include "api/compaction.h"
#include "api/lease.h"
#include "api/operation.h"
#include "api/transaction_format.h"

namespace cairn::replica {
namespace {

/// Bounds the search for the first key of a range. A range that begins with more erased keys counts as used.
constexpr std::size_t kMostErasedKeys = 1024;

bool HasAnyKey(const kv::Store& store, const api::KeySpan& keys) {
  if (!keys.to) {
    return store.GetHead(keys.from).has_value();
  }
  if (!store.PassErased(keys.from, *keys.to, kMostErasedKeys)) {
    return true;
  }
  bool found = false;
  store.ScanViews(keys, [&found](const kv::EntryView& /*entry*/) {
    found = true;
    return false;
  });
  return found;
}

bool OnlyDeletes(const api::Transaction& transaction, const kv::Store& store) {
  const auto puts = [](const api::TxnOperation& operation) {
    return std::holds_alternative<api::TxnPut>(operation);
  };
  const auto deletes = [&store](const api::TxnOperation& operation) {
    const auto* const erase = std::get_if<api::TxnDelete>(&operation);
    return erase != nullptr && HasAnyKey(store, erase->keys);
  };
  return !api::AnyOperation(transaction, puts) && api::AnyOperation(transaction, deletes);
}

}  // namespace

bool FreesSpace(const Request& request, const kv::StateMachine& machine) {
  if (request.op == Op::kRevoke) {
    const std::optional<api::LeaseEnd> end = api::DecodeRevoke(request.value);
    return end && machine.leases().Has(end->id);
  }
  if (request.op == Op::kCompact) {
    const Revision first = api::DecodeCompaction(request.value).value_or(0);
    return machine.version() >= kThirdVersion && first > machine.compacted() &&
           first <= machine.revision();
  }
  if (api::IsTransaction(request.op)) {
    const Result<api::Transaction> transaction = api::DecodeTransaction(request.value);
    return transaction.ok() && OnlyDeletes(transaction.value(), machine.store());
  }
  return api::IsDelete(request.op) && HasAnyKey(machine.store(), {request.key});
}

}  // namespace cairn::replica
