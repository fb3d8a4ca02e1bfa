// Ranges, versions and events that clients were told, compared with the changes of the model.

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "core/kv/history.h"
#include "sim/answer_check.h"

namespace cairn::sim {
namespace {

using Entries = std::vector<api::Entry>;

/// The model knows neither times nor authors.
bool AreSame(Entries told, const Entries& modelled) {
  for (api::Entry& entry : told) {
    entry.time = 0;
    entry.author = {};
  }
  return told == modelled;
}

Entries RangeOf(const api::RangeCall& range, bool descending, const Entries& changes) {
  std::map<std::string, const api::Entry*> last;
  for (const api::Entry& change : changes) {
    if (change.revision <= range.revision && kv::IsInRange(range, change.key)) {
      last[change.key] = &change;
    }
  }
  Entries entries;
  for (const auto& [key, entry] : last) {
    if (!entry->deleted()) {
      entries.push_back(*entry);
      entries.back().value = range.keys_only ? "" : entry->value;
    }
  }
  if (descending) {
    std::ranges::reverse(entries);
  }
  if (range.limit != 0 && entries.size() > range.limit) {
    entries.resize(range.limit);
  }
  return entries;
}

/// The entries that the filter passes, in the order of the shape, by a stable sort in memory.
Entries Arranged(Entries entries, const ops::ScanShape& shape) {
  const api::RevisionFilter& filter = shape.filter;
  std::erase_if(entries, [&](const api::Entry& entry) {
    return entry.revision < filter.min_revision ||
           (filter.max_revision != 0 && entry.revision > filter.max_revision) ||
           entry.created < filter.min_created ||
           (filter.max_created != 0 && entry.created > filter.max_created);
  });
  const auto rank = [&](const api::Entry& entry) {
    using ops::SortBy;
    const std::uint64_t number = shape.sort == SortBy::kVersion    ? entry.version
                                 : shape.sort == SortBy::kCreated  ? entry.created
                                 : shape.sort == SortBy::kRevision ? entry.revision
                                                                   : 0;
    return std::pair(number, number != 0                  ? ""
                             : shape.sort == SortBy::kKey ? entry.key
                                                          : entry.value);
  };
  std::ranges::stable_sort(entries, [&](const api::Entry& a, const api::Entry& b) {
    return shape.descending ? rank(b) < rank(a) : rank(a) < rank(b);
  });
  for (api::Entry& entry : entries) {
    entry.value = shape.keys_only ? "" : entry.value;
  }
  return entries;
}

/// From `newest` down to the revision `oldest`. Only the last change of a revision makes a version.
Entries VersionsOf(const api::Entry& newest, Revision oldest, const Entries& changes) {
  Entries versions;
  Revision below = newest.revision + 1;
  for (auto change = changes.rbegin(); change != changes.rend(); ++change) {
    if (change->key == newest.key && change->revision < below && change->revision >= oldest) {
      versions.push_back(*change);
      below = change->revision;
    }
  }
  return versions;
}

}  // namespace

void AnswerCheck::AddClaim(std::string what, Revision revision,
                           std::function<bool(const Changes&)> holds) {
  const auto holds_in = [revision, agrees = std::move(holds)](const Replay& replay) {
    return replay.Had(revision) && agrees(replay.model().changes());
  };
  claims_.push_back({std::move(what), holds_in, revision});
}

void AnswerCheck::AddRange(const api::RangeCall& range, bool descending, std::uint64_t count,
                           Entries entries) {
  AddClaim("a range at revision " + std::to_string(range.revision), range.revision,
           [range, descending, count, told = std::move(entries)](const Entries& changes) {
             const Entries due = RangeOf(range, descending, changes);
             return count == due.size() && AreSame(told, range.count_only ? Entries() : due);
           });
}

void AnswerCheck::AddReadOnly(const std::string& transaction, const api::Answer& answer,
                              Micros called, Micros returned) {
  // No key is empty, so this checks only the place of the read in the chain and in time.
  AddRead("", {Code::kNotFound, {}, answer.slot, {}, 0, answer.revision}, called, returned);
  AddClaim(
      "a read-only transaction", answer.revision, [transaction, answer](const Entries& changes) {
        kv::StoreModel model;
        for (const api::Entry& entry : RangeOf({.revision = answer.revision}, false, changes)) {
          model.Load(entry);
        }
        const auto due = model.Apply({.op = Op::kTxn, .value = transaction}, answer.slot);
        return answer.code == due.code && answer.value == api::EncodeResult(due.result);
      });
}

void AnswerCheck::AddScan(const ops::ScanQuery& query, const ops::ScanSummary& found,
                          Entries entries) {
  const auto holds = [query, found, told = std::move(entries)](const Entries& changes) {
    const ops::ScanShape& shape = query.shape;
    Entries all =
        RangeOf({.from = query.from, .to = query.to, .revision = found.revision}, false, changes);
    std::erase_if(all, [&](const api::Entry& entry) {
      return query.lease != 0 && entry.lease != query.lease;
    });
    Entries due = shape.count_only ? Entries() : Arranged(all, shape);
    std::optional<std::string> next;
    if (shape.limit != 0 && due.size() > shape.limit) {
      next = due[shape.limit].key;
      due.resize(shape.limit);
    }
    return AreSame(told, due) && (query.revision == 0 || query.revision == found.revision) &&
           (!(shape.wants_count || shape.count_only) || found.count == all.size()) &&
           (!(shape.wants_count || shape.wants_next) || found.more == next.has_value()) &&
           (!shape.wants_next || found.next == next);
  };
  AddClaim("a scan at revision " + std::to_string(found.revision), found.revision, holds);
}

void AnswerCheck::AddPrevious(Entries events, Entries previous) {
  for (std::size_t i = 0; i < previous.size(); ++i) {
    const Revision revision = events.at(i).revision;
    const auto holds = [event = std::move(events.at(i)),
                        told = std::move(previous[i])](const Entries& changes) {
      const Entries before = RangeOf(
          {.from = event.key, .to = api::KeyAfter(event.key), .revision = event.revision - 1},
          false, changes);
      // A transaction may have deleted the key before it created it.
      return told.key.empty() ? before.empty() || event.version == 1 : AreSame({told}, before);
    };
    AddClaim("the previous value of an event", revision, holds);
  }
}

void AnswerCheck::AddVersions(Entries versions, Revision compacted) {
  std::string what = "the history of key " + versions.at(0).key;
  const Revision newest = versions.front().revision;
  AddClaim(std::move(what), newest,
           [compacted, told = std::move(versions)](const Entries& changes) {
             const Revision oldest = std::min(told.back().revision, compacted + 1);
             return AreSame(told, VersionsOf(told.front(), oldest, changes));
           });
}

void AnswerCheck::AddEvents(Watched* watch, Revision revision, Entries events) {
  const Watched before = *watch;
  watch->revision = revision;
  watch->events += events.size();
  const auto holds = [before, revision, told = std::move(events)](const Replay& replay) {
    Entries due;
    std::size_t seen = 0;
    for (const api::Entry& change : replay.model().changes()) {
      if (change.revision > revision && due.size() >= told.size()) {
        break;
      }
      if (change.revision > before.since && change.key >= before.from &&
          (before.to.empty() || change.key < before.to) && seen++ >= before.events) {
        due.push_back(change);
      }
    }
    return revision >= before.revision && replay.Had(before.revision) && replay.Had(revision) &&
           AreSame(told, due);
  };
  claims_.push_back({"a watch from revision " + std::to_string(before.revision) + " to " +
                         std::to_string(revision),
                     holds});
}

void AnswerCheck::AddCutOff(Watched* watch, Revision seen, Revision first, Revision pruned) {
  claims_.push_back({"the end of a watch at revision " + std::to_string(watch->revision) +
                         " with `compacted` and " + std::to_string(first),
                     [revision = watch->revision, seen, first, pruned](const Replay& replay) {
                       return replay.CutsOff(revision, seen, first - 1) ||
                              (revision < pruned && replay.Had(first - 1));
                     }});
  *watch = {first - 1, first - 1, 0};
}

}  // namespace cairn::sim
