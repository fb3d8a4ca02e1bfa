#include "api/ops/scan_query.h"

#include <compare>

namespace cairn::ops {
namespace {

std::strong_ordering OrderBy(SortBy field, const api::Entry& a, const api::Entry& b) {
  switch (field) {
    case SortBy::kVersion:
      return a.version <=> b.version;
    case SortBy::kCreated:
      return a.created <=> b.created;
    case SortBy::kRevision:
      return a.revision <=> b.revision;
    case SortBy::kValue:
      return a.value <=> b.value;
    case SortBy::kKey:
      break;
  }
  return a.key <=> b.key;
}

}  // namespace

api::RangeCall RevisionCall(const std::string& key, bool stale) {
  // An empty range is free, however many keys were deleted. An empty `to` would mean no bound.
  const std::string bound = key.empty() ? api::KeyAfter(key) : key;
  return {.from = bound, .to = bound, .count_only = true, .stale = stale};
}

bool Precedes(const ScanShape& shape, const api::Entry& a, const api::Entry& b) {
  const std::strong_ordering order = OrderBy(shape.sort, a, b);
  return std::is_eq(order) ? a.key < b.key : std::is_lt(order) != shape.descending;
}

}  // namespace cairn::ops
