#pragma once
// The rules of cluster version 1. They must never change: a new node, `cairn verify` and `cairn restore` replay
// old blocks, whose outcomes are signed in proofs and whose rows are hashed in checkpoints. At version 1:
//
//   - the keys that a transaction deletes count against its limit for comparisons;
//   - a delete in the first format of transactions stops at that limit;
//   - a lease has at most kMaxLeaseKeys keys (Leases::MakeRoom), and Leases::Sweep does not run;
//   - Effects lists all deleted keys in the block's row, and writes no pieces.

#include <cstddef>
#include <map>

#include "api/transaction.h"
#include "core/kv/leases.h"
#include "core/kv/store.h"
#include "core/kv/txn_budget.h"

namespace cairn::kv {

/// Checks the operations of one transaction before they run.
class FirstVersionLimits {
 public:
  /// No argument is owned. `checks` is the budget that the comparisons have left.
  FirstVersionLimits(const Store* store, Leases* leases, Slot slot, TxnBudget* checks)
      : store_(store), leases_(leases), slot_(slot), checks_(checks) {}

  /// These return false if the transaction is too large with this operation.
  [[nodiscard]] bool Admit(const api::TxnPut& put);
  [[nodiscard]] bool Admit(const api::TxnDelete& del);

  /// Returns the budget at which each delete of the transaction stops.
  [[nodiscard]] static TxnBudget BudgetOfDelete(const api::Transaction& transaction);

 private:
  const Store* store_;
  Leases* leases_;
  Slot slot_;
  TxnBudget* checks_;
  std::map<api::LeaseId, std::size_t> attached_;
};

}  // namespace cairn::kv
