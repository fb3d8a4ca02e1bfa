#include "ops/query.h"

#include <compare>

namespace cairn::ops {
namespace {

bool IsWithin(Revision revision, Revision least, Revision most) {
  return revision >= least && (most == 0 || revision <= most);
}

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
  // An empty range costs nothing, however many keys were deleted. An empty end would be no end.
  const std::string at = key.empty() ? api::KeyAfter(key) : key;
  return {.from = at, .to = at, .count_only = true, .stale = stale};
}

bool Passes(const api::RevisionFilter& filter, const api::Entry& entry) {
  return IsWithin(entry.revision, filter.least, filter.most) &&
         IsWithin(entry.created, filter.least_created, filter.most_created);
}

bool Precedes(const Shape& shape, const api::Entry& a, const api::Entry& b) {
  const std::strong_ordering order = OrderBy(shape.sort, a, b);
  return std::is_eq(order) ? a.key < b.key : std::is_lt(order) != shape.descending;
}

}  // namespace cairn::ops
