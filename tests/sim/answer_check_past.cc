// Ranges, versions and events that clients were told, compared with the changes of the model.

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "kv/history.h"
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
    if (change.revision <= range.revision && kv::IsIn(range, change.key)) {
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

void AnswerCheck::AddRange(const api::RangeCall& range, bool descending, std::uint64_t count,
                           Entries entries) {
  claims_.push_back({"a range at revision " + std::to_string(range.revision),
                     [range, descending, count, told = std::move(entries)](const Entries& changes) {
                       const Entries due = RangeOf(range, descending, changes);
                       return count == due.size() &&
                              AreSame(told, range.count_only ? Entries() : due);
                     }});
}

void AnswerCheck::AddVersions(Entries versions, Revision compacted) {
  std::string what = "the history of key " + versions.at(0).key;
  claims_.push_back(
      {std::move(what), [compacted, told = std::move(versions)](const Entries& changes) {
         const Revision oldest = std::min(told.back().revision, compacted + 1);
         return AreSame(told, VersionsOf(told.front(), oldest, changes));
       }});
}

void AnswerCheck::AddEvents(const api::RangeCall& watch, std::size_t before, Entries events) {
  claims_.push_back({"a watch up to revision " + std::to_string(watch.revision),
                     [watch, before, told = std::move(events)](const Entries& changes) {
                       Entries due;
                       std::size_t seen = 0;
                       for (const api::Entry& change : changes) {
                         if (kv::IsIn(watch, change.key) && seen++ >= before &&
                             (change.revision <= watch.revision || due.size() < told.size())) {
                           due.push_back(change);
                         }
                       }
                       return AreSame(told, due);
                     }});
}

}  // namespace cairn::sim
