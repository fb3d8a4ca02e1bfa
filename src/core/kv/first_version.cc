#include "core/kv/first_version.h"

namespace cairn::kv {

bool FirstVersionLimits::Admit(const api::TxnPut& put) {
  return put.lease == 0 ||
         leases_->EnsureCapacity(put.lease, ++keys_per_lease_[put.lease], *store_, slot_);
}

bool FirstVersionLimits::Admit(const api::TxnDelete& del) {
  return check_budget_->Visit(*store_, del.keys, [](const EntryView&) { return true; });
}

TxnBudget FirstVersionLimits::DeleteBudget(const api::Transaction& transaction) {
  return transaction.truncates_deletes ? TxnBudget{} : kUnlimitedTxnBudget;
}

}  // namespace cairn::kv
