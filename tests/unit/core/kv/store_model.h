#pragma once
// The store as a map, short enough to be obviously right: every answer of the real one must be that
// of this one. It knows neither sessions nor limits.

#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "api/compaction.h"
#include "api/lease.h"
#include "api/transaction_format.h"
#include "base/common/block.h"

namespace cairn::kv {

class StoreModel {
 public:
  struct Answer {
    Code code = Code::kOk;
    Revision revision = 0;
    api::TxnResult result = {};

    friend bool operator==(const Answer&, const Answer&) = default;
  };

  Answer Apply(const Request& request, Slot slot) {
    slot_ = slot;
    changed_ = false;
    Answer answer;
    if (request.op == Op::kPut) {
      Do(api::TxnPut{.key = request.key, .value = request.value});
    } else if (request.op == Op::kDel) {
      const bool found = Do(api::TxnDelete{.keys = {request.key, {}}}).count > 0;
      answer.code = found ? Code::kOk : Code::kNotFound;
    } else if (request.op == Op::kLease) {
      const api::LeaseId id = api::DecodeGrant(request.value)->id;
      const bool added = leases_.emplace(id, Lease{request.author, slot}).second;
      answer.code = added ? Code::kOk : Code::kConditionFailed;
    } else if (request.op == Op::kCompact) {
      const Revision first = *api::DecodeCompaction(request.value);
      answer.code = first <= compacted_ ? Code::kCompacted
                    : first > revision_ ? Code::kFutureRevision
                                        : Code::kOk;
      compacted_ = answer.code == Code::kOk ? first : compacted_;
    } else if (request.op == Op::kRevoke) {
      const auto [id, granted] = *api::DecodeRevoke(request.value);
      if (!HasLease(request, id) || (granted != 0 && granted != leases_[id].granted)) {
        return {Code::kNoLease, revision_, {}};
      }
      leases_.erase(id);
      Erase([ended = id](const api::Entry& entry) { return entry.lease == ended; });
    } else {
      const api::Transaction txn = api::DecodeTransaction(request.value).value();
      held_.clear();
      std::vector<const api::TxnOperation*> operations;
      answer.result.succeeded = Choose(txn, &operations);
      for (const auto* operation : operations) {
        const auto* const put = std::get_if<api::TxnPut>(operation);
        if (put != nullptr && put->lease != 0 && !HasLease(request, put->lease)) {
          return {Code::kNoLease, revision_, {}};
        }
        if (put != nullptr && (put->keep_value || put->keep_lease) &&
            !entries_.contains(put->key)) {
          return {Code::kNotFound, revision_, {}};
        }
      }
      for (const auto* operation : operations) {
        answer.result.parts.push_back(
            std::visit([this](const auto& o) { return Do(o); }, *operation));
      }
      answer.code = answer.result.succeeded ? Code::kOk : Code::kConditionFailed;
    }
    revision_ += changed_ ? 1 : 0;
    answer.revision = revision_;
    return answer;
  }

  /// Adds an entry as it is, to rebuild an earlier state.
  void Load(const api::Entry& entry) { entries_[entry.key] = entry; }
  void Skip(Revision to) { revision_ = std::max(to, revision_ + 1); }

  [[nodiscard]] const std::map<std::string, api::Entry>& entries() const { return entries_; }
  [[nodiscard]] Revision revision() const { return revision_; }
  [[nodiscard]] Revision compacted() const { return compacted_; }
  /// All that ever changed, in order, as a watch tells it.
  [[nodiscard]] const std::vector<api::Entry>& changes() const { return changes_; }

 private:
  struct Lease {
    Author owner;
    Slot granted = 0;
  };

  static bool IsIn(const api::KeySpan& keys, const std::string& key) {
    return keys.to ? key >= keys.from && (keys.to->empty() || key < *keys.to) : key == keys.from;
  }

  [[nodiscard]] bool HasLease(const Request& request, api::LeaseId id) const {
    const auto lease = leases_.find(id);
    return lease != leases_.end() && (!request.own_leases || lease->second.owner == request.author);
  }

  /// All comparisons come before all operations.
  bool Choose(const api::Transaction& txn, std::vector<const api::TxnOperation*>* operations) {
    const bool holds =
        std::ranges::all_of(txn.compares, [this](const auto& compare) { return Holds(compare); });
    for (const api::TxnOperation& operation : holds ? txn.then : txn.otherwise) {
      operations->push_back(&operation);
      if (const auto* const within = std::get_if<api::Transaction>(&operation)) {
        held_[within] = Choose(*within, operations);
      }
    }
    return holds;
  }

  bool Holds(const api::Compare& compare) {
    using Field = api::Compare::Field;
    std::vector<api::Entry> found;
    for (const auto& [key, entry] : entries_) {
      if (IsIn(compare.keys, key)) {
        found.push_back(entry);
      }
    }
    if (found.empty() && compare.field != Field::kValue) {
      found.emplace_back();
    }
    bool holds = !found.empty();
    for (const api::Entry& entry : found) {
      int order = 0;
      if (compare.field == Field::kValue) {
        order = entry.value.compare(compare.value);
      } else {
        const std::map<Field, std::uint64_t> numbers = {{Field::kVersion, entry.version},
                                                        {Field::kCreated, entry.created},
                                                        {Field::kRevision, entry.revision},
                                                        {Field::kLease, entry.lease}};
        const std::uint64_t number = numbers.at(compare.field);
        order = number < compare.number ? -1 : number > compare.number ? 1 : 0;
      }
      const std::map<api::Compare::Relation, bool> relations = {
          {api::Compare::Relation::kEqual, order == 0},
          {api::Compare::Relation::kNotEqual, order != 0},
          {api::Compare::Relation::kLess, order < 0},
          {api::Compare::Relation::kGreater, order > 0}};
      holds = holds && relations.at(compare.relation);
    }
    return holds;
  }

  api::TxnPart Do(const api::Transaction& within) { return {.count = held_.at(&within) ? 1U : 0U}; }
  api::TxnPart Do(const api::TxnGet& get) {
    api::TxnPart part;
    for (const auto& [key, entry] : entries_) {
      if (!IsIn(get.keys, key)) {
        continue;
      }
      if (get.limit != 0 && part.count == get.limit) {
        part.more = true;
        break;
      }
      ++part.count;
      if (!get.count_only) {
        part.entries.push_back(entry);
        part.entries.back().value = get.keys_only ? "" : entry.value;
      }
    }
    return part;
  }
  api::TxnPart Do(const api::TxnPut& put) {
    api::TxnPart part;
    api::Entry& entry = entries_[put.key];
    if (entry.version > 0 && put.previous) {
      part.entries.push_back(entry);
    }
    const Revision created = entry.version > 0 ? entry.created : revision_ + 1;
    entry = {
        put.key,           put.keep_value ? entry.value : put.value, slot_, revision_ + 1, created,
        entry.version + 1, put.keep_lease ? entry.lease : put.lease};
    changes_.push_back(entry);
    changed_ = true;
    return part;
  }
  api::TxnPart Do(const api::TxnDelete& del) {
    const std::vector<api::Entry> erased =
        Erase([&del](const api::Entry& entry) { return IsIn(del.keys, entry.key); });
    return {.count = erased.size(), .entries = del.previous ? erased : std::vector<api::Entry>()};
  }
  std::vector<api::Entry> Erase(const std::function<bool(const api::Entry&)>& is_meant) {
    std::vector<api::Entry> erased;
    for (const auto& [key, entry] : entries_) {
      if (is_meant(entry)) {
        erased.push_back(entry);
      }
    }
    for (const api::Entry& entry : erased) {
      entries_.erase(entry.key);
      changes_.push_back({entry.key, {}, slot_, revision_ + 1, revision_ + 1});
      changed_ = true;
    }
    return erased;
  }

  std::map<std::string, api::Entry> entries_;
  std::vector<api::Entry> changes_;
  std::map<api::LeaseId, Lease> leases_;
  std::map<const api::Transaction*, bool> held_;  // of the transactions within the present one
  Revision revision_ = 1;
  Revision compacted_ = 0;
  Slot slot_ = 0;
  bool changed_ = false;
};

}  // namespace cairn::kv
