#include "kv/range.h"

#include "common/limits.h"

namespace cairn::kv {

api::RangePart ReadRange(const StateMachine& machine, const api::RangeCall& range) {
  return ReadRange(machine.store().table(),
                   {machine.applied(), machine.revision(), machine.compacted()}, range);
}

api::RangePart ReadRange(const TableView& table, const ReadPoint& at, const api::RangeCall& range) {
  api::RangePart part;
  part.slot = at.slot;
  part.revision = at.revision;
  part.compacted = at.compacted;
  if (!range.to.empty() && range.to <= range.from) {
    return part;
  }
  // Counting costs less than sending.
  const std::size_t size = range.count_only ? 4 : 1;
  std::size_t bytes = 0;
  const auto add = [&](const EntryView& entry) {
    if (range.limit != 0 && part.count == range.limit) {
      return false;
    }
    if (bytes >= size * kMaxRangeBytes || part.count == size * kMaxRangeEntries) {
      part.next = entry.key;
      return false;
    }
    // Values count even if they are not read: callers cut their reads and deletes where parts end.
    bytes += entry.bytes();
    ++part.count;
    if (!range.count_only) {
      part.entries.push_back(range.keys_only ? entry.WithoutValue() : entry.Copy());
    }
    return true;
  };
  // A part ends at the same key, with or without tallies.
  const auto take = [&](const Tally& tally) {
    const std::uint64_t count = part.count + tally.entries;
    if ((range.limit != 0 && count > range.limit) || count > size * kMaxRangeEntries ||
        bytes + tally.bytes > size * kMaxRangeBytes) {
      return false;
    }
    part.count = count;
    bytes += tally.bytes;
    return true;
  };
  ScanEntries(table, range.from, range.to, add, range.count_only || range.keys_only,
              range.count_only ? TableView::Take(take) : nullptr);
  return part;
}

}  // namespace cairn::kv
