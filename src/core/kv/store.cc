#include "core/kv/store.h"

#include <algorithm>
#include <utility>

#include "base/common/check.h"

namespace cairn::kv {
namespace {

/// Bounds the cache to 8 MiB: a gap has two keys of up to 4 KiB.
constexpr std::size_t kMaxGaps = 1024;

/// A scan records a gap after it has stepped over this many tombstones.
constexpr std::size_t kMinTombstonesPerGap = 1024;
/// A read probes for gaps with a few short scans, each limited to a few tombstones.
constexpr std::size_t kMaxGapProbes = 8;
constexpr std::size_t kMaxTombstonesPerProbe = 64;
/// A delete scans up to this many keys or tombstones, and then erases the keys that it found.
constexpr std::size_t kDeleteBatchSize = 2048;
/// A point lookup in a table's files costs as much as scanning this many entries.
constexpr std::size_t kLookupCost = 8;

std::string EntryRowKey(std::string_view key) { return kEntryPrefix + std::string(key); }

std::string EntryRowLimit(std::string_view to) {
  return to.empty() ? std::string(1, kEntryPrefix + 1) : EntryRowKey(to);
}

Entry DecodeEntry(const EntryView& entry, bool with_value) {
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

void Gaps::Add(std::string from, std::string to) {
  for (auto overlap = gaps_.lower_bound(from); overlap != gaps_.end() && overlap->second <= to;
       overlap = gaps_.erase(overlap)) {
    from = std::min(from, overlap->second);
    to = std::max(to, overlap->first);
  }
  Insert(std::move(from), std::move(to));
}

void Gaps::Insert(std::string from, std::string to) {
  if (from >= to) {
    return;
  }
  if (gaps_.size() >= kMaxGaps) {
    gaps_.clear();
  }
  gaps_.emplace(std::move(to), std::move(from));
}

void Gaps::Split(std::string_view key) {
  const auto containing = gaps_.upper_bound(key);
  if (containing == gaps_.end() || containing->second > key) {
    return;
  }
  auto gap = gaps_.extract(containing);
  Insert(std::move(gap.mapped()), std::string(key));
  Insert(std::string(key) + '\0', std::move(gap.key()));
}

Gaps::Span Gaps::NextSpan(std::string_view key) const {
  Span span{std::string(key), {}};
  auto next = gaps_.upper_bound(key);
  if (next != gaps_.end() && next->second <= key) {
    span.from = next->first;
    ++next;
  }
  if (next != gaps_.end()) {
    span.to = next->second;
  }
  return span;
}

Entry EntryView::Copy() const {
  return IsSeparate(record) ? DecodeEntry({key, table->LoadRecord(EntryRowKey(key), record)}, true)
                            : DecodeEntry(*this, true);
}

Entry EntryView::WithoutValue() const { return DecodeEntry(*this, false); }

Entry PreviousEntry(const UndoLog::Undo& change) {
  return change.record ? EntryView{std::string_view(change.key).substr(1), *change.record}.Copy()
                       : Entry{};
}

void ScanEntries(const TableView& table, std::string_view from, std::string_view to,
                 const std::function<bool(const EntryView&)>& visit) {
  (void)ScanSomeEntries(table, from, to, visit, {});
}

std::string ScanSomeEntries(const TableView& table, std::string_view from, std::string_view to,
                            const std::function<bool(const EntryView&)>& visit,
                            TableView::Some options) {
  options.skips_large_values = true;
  const auto on_entry = [&](std::string_view key, std::string_view record) {
    return visit({key.substr(1), record, &table});
  };
  const std::string rest = table.ScanSome(EntryRowKey(from), EntryRowLimit(to), on_entry, options);
  return rest.empty() ? rest : rest.substr(1);
}

void ScanEntriesForKeys(const TableView& table, const std::vector<std::string>& keys,
                        const std::function<bool(const EntryView&)>& visit) {
  std::size_t next = 0;
  std::size_t seen = 0;
  bool keep_going = true;
  const auto on_entry = [&](const EntryView& entry) {
    while (keys[next] < entry.key) {
      ++next;
    }
    if (keys[next] == entry.key) {
      ++next;
      keep_going = visit(entry);
    }
    return keep_going && next < keys.size() && ++seen <= (next + 1) * kLookupCost;
  };
  if (keys.size() > 1) {
    (void)ScanSomeEntries(table, keys.front(), api::KeyAfter(keys.back()), on_entry,
                          {.most_erased = keys.size() * kLookupCost});
  }
  for (; keep_going && next < keys.size(); ++next) {
    ScanEntries(table, keys[next], api::KeyAfter(keys[next]),
                [&](const EntryView& entry) { return keep_going = visit(entry); });
  }
}

std::string_view Store::TableKey(std::string_view key) {
  key_.assign(1, kEntryPrefix);
  key_ += key;
  return key_;
}

void Store::Put(std::string_view key, std::string_view value, std::uint64_t lease,
                const ChangeStamp& stamp) {
  gaps_.Fill(key);
  const std::string_view row = TableKey(key);
  undo_log_.Record(*table_, row, /*is_put=*/true);
  table_->Merge(row,
                {.is_delta = true,
                 .slot = stamp.slot,
                 .revision = stamp.revision,
                 .created = stamp.revision,
                 .version = 1,
                 .lease = lease},
                value);
}

void Store::Erase(std::string_view key) {
  const std::string_view row = TableKey(key);
  undo_log_.Record(*table_, row, /*is_put=*/false);
  table_->Erase(row);
}

std::optional<KeyAge> Store::Delete(std::string_view key) {
  const std::optional<RecordHead> head = GetHead(key);
  if (!head) {
    return std::nullopt;
  }
  Erase(key);
  return KeyAge{head->created, head->version};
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
    const auto on_entry = [&](const EntryView& entry) {
      if (budget->IsSpent() || admitted.size() == kDeleteBatchSize) {
        rest = entry.key;
        return false;
      }
      budget->SpendEntry(entry.bytes());
      if (!admit(entry)) {
        return false;
      }
      admitted.emplace_back(entry.key);
      undo_log_.RecordScanned(*table_, TableKey(entry.key), entry.record);
      return true;
    };
    if (auto stopped_at = ScanBetweenGaps(keys->from, *keys->to, on_entry,
                                          kDeleteBatchSize / kMinTombstonesPerGap)) {
      budget->Spend(kDeleteBatchSize);
      rest = std::move(stopped_at);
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
  if (keys.size() > kLookupCost) {
    std::size_t seen = 0;
    bool is_dense = true;
    const auto on_entry = [&](const EntryView& entry) {
      budget->SpendEntry(RecordSize(entry.record));
      while (keys[known] < entry.key) {
        ++known;
      }
      if (keys[known] == entry.key) {
        heads[known++] = entry.Head();
      }
      return is_dense = ++seen <= (known + 1) * kLookupCost;
    };
    if (!ScanBetweenGaps(keys.front(), api::KeyAfter(keys.back()), on_entry, 1) && is_dense) {
      return heads;
    }
  }
  for (; known < keys.size(); ++known) {
    budget->Spend(kLookupCost);
    heads[known] = GetHead(keys[known]);
  }
  return heads;
}

std::optional<Entry> Store::Get(std::string_view key) const {
  const std::optional<std::string> record = table_->Get(EntryRowKey(key));
  return record ? std::optional<Entry>(EntryView{key, *record}.Copy()) : std::nullopt;
}

std::optional<RecordHead> Store::GetHead(std::string_view key) const {
  const std::optional<std::string> record = table_->GetHead(EntryRowKey(key));
  std::string_view value;
  return record ? std::optional(DecodeRecord(*record, &value)) : std::nullopt;
}

void Store::ScanViews(const api::KeySpan& keys,
                      const std::function<bool(const EntryView&)>& visit) const {
  if (!keys.to) {
    if (const std::optional<std::string> record = table_->GetHead(EntryRowKey(keys.from))) {
      visit({keys.from, *record, table_});
    }
  } else if (keys.to->empty() || keys.from < *keys.to) {
    ScanBetweenGaps(keys.from, *keys.to, visit);
  }
}

std::size_t Store::FillValues(const std::vector<std::size_t>& indexes, std::size_t max_bytes,
                              std::vector<Entry>* entries) const {
  std::vector<Entry>& all = *entries;
  if (indexes.empty()) {
    return all.size();
  }
  auto index = indexes.begin();
  std::size_t bytes = 0;
  ScanViews({all[*index].key, api::KeyAfter(all[indexes.back()].key)},
            [&](const EntryView& present) {
              bytes += present.bytes();  // Unwanted entries may have been read, too.
              if (present.key == all[*index].key) {
                all[*index++].value = present.Copy().value;
              }
              return index != indexes.end() && bytes < max_bytes;
            });
  CAIRN_CHECK(index != indexes.begin(), "the state has the newest version of a key");
  const std::size_t known = index == indexes.end() ? all.size() : *index;
  std::size_t fitting = 0;
  for (bytes = 0; fitting < known && bytes < max_bytes; ++fitting) {
    bytes += all[fitting].key.size() + all[fitting].value.size();
  }
  return fitting;
}

std::string Store::ScanSome(std::string_view from, std::string_view to,
                            const std::function<bool(const EntryView&)>& visit,
                            TableView::Some options) const {
  bool keep_going = true;
  std::optional<std::string> first;  // The current scan has found no entry before this key.
  const auto on_entry = [&](const EntryView& entry) {
    if (!first) {
      first = entry.key;
    }
    return keep_going = visit(entry);
  };
  const TableView::Take take = options.take;
  if (take) {  // A tally does not include its first key.
    options.take = [&](const Tally& tally) { return first && take(tally); };
  }
  const std::size_t max_tombstones = options.most_erased;
  std::size_t probes = std::min(kMaxGapProbes, max_tombstones / (2 * kMaxTombstonesPerProbe));
  for (std::string at(from);; first.reset()) {
    const Gaps::Span span = gaps_.NextSpan(at);
    if (!to.empty() && span.from >= to) {
      return {};
    }
    const bool last = probes == 0 || span.to.empty() || (!to.empty() && to <= span.to);
    const std::string_view end = last ? to : span.to;
    options.most_erased = probes == 0 ? max_tombstones : kMaxTombstonesPerProbe;
    std::string rest = ScanSomeEntries(*table_, span.from, end, on_entry, options);
    const std::string next(rest.empty() ? end : rest);
    const bool found_gap = !first && !rest.empty();
    if ((found_gap || span.from != at) && span.from < first.value_or(next)) {
      gaps_.Add(span.from, first.value_or(next));
    }
    if (probes == 0 || !keep_going || (last && rest.empty())) {
      return rest;
    }
    // After a new gap, one long scan skips that gap and extends it.
    probes = found_gap ? 0 : probes - 1;
    at = found_gap ? span.from : next;
  }
}

bool Store::SkipTombstones(std::string_view from, std::string_view to,
                           std::size_t max_tombstones) const {
  return !ScanBetweenGaps(
      from, to, [](const EntryView&) { return false; }, 1 + max_tombstones / kMinTombstonesPerGap);
}

std::optional<std::string> Store::ScanBetweenGaps(
    std::string_view from, std::string_view to, const std::function<bool(const EntryView&)>& visit,
    std::size_t max_scans) const {
  bool keep_going = true;
  std::string at(from);
  std::string empty_from;  // no entry was seen from here on
  const auto on_entry = [&](const EntryView& entry) {
    empty_from.assign(entry.key).push_back('\0');
    keep_going = visit(entry);
    return keep_going;
  };
  for (; max_scans > 0; --max_scans) {
    const Gaps::Span span = gaps_.NextSpan(at);
    if (!to.empty() && span.from >= to) {
      return std::nullopt;
    }
    const bool last = span.to.empty() || (!to.empty() && to <= span.to);
    empty_from = span.from;
    const std::string rest = ScanSomeEntries(*table_, span.from, last ? to : span.to, on_entry,
                                             {.most_erased = kMinTombstonesPerGap});
    if (!keep_going || (last && rest.empty())) {
      return std::nullopt;
    }
    at = rest.empty() ? span.to : std::max(rest, empty_from);
    if (empty_from < at) {
      gaps_.Add(empty_from, at);
    }
  }
  return at;
}

std::size_t Store::ApproximateSize(std::string_view key) const {
  return table_->SizeOf(EntryRowKey(key));
}

std::optional<Entry> Store::GetLatest(std::string_view key) const {
  const std::optional<std::string> record = table_->GetLatest(EntryRowKey(key));
  if (!record) {
    return std::nullopt;
  }
  Entry entry = EntryView{key, *record}.Copy();
  entry.created = entry.version = 0;
  return entry;
}

}  // namespace cairn::kv
