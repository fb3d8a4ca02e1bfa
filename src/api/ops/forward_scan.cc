#include "api/ops/forward_scan.h"

#include <algorithm>

#include "api/ops/overlay.h"
#include "base/common/limits.h"

namespace cairn::ops {
namespace {

bool HasFilter(const ScanShape& shape) { return shape.filter != api::RevisionFilter{}; }

/// Returns empty at the end of the range. A node may stop at the limit without setting `next`.
std::string NextStartKey(const api::RangeCall& call, const api::RangePart& part) {
  const bool has_counted = call.counts_rest && part.count > part.entries.size();
  if (!part.next.empty() || call.limit == 0 || part.entries.size() < call.limit || has_counted) {
    return part.next;
  }
  const std::string& last = part.entries.back().key;
  std::string next_start =
      last.size() < kMaxKeyBytes ? api::KeyAfter(last) : api::EndOfPrefix(last);
  return call.to.empty() || next_start < call.to ? next_start : std::string();
}

}  // namespace

ForwardScan::ForwardScan(ScanQuery query, const Timeouts& timeouts,
                         std::vector<std::string>* starts)
    : ScanStrategy(std::move(query), timeouts),
      starts_(starts),
      filters_locally_(this->query().lease != 0 || this->query().overlay != nullptr) {}

bool ForwardScan::NeedsLookahead() const {
  // Without a filter, the count already shows whether there are more entries.
  return !shape().count_only && !summary().more &&
         (shape().wants_next || (shape().wants_count && HasFilter(shape())));
}

void ForwardScan::Advance() {
  if (!call_) {
    return RequestPart();
  }
  query().from = OnPart();
  const bool wants_count = shape().wants_count || shape().count_only;
  if (!query().from.empty() && (!IsAtLimit() || NeedsLookahead() || wants_count)) {
    return RequestPart();
  }
  if (wants_count && !shape().count_only && !HasFilter(shape())) {
    mutable_summary().more = summary().count > summary().returned;
  }
  End({});
}

void ForwardScan::RequestPart() {
  const ScanQuery& current = query();
  if (starts_ != nullptr) {
    starts_->push_back(current.from);
  }
  api::RangeCall call{.from = current.from,
                      .to = current.to,
                      .keys_only = shape().keys_only || IsAtLimit(),
                      .count_only = IsAtLimit() && !NeedsLookahead() && !filters_locally_,
                      .stale = current.stale,
                      .view = current.revision == 0 ? api::View::kPresent : api::View::kAt,
                      .revision = current.revision,
                      .is_continuation = current.is_continuation,
                      .lease = current.lease};
  call.keys_only = call.keys_only && !call.count_only;
  call.may_omit_values = may_omit_values_ && !call.keys_only;
  // Unless `starts_` needs the part boundaries, values that are not sent need not end a part.
  const bool lists_keys = (call.keys_only || call.may_omit_values) && shape().limit == 0 &&
                          current.to != api::KeyAfter(current.from);
  call.counts_rest = (call.count_only || lists_keys) && starts_ == nullptr;
  if (!filters_locally_ && !call.count_only) {
    call.filter = shape().filter;
    if (shape().limit != 0) {
      call.limit = shape().limit - summary().returned;
      call.limit += NeedsLookahead() && call.limit + 1 != 0 ? 1 : 0;
      call.counts_rest = shape().wants_count;
      // The scan may need another part even if this one ends at the limit.
      call.is_continuation = call.is_continuation || (current.revision == 0 &&
                                                      (shape().wants_count || HasFilter(shape())) &&
                                                      current.to != api::KeyAfter(current.from));
    }
  }
  Await(&call_.emplace(std::move(call), timeouts()));
}

std::string ForwardScan::OnPart() {
  const auto& call = std::get<api::RangeCall>(call_->call());
  api::RangePart& part = call_->part();
  std::vector<api::Entry>& entries = part.entries;
  PinRevision(part.revision, part.slot);
  std::string next_start = NextStartKey(call, part);
  if (query().overlay) {
    query().overlay->Apply(call.from, next_start.empty() ? call.to : next_start, call.keys_only,
                           &entries);
  }
  if (const std::uint64_t lease = query().lease; lease != 0) {
    std::erase_if(entries, [lease](const api::Entry& entry) { return entry.lease != lease; });
  }
  mutable_summary().count += filters_locally_ ? entries.size() : part.count;
  const auto is_filtered_out = [this](const api::Entry& entry) {
    return !shape().filter.Matches(entry.revision, entry.created);
  };
  if (filters_locally_) {
    std::erase_if(entries, is_filtered_out);
  }
  if (shape().count_only) {
    return next_start;
  }
  if (const std::uint64_t remaining = shape().limit - summary().returned;
      shape().limit != 0 && entries.size() > remaining) {
    RecordOmitted(entries[remaining].key);
    entries.resize(remaining);
  }
  mutable_summary().returned += entries.size();
  // With kPresent, a part that lacks only the lookahead entry ends at a key that exists.
  if (call.view == api::View::kPresent && call.limit != 0 && !call.counts_rest && IsAtLimit() &&
      NeedsLookahead() && !HasFilter(shape()) && !part.next.empty()) {
    RecordOmitted(part.next);
  }
  if (!entries.empty()) {
    Emit(std::move(entries));
  }
  return next_start;
}

}  // namespace cairn::ops
