#include "kv/range.h"

#include <utility>

namespace cairn::kv {

api::RangePart ReadRange(const StateMachine& machine, const api::RangeCall& range,
                         const PartLimits& limits) {
  return ReadRange(machine.store().table(),
                   {machine.applied(), machine.revision(), machine.compacted()}, range, limits);
}

api::RangePart ReadRange(const TableView& table, const ReadPoint& at, const api::RangeCall& range,
                         const PartLimits& limits) {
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
    if (bytes >= size * limits.bytes || part.count == size * limits.entries) {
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
    if ((range.limit != 0 && count > range.limit) || count > size * limits.entries ||
        bytes + tally.bytes > size * limits.bytes) {
      return false;
    }
    part.count = count;
    bytes += tally.bytes;
    return true;
  };
  TableView::Some how{.heads_only = range.count_only || range.keys_only,
                      .take = range.count_only ? TableView::Take(take) : nullptr,
                      .most_erased = limits.erased};
  std::string rest = ScanSomeEntries(table, range.from, range.to, add, how);
  if (rest.empty() || (range.limit != 0 && part.count == range.limit)) {
    return part;
  }
  // A client that asks for one more entry than it wants takes `next` for that one, so it must exist.
  const bool tells_of_more =
      range.view == api::View::kPresent && !part.entries.empty() && part.count + 1 == range.limit;
  if (!tells_of_more) {
    part.next = std::move(rest);
  } else if (part.entries.back().key > range.from) {
    part.next = std::move(part.entries.back().key);
    part.entries.pop_back();
    --part.count;
  } else {
    how.most_erased = 0;
    (void)ScanSomeEntries(table, rest, range.to, add, how);
  }
  return part;
}

}  // namespace cairn::kv
