#include "api/key_ranges.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace cairn::api {

KeyRanges::KeyRanges(std::vector<KeyRange> ranges) {
  std::ranges::sort(ranges, {}, &KeyRange::from);
  for (KeyRange& range : ranges) {
    if (!range.to.empty() && range.to <= range.from) {
      continue;
    }
    if (range.from == std::string_view("\0", 1)) {
      range.from.clear();  // No key is empty, so this range begins at the first key.
    }
    if (ranges_.empty() || (!ranges_.back().to.empty() && ranges_.back().to < range.from)) {
      ranges_.push_back(std::move(range));
    } else if (std::string& end = ranges_.back().to;
               !end.empty() && (range.to.empty() || range.to > end)) {
      end = std::move(range.to);
    }
  }
}

const KeyRange* KeyRanges::Find(std::string_view key) const {
  const auto after = std::ranges::upper_bound(
      ranges_, key, {}, [](const KeyRange& range) { return std::string_view(range.from); });
  const KeyRange* const range = after == ranges_.begin() ? nullptr : &*std::prev(after);
  return range != nullptr && (range->to.empty() || key < range->to) ? range : nullptr;
}

bool KeyRanges::Covers(std::string_view from, std::string_view to) const {
  const KeyRange* const range = Find(from);
  return range != nullptr && (range->to.empty() || (!to.empty() && to <= range->to));
}

}  // namespace cairn::api
