#include "core/kv/gaps.h"

#include <algorithm>
#include <utility>

namespace cairn::kv {
namespace {

/// Bounds the cache to 8 MiB: a gap has two keys of up to 4 KiB.
constexpr std::size_t kMostGaps = 1024;

}  // namespace

void Gaps::Add(std::string from, std::string to) {
  for (auto met = gaps_.lower_bound(from); met != gaps_.end() && met->second <= to;
       met = gaps_.erase(met)) {
    from = std::min(from, met->second);
    to = std::max(to, met->first);
  }
  Keep(std::move(from), std::move(to));
}

void Gaps::Keep(std::string from, std::string to) {
  if (from >= to) {
    return;
  }
  if (gaps_.size() >= kMostGaps) {
    gaps_.clear();
  }
  gaps_.emplace(std::move(to), std::move(from));
}

void Gaps::Split(std::string_view key) {
  const auto around = gaps_.upper_bound(key);
  if (around == gaps_.end() || around->second > key) {
    return;
  }
  auto gap = gaps_.extract(around);
  Keep(std::move(gap.mapped()), std::string(key));
  Keep(std::string(key) + '\0', std::move(gap.key()));
}

Gaps::Stretch Gaps::From(std::string_view key) const {
  Stretch stretch{std::string(key), {}};
  auto next = gaps_.upper_bound(key);
  if (next != gaps_.end() && next->second <= key) {
    stretch.from = next->first;
    ++next;
  }
  if (next != gaps_.end()) {
    stretch.to = next->second;
  }
  return stretch;
}

}  // namespace cairn::kv
