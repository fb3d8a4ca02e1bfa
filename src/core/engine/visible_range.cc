#include "core/engine/visible_range.h"

#include <algorithm>

namespace cairn::engine {

VisibleRange::VisibleRange(const InboundCall& call) : whole_(std::get<api::RangeCall>(call.body)) {
  if (whole_.lease == 0 || call.caller == nullptr || whole_.view > api::View::kAt ||
      api::Covers(*call.caller, whole_.from, whole_.to)) {
    return;
  }
  piece_ = whole_;
  piece_->from = piece_->to = "-";  // An empty range, unless a prefix meets the whole one.
  std::string from = whole_.from;
  bool found = false;
  for (const std::string& prefix : call.caller->ReadablePrefixes()) {
    std::string begin = std::max(from, prefix);
    if (!begin.starts_with(prefix) || (!whole_.to.empty() && begin >= whole_.to)) {
      continue;
    }
    if (found) {
      rest_ = std::move(begin);
      piece_->goes_on = whole_.goes_on || whole_.view == api::View::kPresent;
      return;
    }
    found = true;
    from = api::EndOfPrefix(prefix);
    const bool is_last = from.empty() || (!whole_.to.empty() && whole_.to <= from);
    piece_->from = std::move(begin);
    piece_->to = is_last ? whole_.to : from;
    if (is_last) {
      return;
    }
  }
}

api::RangePart VisibleRange::Continued(api::RangePart part) const {
  const std::uint64_t admitted = whole_.count_only ? part.count : part.entries.size();
  if (part.next.empty() && (whole_.limit == 0 || admitted < whole_.limit || whole_.counts_rest)) {
    part.next = rest_;
  }
  return part;
}

}  // namespace cairn::engine
