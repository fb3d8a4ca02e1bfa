#include "core/engine/range_counts.h"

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

Result<api::RangePart> RangeCounts::Read(const api::RangeCall& call, Revision revision,
                                         const ReadPart& read) {
  if (!HasCacheableCount(call)) {
    return read(call);
  }
  if (const Span* const known = FindNearest(call, revision)) {
    return ReadAfter(*known, call, read);
  }
  Result<api::RangePart> part = read(call);
  if (part.ok()) {
    Record(call, revision, part.value());
  }
  return part;
}

const RangeCounts::Span* RangeCounts::FindNearest(const api::RangeCall& call,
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

Result<api::RangePart> RangeCounts::ReadAfter(Span known, const api::RangeCall& call,
                                              const ReadPart& read) {
  // A count-only call reads one key, so that it makes progress while a long gap is being counted.
  const api::RangeCall page{.from = call.from,
                            .to = call.to,
                            .limit = call.count_only ? 1 : call.limit,
                            .keys_only = call.keys_only || call.count_only,
                            .view = api::View::kAt,
                            .revision = known.revision,
                            .goes_on = call.goes_on};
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
  if (known.from != call.from) {
    const Result<api::RangePart> gap = read({.from = known.from,
                                             .to = call.from,
                                             .count_only = true,
                                             .view = api::View::kAt,
                                             .revision = known.revision,
                                             .goes_on = call.goes_on,
                                             .counts_rest = true});
    CAIRN_RETURN_IF_ERROR(gap.status());
    known.from = gap.value().next.empty() ? call.from : gap.value().next;
    known.count -= gap.value().count;
    Insert(known);
    if (known.from != call.from) {
      return part;  // The caller's next call counts more of the gap.
    }
  }
  Insert({known.revision, call.to, part.next, {}, known.count - part.count});
  if (only_count_remains) {
    part.count = known.count;
    part.next.clear();
  }
  return part;
}

void RangeCounts::Record(const api::RangeCall& call, Revision revision,
                         const api::RangePart& part) {
  Span span{revision, call.to, call.from, part.next, part.count};
  const auto before = std::ranges::find_if(spans_, [&](const Span& one) {
    return one.revision == revision && !one.next.empty() && one.next == call.from &&
           one.to == call.to;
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

void RangeCounts::Insert(Span span) {
  bytes_ += span.bytes();
  spans_.push_back(std::move(span));
  for (; bytes_ > max_bytes_; spans_.pop_front()) {
    bytes_ -= spans_.front().bytes();
  }
}

}  // namespace cairn::engine
