#include "core/kv/store.h"

#include <algorithm>
#include <utility>

#include "base/common/check.h"

namespace cairn::kv {
namespace {

/// A scan records a gap after it has stepped over this many tombstones.
constexpr std::size_t kErasedOfAGap = 1024;
/// A read probes for gaps with a few short scans, each limited to a few tombstones.
constexpr std::size_t kGapProbes = 8;
constexpr std::size_t kErasedOfAProbe = 64;
/// A delete scans up to this many keys or tombstones, and then erases the keys that it found.
constexpr std::size_t kDeletedAtATime = 2048;
/// A point lookup in a table's files costs as much as scanning this many entries.
constexpr std::size_t kEntriesOfALookUp = 8;

std::string Prefixed(std::string_view key) { return kEntryPrefix + std::string(key); }

std::string EndOf(std::string_view to) {
  return to.empty() ? std::string(1, kEntryPrefix + 1) : Prefixed(to);
}

Entry EntryOf(const EntryView& entry, bool with_value) {
  std::string_view value;
  const RecordHead head = DecodeRecord(entry.record, &value);
  return {.key = std::string(entry.key),
          .value = std::string(with_value ? value : std::string_view()),
          .slot = head.slot,
          .revision = head.revision,
          .created = head.created,
          .version = head.version,
          .lease = head.lease};
}

}  // namespace

Entry EntryView::Copy() const {
  return IsSeparate(record) ? EntryOf({key, table->LoadRecord(Prefixed(key), record)}, true)
                            : EntryOf(*this, true);
}

Entry EntryView::WithoutValue() const { return EntryOf(*this, false); }

Entry EntryBefore(const UndoLog::Undo& change) {
  return change.record ? EntryView{std::string_view(change.key).substr(1), *change.record}.Copy()
                       : Entry{};
}

void ScanEntries(const TableView& table, std::string_view from, std::string_view to,
                 const std::function<bool(const EntryView&)>& visit) {
  (void)ScanSomeEntries(table, from, to, visit, {});
}

std::string ScanSomeEntries(const TableView& table, std::string_view from, std::string_view to,
                            const std::function<bool(const EntryView&)>& visit,
                            TableView::Some how) {
  how.skips_large_values = true;
  const auto see = [&](std::string_view key, std::string_view record) {
    return visit({key.substr(1), record, &table});
  };
  const std::string rest = table.ScanSome(Prefixed(from), EndOf(to), see, how);
  return rest.empty() ? rest : rest.substr(1);
}

void ScanEntriesOfKeys(const TableView& table, const std::vector<std::string>& keys,
                       const std::function<bool(const EntryView&)>& visit) {
  std::size_t next = 0;
  std::size_t seen = 0;
  bool goes_on = true;
  const auto see = [&](const EntryView& entry) {
    while (keys[next] < entry.key) {
      ++next;
    }
    if (keys[next] == entry.key) {
      ++next;
      goes_on = visit(entry);
    }
    return goes_on && next < keys.size() && ++seen <= (next + 1) * kEntriesOfALookUp;
  };
  if (keys.size() > 1) {
    (void)ScanSomeEntries(table, keys.front(), api::KeyAfter(keys.back()), see,
                          {.most_erased = keys.size() * kEntriesOfALookUp});
  }
  for (; goes_on && next < keys.size(); ++next) {
    ScanEntries(table, keys[next], api::KeyAfter(keys[next]),
                [&](const EntryView& entry) { return goes_on = visit(entry); });
  }
}

std::string_view Store::TableKey(std::string_view key) {
  key_.assign(1, kEntryPrefix);
  key_ += key;
  return key_;
}

void Store::Put(std::string_view key, std::string_view value, std::uint64_t lease, const At& at) {
  gaps_.Fill(key);
  const std::string_view row = TableKey(key);
  undo_log_.Note(*table_, row, /*is_put=*/true);
  table_->Merge(row,
                {.continues = true,
                 .slot = at.slot,
                 .revision = at.revision,
                 .created = at.revision,
                 .version = 1,
                 .lease = lease},
                value);
}

void Store::Erase(std::string_view key) {
  const std::string_view row = TableKey(key);
  undo_log_.Note(*table_, row, /*is_put=*/false);
  table_->Erase(row);
}

std::optional<Age> Store::Delete(std::string_view key) {
  const std::optional<RecordHead> head = GetHead(key);
  if (!head) {
    return std::nullopt;
  }
  Erase(key);
  return Age{head->created, head->version};
}

bool Store::DeleteSome(api::KeySpan* keys, KeyBudget* budget,
                       const std::function<bool(const EntryView&)>& admit) {
  if (!keys->to) {
    bool is_admitted = false;
    ScanViews(*keys, [&](const EntryView& entry) { return is_admitted = admit(entry); });
    if (is_admitted) {
      Erase(keys->from);
    }
    return true;
  }
  while (keys->to->empty() || keys->from < *keys->to) {
    if (budget->IsSpent()) {
      return false;
    }
    std::vector<std::string> admitted;
    std::optional<std::string> rest;
    const auto see = [&](const EntryView& entry) {
      if (budget->IsSpent() || admitted.size() == kDeletedAtATime) {
        rest = entry.key;
        return false;
      }
      budget->SpendEntry(entry.bytes());
      if (!admit(entry)) {
        return false;
      }
      admitted.emplace_back(entry.key);
      undo_log_.NoteScanned(*table_, TableKey(entry.key), entry.record);
      return true;
    };
    if (auto gave_up =
            ScanBetweenGaps(keys->from, *keys->to, see, kDeletedAtATime / kErasedOfAGap)) {
      budget->Spend(kDeletedAtATime);
      rest = std::move(gave_up);
    }
    for (const std::string& key : admitted) {
      table_->Erase(TableKey(key));
    }
    if (!rest) {
      break;
    }
    gaps_.Add(std::exchange(keys->from, *rest), *rest);
  }
  return true;
}

std::vector<std::optional<RecordHead>> Store::GetHeads(const std::vector<std::string>& keys,
                                                       KeyBudget* budget) const {
  std::vector<std::optional<RecordHead>> heads(keys.size());
  std::size_t known = 0;
  if (keys.size() > kEntriesOfALookUp) {
    std::size_t seen = 0;
    bool is_dense = true;
    const auto see = [&](const EntryView& entry) {
      budget->SpendEntry(RecordSize(entry.record));
      while (keys[known] < entry.key) {
        ++known;
      }
      if (keys[known] == entry.key) {
        heads[known++] = entry.Head();
      }
      return is_dense = ++seen <= (known + 1) * kEntriesOfALookUp;
    };
    if (!ScanBetweenGaps(keys.front(), api::KeyAfter(keys.back()), see, 1) && is_dense) {
      return heads;
    }
  }
  for (; known < keys.size(); ++known) {
    budget->Spend(kEntriesOfALookUp);
    heads[known] = GetHead(keys[known]);
  }
  return heads;
}

std::optional<Entry> Store::Get(std::string_view key) const {
  const std::optional<std::string> record = table_->Get(Prefixed(key));
  return record ? std::optional<Entry>(EntryView{key, *record}.Copy()) : std::nullopt;
}

std::optional<RecordHead> Store::GetHead(std::string_view key) const {
  const std::optional<std::string> record = table_->GetHead(Prefixed(key));
  std::string_view value;
  return record ? std::optional(DecodeRecord(*record, &value)) : std::nullopt;
}

void Store::ScanViews(const api::KeySpan& keys,
                      const std::function<bool(const EntryView&)>& visit) const {
  if (!keys.to) {
    if (const std::optional<std::string> record = table_->GetHead(Prefixed(keys.from))) {
      visit({keys.from, *record, table_});
    }
  } else if (keys.to->empty() || keys.from < *keys.to) {
    ScanBetweenGaps(keys.from, *keys.to, visit);
  }
}

std::size_t Store::FillValues(const std::vector<std::size_t>& places, std::size_t most_bytes,
                              std::vector<Entry>* entries) const {
  std::vector<Entry>& all = *entries;
  if (places.empty()) {
    return all.size();
  }
  auto place = places.begin();
  std::size_t bytes = 0;
  ScanViews({all[*place].key, api::KeyAfter(all[places.back()].key)},
            [&](const EntryView& present) {
              bytes += present.bytes();  // Unwanted entries may have been read, too.
              if (present.key == all[*place].key) {
                all[*place++].value = present.Copy().value;
              }
              return place != places.end() && bytes < most_bytes;
            });
  CAIRN_CHECK(place != places.begin(), "the state has the newest version of a key");
  const std::size_t known = place == places.end() ? all.size() : *place;
  std::size_t fitting = 0;
  for (bytes = 0; fitting < known && bytes < most_bytes; ++fitting) {
    bytes += all[fitting].key.size() + all[fitting].value.size();
  }
  return fitting;
}

std::string Store::ScanSome(std::string_view from, std::string_view to,
                            const std::function<bool(const EntryView&)>& visit,
                            TableView::Some how) const {
  bool goes_on = true;
  std::optional<std::string> first;  // The current scan has found no entry before this key.
  const auto see = [&](const EntryView& entry) {
    if (!first) {
      first = entry.key;
    }
    return goes_on = visit(entry);
  };
  const TableView::Take take = how.take;
  if (take) {  // A tally does not include its first key.
    how.take = [&](const Tally& tally) { return first && take(tally); };
  }
  const std::size_t most = how.most_erased;
  std::size_t probes = std::min(kGapProbes, most / (2 * kErasedOfAProbe));
  for (std::string at(from);; first.reset()) {
    const Gaps::Stretch stretch = gaps_.From(at);
    if (!to.empty() && stretch.from >= to) {
      return {};
    }
    const bool last = probes == 0 || stretch.to.empty() || (!to.empty() && to <= stretch.to);
    const std::string_view end = last ? to : stretch.to;
    how.most_erased = probes == 0 ? most : kErasedOfAProbe;
    std::string rest = ScanSomeEntries(*table_, stretch.from, end, see, how);
    const std::string next(rest.empty() ? end : rest);
    const bool found_gap = !first && !rest.empty();
    if ((found_gap || stretch.from != at) && stretch.from < first.value_or(next)) {
      gaps_.Add(stretch.from, first.value_or(next));
    }
    if (probes == 0 || !goes_on || (last && rest.empty())) {
      return rest;
    }
    // After a new gap, one long scan skips that gap and extends it.
    probes = found_gap ? 0 : probes - 1;
    at = found_gap ? stretch.from : next;
  }
}

bool Store::PassErased(std::string_view from, std::string_view to, std::size_t most) const {
  return !ScanBetweenGaps(
      from, to, [](const EntryView&) { return false; }, 1 + most / kErasedOfAGap);
}

std::optional<std::string> Store::ScanBetweenGaps(
    std::string_view from, std::string_view to, const std::function<bool(const EntryView&)>& visit,
    std::size_t most_scans) const {
  bool goes_on = true;
  std::string at(from);
  std::string empty_from;  // no entry was seen from here on
  const auto see = [&](const EntryView& entry) {
    empty_from.assign(entry.key).push_back('\0');
    goes_on = visit(entry);
    return goes_on;
  };
  for (; most_scans > 0; --most_scans) {
    const Gaps::Stretch stretch = gaps_.From(at);
    if (!to.empty() && stretch.from >= to) {
      return std::nullopt;
    }
    const bool last = stretch.to.empty() || (!to.empty() && to <= stretch.to);
    empty_from = stretch.from;
    const std::string rest = ScanSomeEntries(*table_, stretch.from, last ? to : stretch.to, see,
                                             {.most_erased = kErasedOfAGap});
    if (!goes_on || (last && rest.empty())) {
      return std::nullopt;
    }
    at = rest.empty() ? stretch.to : std::max(rest, empty_from);
    if (empty_from < at) {
      gaps_.Add(empty_from, at);
    }
  }
  return at;
}

std::size_t Store::SizeOf(std::string_view key) const { return table_->SizeOf(Prefixed(key)); }

std::optional<Entry> Store::GetLatest(std::string_view key) const {
  const std::optional<std::string> record = table_->GetLatest(Prefixed(key));
  if (!record) {
    return std::nullopt;
  }
  Entry entry = EntryView{key, *record}.Copy();
  entry.created = entry.version = 0;
  return entry;
}

}  // namespace cairn::kv
