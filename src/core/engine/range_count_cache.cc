#include "core/engine/range_count_cache.h"

#include <algorithm>
#include <utility>

#include "base/common/limits.h"
#include "base/common/return_if_error.h"

namespace cairn::engine {
namespace {

bool HasCacheableCount(const api::RangeCall& call) {
  return call.counts_rest && call.view <= api::View::kAt && call.lease == 0 &&
         call.filter == api::RevisionFilter{} && call.count_only == (call.limit == 0);
}

/// Returns where the range continues after a part read without `counts_rest`, or "" at its end.
std::string StartOfNextPart(const api::RangeCall& call, const api::RangePart& part) {
  if (!part.next.empty() || part.entries.size() < call.limit) {
    return part.next;
  }
  const std::string& last = part.entries.back().key;
  std::string next = last.size() < kMaxKeyBytes ? api::KeyAfter(last) : api::EndOfPrefix(last);
  return call.to.empty() || next < call.to ? next : std::string();
}

}  // namespace

Result<api::RangePart> RangeCountCache::Read(const api::RangeCall& call, Revision revision,
                                             const PartReader& read) {
  if (!HasCacheableCount(call)) {
    return read(call);
  }
  if (const Span* const cached = FindNearest(call, revision)) {
    return ReadAfter(*cached, call, read);
  }
  Result<api::RangePart> part = read(call);
  if (part.ok()) {
    Record(call, revision, part.value());
  }
  return part;
}

const RangeCountCache::Span* RangeCountCache::FindNearest(const api::RangeCall& call,
                                                          Revision revision) const {
  const Span* nearest = nullptr;
  for (const Span& span : spans_) {
    if (span.revision == revision && span.next.empty() && span.to == call.to &&
        span.from <= call.from && (nearest == nullptr || span.from > nearest->from)) {
      nearest = &span;
    }
  }
  return nearest;
}

Result<api::RangePart> RangeCountCache::ReadAfter(Span cached, const api::RangeCall& call,
                                                  const PartReader& read) {
  // A count-only call reads one key, so that it makes progress while a long gap is being counted.
  const api::RangeCall page{.from = call.from,
                            .to = call.to,
                            .limit = call.count_only ? 1 : call.limit,
                            .keys_only = call.keys_only || call.count_only,
                            .view = api::View::kAt,
                            .revision = cached.revision,
                            .is_continuation = call.is_continuation};
  Result<api::RangePart> result = read(page);
  CAIRN_RETURN_IF_ERROR(result.status());
  api::RangePart part = std::move(result).value();
  part.next = StartOfNextPart(page, part);
  const bool only_count_remains = call.count_only || part.entries.size() == call.limit;
  if (call.count_only) {
    part.entries.clear();
  }
  if (part.next.empty()) {
    return part;
  }
  if (cached.from != call.from) {
    const Result<api::RangePart> gap = read({.from = cached.from,
                                             .to = call.from,
                                             .count_only = true,
                                             .view = api::View::kAt,
                                             .revision = cached.revision,
                                             .is_continuation = call.is_continuation,
                                             .counts_rest = true});
    CAIRN_RETURN_IF_ERROR(gap.status());
    cached.from = gap.value().next.empty() ? call.from : gap.value().next;
    cached.count -= gap.value().count;
    Insert(cached);
    if (cached.from != call.from) {
      return part;  // The caller's next call counts more of the gap.
    }
  }
  Insert({cached.revision, call.to, part.next, {}, cached.count - part.count});
  if (only_count_remains) {
    part.count = cached.count;
    part.next.clear();
  }
  return part;
}

void RangeCountCache::Record(const api::RangeCall& call, Revision revision,
                             const api::RangePart& part) {
  Span span{revision, call.to, call.from, part.next, part.count};
  const auto before = std::ranges::find_if(spans_, [&](const Span& other) {
    return other.revision == revision && !other.next.empty() && other.next == call.from &&
           other.to == call.to;
  });
  if (before != spans_.end()) {
    span.from = before->from;
    span.count += before->count;
    bytes_ -= before->bytes();
    spans_.erase(before);
  }
  // No page follows a part that has returned the whole range.
  if (!span.next.empty() || span.count > part.entries.size()) {
    Insert(std::move(span));
  }
}

void RangeCountCache::Insert(Span span) {
  bytes_ += span.bytes();
  spans_.push_back(std::move(span));
  for (; bytes_ > max_bytes_; spans_.pop_front()) {
    bytes_ -= spans_.front().bytes();
  }
}

}  // namespace cairn::engine
