#include "core/kv/gaps.h"

#include <algorithm>
#include <utility>

namespace cairn::kv {
namespace {

/// Bounds the cache to 8 MiB: a gap has two keys of up to 4 KiB.
constexpr std::size_t kMaxGaps = 1024;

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

}  // namespace cairn::kv
