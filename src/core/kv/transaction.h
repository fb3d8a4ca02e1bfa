#pragma once
// Applies a transaction (api/transaction.h) to the store, with pauses in its deletes.

#include <memory>
#include <optional>

#include "api/transaction.h"
#include "base/common/status.h"
#include "core/kv/changes.h"
#include "core/kv/key_budget.h"
#include "core/kv/leases.h"
#include "core/kv/skips.h"
#include "core/kv/store.h"

namespace cairn::kv {

struct Applied {
  /// kOk; kConditionFailed if a comparison did not hold, so that the operations in `otherwise` ran;
  /// kTooLarge if nothing was applied, because comparisons have more than kMaxTxnKeys keys or a limit of
  /// first_version.h is exceeded; kNoLease if nothing was applied, because a
  /// put names a lease that does not exist for the author; likewise kNotFound for a put that keeps what an absent
  /// key has, and kCompacted and kFutureRevision for a get at a revision.
  Code code = Code::kOk;
  bool changed = false;  ///< The revision of `at` was used.
  api::TxnResult result = {};
  std::size_t puts = 0;  ///< Operations that ran.
  std::size_t deletes = 0;
};

class TransactionRun {
 public:
  /// What the pointers name is not owned and must outlive the run.
  struct Setting {
    const Request* request = nullptr;  ///< The one that holds the transaction,
    std::size_t place = 0;             ///< and its place in the block.
    Store::At at = {};                 ///< Changes get this revision and slot.
    Revision compacted = 0;            ///< The first revision that can be read.
    bool is_first_version = false;     ///< The rules of first_version.h apply.
    const Skips* skips = nullptr;
    Store* store = nullptr;
    Leases* leases = nullptr;
    Effects* effects = nullptr;
  };

  TransactionRun(api::Transaction transaction, const Setting& setting);
  ~TransactionRun();
  TransactionRun(const TransactionRun&) = delete;
  TransactionRun& operator=(const TransactionRun&) = delete;

  /// Begins or goes on. Returns nothing if it has paused, because the budget is spent. Then nothing else
  /// may change the store before the next call.
  [[nodiscard]] std::optional<Applied> Continue(KeyBudget* budget);

 private:
  class Run;
  std::unique_ptr<Run> run_;
};

}  // namespace cairn::kv
