#pragma once
// The rules of cluster version 1. They must never change: a new node, `cairn verify` and `cairn
// restore` replay old blocks, whose outcomes are signed in proofs and whose rows are hashed in
// checkpoints. At version 1:
//
//   - the keys that a transaction deletes count against its limit for comparisons;
//   - a delete in the first format of transactions stops at that limit;
//   - a lease has at most kMaxLeaseKeys keys (Leases::EnsureCapacity), and Leases::Sweep does not
//     run;
//   - EffectsRecorder lists all deleted keys in the block's row, and writes no chunks.

#include <cstddef>
#include <map>

#include "api/transaction.h"
#include "core/kv/leases.h"
#include "core/kv/store.h"
#include "core/kv/txn_budget.h"

namespace cairn::kv {

/// Checks the operations of one transaction against the limits of version 1, before they run.
class FirstVersionLimits {
 public:
  /// No argument is owned. `check_budget` is what remains after the comparisons.
  FirstVersionLimits(const Store* store, Leases* leases, Slot slot, TxnBudget* check_budget)
      : store_(store), leases_(leases), slot_(slot), check_budget_(check_budget) {}

  /// These two return false if the operation makes the transaction too large.
  [[nodiscard]] bool Admit(const api::TxnPut& put);
  [[nodiscard]] bool Admit(const api::TxnDelete& del);

  /// Returns the budget at which each delete of the transaction stops.
  [[nodiscard]] static TxnBudget DeleteBudget(const api::Transaction& transaction);

 private:
  const Store* store_;
  Leases* leases_;
  Slot slot_;
  TxnBudget* check_budget_;
  std::map<api::LeaseId, std::size_t> keys_per_lease_;  // keys that the puts so far will attach
};

}  // namespace cairn::kv
