#include "kv/transaction.h"

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <variant>

#include "common/limits.h"

namespace cairn::kv {
namespace {

using api::Compare;
using api::Transaction;
using api::TxnDelete;
using api::TxnGet;
using api::TxnOperation;
using api::TxnPart;
using api::TxnPut;

template <typename T>
bool Holds(Compare::Relation relation, const T& found, const T& operand) {
  switch (relation) {
    case Compare::Relation::kEqual:
      return found == operand;
    case Compare::Relation::kNotEqual:
      return found != operand;
    case Compare::Relation::kLess:
      return found < operand;
    case Compare::Relation::kGreater:
      return found > operand;
  }
  return false;
}

bool Holds(const Compare& compare, const Entry& entry) {
  using Field = Compare::Field;
  if (compare.field == Field::kValue) {
    return Holds(compare.relation, entry.value, compare.value);
  }
  const std::uint64_t found = compare.field == Field::kVersion    ? entry.version
                              : compare.field == Field::kCreated  ? entry.created
                              : compare.field == Field::kRevision ? entry.revision
                                                                  : entry.lease;
  return Holds(compare.relation, found, compare.number);
}

/// How much may still be looked at.
struct Budget {
  std::int64_t keys = kMaxTxnKeys;
  std::int64_t bytes = kMaxTxnBytes;
};
constexpr Budget kNoLimit = {INT64_MAX, INT64_MAX};

/// One run of a transaction.
class Run {
 public:
  Run(const Request& request, const Store::At& at, Revision compacted, Store* store, Leases* leases)
      : request_(request), at_(at), compacted_(compacted), store_(store), leases_(leases) {}

  /// Finds out which operations run. Returns whether the comparisons hold, or nothing if the ranges have
  /// too many keys.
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

  /// Why the operations can't run; kOk if they can. It looks at the present store, so the puts of this
  /// transaction can add a few keys to what it deletes.
  Code Check() {
    std::map<api::LeaseId, std::size_t> attached;
    Code code = Code::kOk;
    for (const Chosen& chosen : chosen_) {
      if (const auto* const put = std::get_if<TxnPut>(chosen.operation)) {
        code = CheckPut(*put, &attached);
      } else if (const auto* const del = std::get_if<TxnDelete>(chosen.operation)) {
        const bool within = Visit(del->keys, &checks_, [](const EntryView&) { return true; });
        code = within ? Code::kOk : Code::kTooLarge;
      }
      if (code != Code::kOk) {
        return code;
      }
    }
    for (const Chosen& chosen : chosen_) {
      const auto* const get = std::get_if<TxnGet>(chosen.operation);
      if (get != nullptr && get->revision != 0 &&
          (get->revision < compacted_ || get->revision >= at_.revision)) {
        return get->revision < compacted_ ? Code::kCompacted : Code::kFutureRevision;
      }
    }
    return Code::kOk;
  }

  std::vector<TxnPart> Do(bool cuts_deletes) {
    of_a_delete_ = cuts_deletes ? Budget{} : kNoLimit;  // Check has counted their keys
    std::vector<TxnPart> parts;
    for (const Chosen& chosen : chosen_) {
      if (std::holds_alternative<Transaction>(*chosen.operation)) {
        effects_.Chose(chosen.held);
        parts.push_back({.count = chosen.held ? 1U : 0U});
      } else {
        parts.push_back(std::visit(*this, *chosen.operation));
      }
    }
    return parts;
  }

  TxnPart operator()(const Transaction& /*within*/) { return {}; }

  TxnPart operator()(const TxnGet& get) {
    TxnPart part;
    if (get.revision != 0) {
      part.more = true;
      return part;
    }
    const bool all = Visit(get.keys, &gets_, [&](const EntryView& entry) {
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

  TxnPart operator()(const TxnPut& put) {
    TxnPart part;
    std::optional<Entry> entry;  // The same transaction may have deleted the key meanwhile.
    if (put.previous || put.keep_value || put.keep_lease) {
      store_->ScanHeads({put.key, {}}, [&](const EntryView& found) {
        entry = put.keep_value ? store_->Load(found) : found.WithoutValue();
        if (put.previous) {
          Add(found, true, &part);
        }
        return true;
      });
    }
    const std::string& value = put.keep_value && entry ? entry->value : put.value;
    const api::LeaseId lease = put.keep_lease && entry ? entry->lease : put.lease;
    if (put.keep_value) {
      effects_.KeptValue(value);
    }
    if (put.keep_lease) {
      effects_.KeptLease(lease);
    }
    store_->Put(put.key, value, lease, at_);
    if (lease != 0) {
      leases_->Attach(lease, put.key);
    }
    changed_ = true;
    return part;
  }

  TxnPart operator()(const TxnDelete& del) {
    TxnPart part;
    std::vector<std::string> keys;
    Budget budget = of_a_delete_;
    Visit(del.keys, &budget, [&](const EntryView& entry) {
      keys.emplace_back(entry.key);
      if (del.previous) {
        Add(entry, true, &part);
      }
      return true;
    });
    for (const std::string& key : keys) {
      store_->Delete(key);
    }
    part.count = keys.size();
    changed_ = changed_ || !keys.empty();
    effects_.Deleted(keys);
    return part;
  }

  [[nodiscard]] bool changed() const { return changed_; }
  [[nodiscard]] TxnEffects TakeEffects() { return std::move(effects_); }

 private:
  struct Chosen {
    const TxnOperation* operation;
    bool held;  // The comparisons, if it is a transaction.
  };

  /// Nothing if the ranges have too many keys.
  std::optional<bool> Compares(const std::vector<Compare>& compares) {
    for (const Compare& compare : compares) {
      bool any = false;
      bool holds = true;
      too_many_ = !Visit(compare.keys, &checks_, [&](const EntryView& entry) {
        any = true;
        holds = Holds(compare, compare.field == Compare::Field::kValue ? store_->Load(entry)
                                                                       : entry.WithoutValue());
        return holds;
      });
      if (!any) {
        holds = compare.field != Compare::Field::kValue && Holds(compare, Entry{});
      }
      if (too_many_ || !holds) {
        return too_many_ ? std::nullopt : std::optional(false);
      }
    }
    return true;
  }

  Code CheckPut(const TxnPut& put, std::map<api::LeaseId, std::size_t>* attached) {
    if (put.lease != 0 && !leases_->IsFor(request_, put.lease)) {
      return Code::kNoLease;
    }
    if (put.lease != 0 &&
        !leases_->MakeRoom(put.lease, ++(*attached)[put.lease], *store_, at_.slot)) {
      return Code::kTooLarge;
    }
    bool found = !put.keep_value && !put.keep_lease;
    const bool within = found || Visit({put.key, {}}, &checks_,
                                       [&found](const EntryView&) { return found = true; });
    return !within ? Code::kTooLarge : found ? Code::kOk : Code::kNotFound;
  }

  /// Visits the entries until `visit` returns false. False if the budget was used up before that. Values
  /// count whether or not they are loaded, because nodes differ in where they keep them (R11).
  bool Visit(const api::KeySpan& keys, Budget* budget,
             const std::function<bool(const EntryView&)>& visit) {
    bool within = true;
    store_->ScanHeads(keys, [&](const EntryView& entry) {
      budget->bytes -= static_cast<std::int64_t>(entry.key.size() + ValueSize(entry.record));
      within = --budget->keys >= 0 && budget->bytes >= 0;
      return within && visit(entry);
    });
    return within;
  }

  /// Adds the entry to the results, if there is room. A part has no gaps: it ends at the first entry that
  /// does not fit.
  void Add(const EntryView& entry, bool with_value, TxnPart* part) {
    const std::size_t bytes =
        entry.key.size() + (with_value ? ValueSize(entry.record) : 0) + sizeof(Entry);
    part->more = part->more || (result_bytes_ > 0 && result_bytes_ + bytes > kMaxTxnResultBytes);
    if (!part->more) {
      result_bytes_ += bytes;
      part->entries.push_back(with_value ? store_->Load(entry) : entry.WithoutValue());
    }
  }

  const Request& request_;
  Store::At at_;
  Revision compacted_;
  Store* store_;
  Leases* leases_;
  bool changed_ = false;
  std::vector<Chosen> chosen_;
  TxnEffects effects_;
  bool too_many_ = false;
  Budget checks_;  // for Choose and Check
  Budget gets_;
  Budget of_a_delete_;
  std::size_t result_bytes_ = 0;
};

}  // namespace

Applied Apply(const api::Transaction& transaction, const Request& request, const Store::At& at,
              Revision compacted, Store* store, Leases* leases) {
  Run run(request, at, compacted, store, leases);
  const std::optional<bool> holds = run.Choose(transaction);
  if (!holds) {
    return {.code = Code::kTooLarge};
  }
  if (const Code refused = run.Check(); refused != Code::kOk) {
    return {.code = refused};
  }
  Applied applied{.code = *holds ? Code::kOk : Code::kConditionFailed};
  applied.result = {.succeeded = *holds, .parts = run.Do(transaction.cuts_deletes)};
  applied.changed = run.changed();
  applied.effects = run.TakeEffects();
  return applied;
}

}  // namespace cairn::kv
