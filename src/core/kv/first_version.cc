#include "core/kv/first_version.h"

namespace cairn::kv {

bool FirstVersionLimits::Admit(const api::TxnPut& put) {
  return put.lease == 0 || leases_->MakeRoom(put.lease, ++attached_[put.lease], *store_, slot_);
}

bool FirstVersionLimits::Admit(const api::TxnDelete& del) {
  return checks_->Visit(*store_, del.keys, [](const EntryView&) { return true; });
}

TxnBudget FirstVersionLimits::BudgetOfDelete(const api::Transaction& transaction) {
  return transaction.cuts_deletes ? TxnBudget{} : kNoLimit;
}

}  // namespace cairn::kv
