#include "core/kv/transaction.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <variant>

#include "base/common/limits.h"
#include "core/kv/compare.h"
#include "core/kv/first_version.h"
#include "core/kv/txn_budget.h"

namespace cairn::kv {

using api::Compare;
using api::Transaction;
using api::TxnDelete;
using api::TxnGet;
using api::TxnOperation;
using api::TxnPart;
using api::TxnPut;

class TransactionRun::Impl {
 public:
  Impl(Transaction transaction, const Context& context)
      : transaction_(std::move(transaction)),
        request_(*context.request),
        request_index_(context.request_index),
        stamp_(context.stamp),
        compacted_(context.compacted),
        is_first_version_(context.is_first_version),
        skips_(context.skips),
        store_(context.store),
        leases_(context.leases),
        effects_(context.effects),
        max_result_bytes_(context.max_result_bytes) {}

  std::optional<TransactionOutcome> Continue(KeyBudget* budget) {
    if (!std::exchange(has_begun_, true)) {
      const std::optional<bool> holds = Plan(transaction_);
      if (const Code refused = holds ? Check() : Code::kTooLarge; refused != Code::kOk) {
        effects_->RecordNoChange(request_index_);
        return TransactionOutcome{.code = refused};
      }
      holds_ = holds.value_or(false);
      effects_->BeginTransaction(request_index_, holds_, is_first_version_);
    }
    while (parts_.size() < plan_.size()) {
      if (!Execute(plan_[parts_.size()], budget)) {
        return std::nullopt;
      }
    }
    if (!changed_) {
      effects_->MarkUnchanged();
    }
    return TransactionOutcome{holds_ ? Code::kOk : Code::kConditionFailed,
                              changed_,
                              {holds_, std::move(parts_)},
                              Count<TxnPut>(),
                              Count<TxnDelete>()};
  }

 private:
  struct PlannedOperation {
    const TxnOperation* operation;
    bool held;  // For a nested transaction: whether its comparisons held.
  };
  struct PendingDelete {
    api::KeySpan rest = {};
    TxnBudget limit = {};
    TxnPart part = {};
  };

  template <typename Kind>
  [[nodiscard]] std::size_t Count() const {
    return static_cast<std::size_t>(
        std::ranges::count_if(plan_, [](const PlannedOperation& planned) {
          return std::holds_alternative<Kind>(*planned.operation);
        }));
  }

  /// Appends the operations that will run to plan_. Returns whether the comparisons hold, or
  /// nullopt if they exceed the budget.
  std::optional<bool> Plan(const Transaction& transaction) {
    const std::optional<bool> holds = EvaluateCompares(transaction.compares);
    if (!holds) {
      return holds;
    }
    for (const TxnOperation& operation : *holds ? transaction.then : transaction.otherwise) {
      plan_.push_back({&operation, false});
      const std::size_t index = plan_.size() - 1;
      if (const auto* const nested = std::get_if<Transaction>(&operation)) {
        const std::optional<bool> held = Plan(*nested);
        if (!held) {
          return held;
        }
        plan_[index].held = *held;
      }
    }
    return holds;
  }

  /// Returns kOk, or the reason why the operations can't run. It checks the store as it is before
  /// the transaction, whose own puts can still add a few keys to its deletes.
  Code Check() {
    FirstVersionLimits limits(store_, leases_, stamp_.slot, &check_budget_);
    Code code = Code::kOk;
    for (const PlannedOperation& planned : plan_) {
      if (const auto* const put = std::get_if<TxnPut>(planned.operation)) {
        code = CheckPut(*put, &limits);
      } else if (const auto* const del = std::get_if<TxnDelete>(planned.operation);
                 del != nullptr && is_first_version_ && !limits.Admit(*del)) {
        code = Code::kTooLarge;
      }
      if (code != Code::kOk) {
        return code;
      }
    }
    for (const PlannedOperation& planned : plan_) {
      const auto* const get = std::get_if<TxnGet>(planned.operation);
      const Revision revision = get == nullptr ? 0 : get->revision;
      if (revision != 0 && (revision < compacted_ || skips_->FindCovering(revision) != nullptr)) {
        return Code::kCompacted;
      }
      if (revision >= stamp_.revision) {
        return Code::kFutureRevision;
      }
    }
    return Code::kOk;
  }

  /// Runs the operation and appends its result to parts_. Returns false if it paused.
  bool Execute(const PlannedOperation& planned, KeyBudget* budget) {
    if (const auto* const del = std::get_if<TxnDelete>(planned.operation)) {
      return Delete(*del, budget);
    }
    if (const auto* const put = std::get_if<TxnPut>(planned.operation)) {
      if (put->lease != 0 && !is_first_version_ && !leases_->Sweep(put->lease, *store_, budget)) {
        return false;
      }
      parts_.push_back(Put(*put));
    } else if (const auto* const get = std::get_if<TxnGet>(planned.operation)) {
      parts_.push_back(Get(*get));
    } else {
      effects_->RecordBranch(planned.held);
      parts_.push_back({.count = planned.held ? 1U : 0U});
    }
    return true;
  }

  TxnPart Get(const TxnGet& get) {
    TxnPart part;
    if (get.revision != 0) {
      part.more = true;
      return part;
    }
    const bool in_budget = get_budget_.Visit(*store_, get.keys, [&](const EntryView& entry) {
      if (get.limit != 0 && part.count == get.limit) {
        part.more = true;
        return false;
      }
      ++part.count;
      if (!get.count_only) {
        AddResult(entry, !get.keys_only, &part);
      }
      return true;
    });
    part.more = part.more || !in_budget;
    return part;
  }

  TxnPart Put(const TxnPut& put) {
    TxnPart part;
    std::optional<Entry> entry;  // The same transaction may have deleted the key meanwhile.
    if (put.previous || put.keep_value || put.keep_lease) {
      store_->ScanViews({put.key, {}}, [&](const EntryView& found) {
        entry = put.keep_value ? found.Copy() : found.WithoutValue();
        if (put.previous) {
          AddResult(found, true, &part);
        }
        return true;
      });
    }
    const std::string& value = put.keep_value && entry ? entry->value : put.value;
    const api::LeaseId lease = put.keep_lease && entry ? entry->lease : put.lease;
    if (put.keep_value) {
      effects_->RecordKeptValue(value);
    }
    if (put.keep_lease) {
      effects_->RecordKeptLease(lease);
    }
    store_->Put(put.key, value, lease, stamp_);
    if (lease != 0) {
      leases_->Attach(lease, put.key);
    }
    changed_ = true;
    return part;
  }

  bool Delete(const TxnDelete& del, KeyBudget* budget) {
    if (!pending_delete_) {
      pending_delete_ =
          PendingDelete{del.keys, is_first_version_ ? FirstVersionLimits::DeleteBudget(transaction_)
                                                    : kUnlimitedTxnBudget};
    }
    PendingDelete& pending = *pending_delete_;
    std::vector<std::pair<std::string, KeyAge>>
        deleted;  // Buffered: a scan must not write a chunk.
    const auto admit = [&](const EntryView& entry) {
      if (!pending.limit.Charge(entry)) {
        return false;
      }
      if (del.previous) {
        AddResult(entry, true, &pending.part);
      }
      const RecordHead head = entry.Head();
      deleted.emplace_back(entry.key, KeyAge{head.created, head.version});
      return true;
    };
    for (bool is_done = false; !is_done;) {
      KeyBudget step(kMaxChunkKeys);
      is_done = store_->DeleteSome(&pending.rest, budget->IsLimited() ? budget : &step, admit);
      for (const auto& [key, age] : std::exchange(deleted, {})) {
        effects_->AddDeletedKey(key, age);
      }
      if (!is_done && budget->IsLimited()) {
        return false;
      }
    }
    pending.part.count = effects_->EndDelete();
    changed_ = changed_ || pending.part.count > 0;
    parts_.push_back(std::move(pending.part));
    pending_delete_.reset();
    return true;
  }

  /// Returns whether all comparisons hold, or nullopt if they exceed the budget.
  std::optional<bool> EvaluateCompares(const std::vector<Compare>& compares) {
    for (const Compare& compare : compares) {
      bool any = false;
      bool holds = true;
      over_budget_ = !check_budget_.Visit(*store_, compare.keys, [&](const EntryView& entry) {
        any = true;
        holds = CompareHolds(
            compare, compare.field == Compare::Field::kValue ? entry.Copy() : entry.WithoutValue());
        return holds;
      });
      if (!any) {
        holds = CompareHoldsWithoutKey(compare);
      }
      if (over_budget_ || !holds) {
        return over_budget_ ? std::nullopt : std::optional(false);
      }
    }
    return true;
  }

  Code CheckPut(const TxnPut& put, FirstVersionLimits* limits) {
    if (put.lease != 0 && !leases_->IsUsableBy(request_, put.lease)) {
      return Code::kNoLease;
    }
    if (is_first_version_ && !limits->Admit(put)) {
      return Code::kTooLarge;
    }
    bool found = !put.keep_value && !put.keep_lease;
    const bool in_budget =
        found || check_budget_.Visit(*store_, {put.key, {}},
                                     [&found](const EntryView&) { return found = true; });
    return !in_budget ? Code::kTooLarge : found ? Code::kOk : Code::kNotFound;
  }

  /// Adds the entry to the results if it fits. A part ends at the first entry that does not fit.
  void AddResult(const EntryView& entry, bool with_value, TxnPart* part) {
    const std::size_t bytes =
        entry.key.size() + (with_value ? ValueSize(entry.record) : 0) + sizeof(Entry);
    part->more = part->more || (result_bytes_ > 0 && result_bytes_ + bytes > max_result_bytes_);
    if (!part->more) {
      result_bytes_ += bytes;
      part->entries.push_back(with_value ? entry.Copy() : entry.WithoutValue());
    }
  }

  const Transaction transaction_;
  const Request& request_;
  std::size_t request_index_;
  Store::ChangeStamp stamp_;
  Revision compacted_;
  bool is_first_version_;
  const Skips* skips_;
  Store* store_;
  Leases* leases_;
  EffectsRecorder* effects_;
  std::size_t max_result_bytes_;
  bool has_begun_ = false;
  bool holds_ = false;
  bool changed_ = false;
  std::vector<PlannedOperation> plan_;
  std::vector<TxnPart> parts_;  // results of the finished operations
  std::optional<PendingDelete> pending_delete_;
  bool over_budget_ = false;
  TxnBudget check_budget_;  // for Plan and Check
  TxnBudget get_budget_;
  std::size_t result_bytes_ = 0;
};

TransactionRun::TransactionRun(Transaction transaction, const Context& context)
    : impl_(std::make_unique<Impl>(std::move(transaction), context)) {}

TransactionRun::~TransactionRun() = default;

std::optional<TransactionOutcome> TransactionRun::Continue(KeyBudget* budget) {
  return impl_->Continue(budget);
}

}  // namespace cairn::kv
