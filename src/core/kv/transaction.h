#pragma once
// Applies a transaction (api/transaction.h) to the store. A large delete or a lease sweep can pause
// and resume, so that a transaction does not stall the event loop.

#include <memory>
#include <optional>

#include "api/transaction.h"
#include "base/common/limits.h"
#include "base/common/status.h"
#include "core/kv/changes.h"
#include "core/kv/key_budget.h"
#include "core/kv/leases.h"
#include "core/kv/skips.h"
#include "core/kv/store.h"

namespace cairn::kv {

struct TransactionOutcome {
  /// kOk, or kConditionFailed if `otherwise` ran. With these other codes, nothing was applied:
  ///  - kTooLarge: the checks exceed kMaxTxnKeys, kMaxTxnBytes or a limit of cluster version 1.
  ///  - kNoLease: a put names a lease that does not exist for the author.
  ///  - kNotFound: a put keeps the value or the lease of an absent key.
  ///  - kCompacted, kFutureRevision: a get names a revision that can't be read.
  Code code = Code::kOk;
  bool changed = false;  ///< The store changed, so the revision of Context::stamp was used.
  api::TxnResult result = {};
  std::size_t puts = 0;  ///< Number of put operations that ran; likewise `deletes`.
  std::size_t deletes = 0;
};

class TransactionRun {
 public:
  /// The pointers are not owned and must outlive the run.
  struct Context {
    const Request* request = nullptr;  ///< The request that holds the transaction.
    std::size_t request_index = 0;     ///< In the block.
    Store::ChangeStamp stamp = {};     ///< Changes get this revision and slot.
    Revision compacted = 0;            ///< The first revision that can be read.
    bool is_first_version = false;     ///< The rules of cluster version 1 apply.
    const Skips* skips = nullptr;
    Store* store = nullptr;
    Leases* leases = nullptr;
    EffectsRecorder* effects = nullptr;
    /// Must be the default for a write, whose result stays in memory and may go to a peer.
    std::size_t max_result_bytes = kMaxTxnResultBytes;
  };

  TransactionRun(api::Transaction transaction, const Context& context);
  ~TransactionRun();
  TransactionRun(const TransactionRun&) = delete;
  TransactionRun& operator=(const TransactionRun&) = delete;

  /// Starts or resumes the transaction. Returns nullopt if it paused because the budget is spent;
  /// nothing else may then change the store before the next call.
  [[nodiscard]] std::optional<TransactionOutcome> Continue(KeyBudget* budget);

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace cairn::kv
