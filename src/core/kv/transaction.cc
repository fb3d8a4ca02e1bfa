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

class TransactionRun::Run {
 public:
  Run(Transaction transaction, const Setting& setting)
      : transaction_(std::move(transaction)),
        request_(*setting.request),
        place_(setting.place),
        at_(setting.at),
        compacted_(setting.compacted),
        is_first_version_(setting.is_first_version),
        skips_(setting.skips),
        store_(setting.store),
        leases_(setting.leases),
        effects_(setting.effects) {}

  std::optional<Applied> Continue(KeyBudget* budget) {
    if (!std::exchange(has_begun_, true)) {
      const std::optional<bool> holds = Choose(transaction_);
      if (const Code refused = holds ? Check() : Code::kTooLarge; refused != Code::kOk) {
        effects_->Nothing(place_);
        return Applied{.code = refused};
      }
      holds_ = holds.value_or(false);
      effects_->BeginTransaction(place_, holds_, is_first_version_);
    }
    while (parts_.size() < chosen_.size()) {
      if (!Do(chosen_[parts_.size()], budget)) {
        return std::nullopt;
      }
    }
    if (!changed_) {
      effects_->Withdraw();
    }
    return Applied{holds_ ? Code::kOk : Code::kConditionFailed,
                   changed_,
                   {holds_, std::move(parts_)},
                   Count<TxnPut>(),
                   Count<TxnDelete>()};
  }

 private:
  struct Chosen {
    const TxnOperation* operation;
    bool held;  // For a nested transaction: whether its comparisons held.
  };
  struct Deleting {
    api::KeySpan rest = {};
    TxnBudget limit = {};
    TxnPart part = {};
  };

  template <typename Kind>
  [[nodiscard]] std::size_t Count() const {
    return static_cast<std::size_t>(std::ranges::count_if(chosen_, [](const Chosen& chosen) {
      return std::holds_alternative<Kind>(*chosen.operation);
    }));
  }

  /// Appends the operations that will run to plan_. Returns whether the comparisons hold, or
  /// nullopt if they exceed the budget.
  std::optional<bool> Choose(const Transaction& transaction) {
    const std::optional<bool> holds = Compares(transaction.compares);
    if (!holds) {
      return holds;
    }
    for (const TxnOperation& operation : *holds ? transaction.then : transaction.otherwise) {
      chosen_.push_back({&operation, false});
      const std::size_t place = chosen_.size() - 1;
      if (const auto* const within = std::get_if<Transaction>(&operation)) {
        const std::optional<bool> held = Choose(*within);
        if (!held) {
          return held;
        }
        chosen_[place].held = *held;
      }
    }
    return holds;
  }

  /// Returns kOk, or the reason why the operations can't run. It checks the store as it is before
  /// the transaction, whose own puts can still add a few keys to its deletes.
  Code Check() {
    FirstVersionLimits limits(store_, leases_, at_.slot, &checks_);
    Code code = Code::kOk;
    for (const Chosen& chosen : chosen_) {
      if (const auto* const put = std::get_if<TxnPut>(chosen.operation)) {
        code = CheckPut(*put, &limits);
      } else if (const auto* const del = std::get_if<TxnDelete>(chosen.operation);
                 del != nullptr && is_first_version_ && !limits.Admit(*del)) {
        code = Code::kTooLarge;
      }
      if (code != Code::kOk) {
        return code;
      }
    }
    for (const Chosen& chosen : chosen_) {
      const auto* const get = std::get_if<TxnGet>(chosen.operation);
      const Revision revision = get == nullptr ? 0 : get->revision;
      if (revision != 0 && (revision < compacted_ || skips_->Over(revision) != nullptr)) {
        return Code::kCompacted;
      }
      if (revision >= at_.revision) {
        return Code::kFutureRevision;
      }
    }
    return Code::kOk;
  }

  /// Runs the operation and appends its result to parts_. Returns false if it paused.
  bool Do(const Chosen& chosen, KeyBudget* budget) {
    if (const auto* const del = std::get_if<TxnDelete>(chosen.operation)) {
      return Delete(*del, budget);
    }
    if (const auto* const put = std::get_if<TxnPut>(chosen.operation)) {
      if (put->lease != 0 && !is_first_version_ && !leases_->Sweep(put->lease, *store_, budget)) {
        return false;
      }
      parts_.push_back(Put(*put));
    } else if (const auto* const get = std::get_if<TxnGet>(chosen.operation)) {
      parts_.push_back(Get(*get));
    } else {
      effects_->Chose(chosen.held);
      parts_.push_back({.count = chosen.held ? 1U : 0U});
    }
    return true;
  }

  TxnPart Get(const TxnGet& get) {
    TxnPart part;
    if (get.revision != 0) {
      part.more = true;
      return part;
    }
    const bool all = gets_.Visit(*store_, get.keys, [&](const EntryView& entry) {
      if (get.limit != 0 && part.count == get.limit) {
        part.more = true;
        return false;
      }
      ++part.count;
      if (!get.count_only) {
        Add(entry, !get.keys_only, &part);
      }
      return true;
    });
    part.more = part.more || !all;
    return part;
  }

  TxnPart Put(const TxnPut& put) {
    TxnPart part;
    std::optional<Entry> entry;  // The same transaction may have deleted the key meanwhile.
    if (put.previous || put.keep_value || put.keep_lease) {
      store_->ScanViews({put.key, {}}, [&](const EntryView& found) {
        entry = put.keep_value ? found.Copy() : found.WithoutValue();
        if (put.previous) {
          Add(found, true, &part);
        }
        return true;
      });
    }
    const std::string& value = put.keep_value && entry ? entry->value : put.value;
    const api::LeaseId lease = put.keep_lease && entry ? entry->lease : put.lease;
    if (put.keep_value) {
      effects_->KeptValue(value);
    }
    if (put.keep_lease) {
      effects_->KeptLease(lease);
    }
    store_->Put(put.key, value, lease, at_);
    if (lease != 0) {
      leases_->Attach(lease, put.key);
    }
    changed_ = true;
    return part;
  }

  bool Delete(const TxnDelete& del, KeyBudget* budget) {
    if (!deleting_) {
      deleting_ =
          Deleting{del.keys,
                   is_first_version_ ? FirstVersionLimits::BudgetOfDelete(transaction_) : kNoLimit};
    }
    Deleting& deleting = *deleting_;
    std::vector<std::pair<std::string, Age>> gone;  // Buffered: a scan must not write a chunk.
    const auto admit = [&](const EntryView& entry) {
      if (!deleting.limit.Take(entry)) {
        return false;
      }
      if (del.previous) {
        Add(entry, true, &deleting.part);
      }
      const RecordHead head = entry.Head();
      gone.emplace_back(entry.key, Age{head.created, head.version});
      return true;
    };
    for (bool is_done = false; !is_done;) {
      KeyBudget step(kPieceKeys);
      is_done = store_->DeleteSome(&deleting.rest, budget->IsLimited() ? budget : &step, admit);
      for (const auto& [key, age] : std::exchange(gone, {})) {
        effects_->Deleted(key, age);
      }
      if (!is_done && budget->IsLimited()) {
        return false;
      }
    }
    deleting.part.count = effects_->EndDelete();
    changed_ = changed_ || deleting.part.count > 0;
    parts_.push_back(std::move(deleting.part));
    deleting_.reset();
    return true;
  }

  /// Returns whether all comparisons hold, or nullopt if they exceed the budget.
  std::optional<bool> Compares(const std::vector<Compare>& compares) {
    for (const Compare& compare : compares) {
      bool any = false;
      bool holds = true;
      too_many_ = !checks_.Visit(*store_, compare.keys, [&](const EntryView& entry) {
        any = true;
        holds = Holds(
            compare, compare.field == Compare::Field::kValue ? entry.Copy() : entry.WithoutValue());
        return holds;
      });
      if (!any) {
        holds = HoldsWithoutKey(compare);
      }
      if (too_many_ || !holds) {
        return too_many_ ? std::nullopt : std::optional(false);
      }
    }
    return true;
  }

  Code CheckPut(const TxnPut& put, FirstVersionLimits* limits) {
    if (put.lease != 0 && !leases_->IsFor(request_, put.lease)) {
      return Code::kNoLease;
    }
    if (is_first_version_ && !limits->Admit(put)) {
      return Code::kTooLarge;
    }
    bool found = !put.keep_value && !put.keep_lease;
    const bool within = found || checks_.Visit(*store_, {put.key, {}},
                                               [&found](const EntryView&) { return found = true; });
    return !within ? Code::kTooLarge : found ? Code::kOk : Code::kNotFound;
  }

  /// Adds the entry to the results if it fits. A part ends at the first entry that does not fit.
  void Add(const EntryView& entry, bool with_value, TxnPart* part) {
    const std::size_t bytes =
        entry.key.size() + (with_value ? ValueSize(entry.record) : 0) + sizeof(Entry);
    part->more = part->more || (result_bytes_ > 0 && result_bytes_ + bytes > kMaxTxnResultBytes);
    if (!part->more) {
      result_bytes_ += bytes;
      part->entries.push_back(with_value ? entry.Copy() : entry.WithoutValue());
    }
  }

  const Transaction transaction_;
  const Request& request_;
  std::size_t place_;
  Store::At at_;
  Revision compacted_;
  bool is_first_version_;
  const Skips* skips_;
  Store* store_;
  Leases* leases_;
  Effects* effects_;
  bool has_begun_ = false;
  bool holds_ = false;
  bool changed_ = false;
  std::vector<Chosen> chosen_;
  std::vector<TxnPart> parts_;  // results of the finished operations
  std::optional<Deleting> deleting_;
  bool too_many_ = false;
  TxnBudget checks_;  // for Plan and Check
  TxnBudget gets_;
  std::size_t result_bytes_ = 0;
};

TransactionRun::TransactionRun(Transaction transaction, const Setting& setting)
    : run_(std::make_unique<Run>(std::move(transaction), setting)) {}

TransactionRun::~TransactionRun() = default;

std::optional<Applied> TransactionRun::Continue(KeyBudget* budget) {
  return run_->Continue(budget);
}

}  // namespace cairn::kv
