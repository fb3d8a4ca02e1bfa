#include "api/ops/ascent.h"

#include <algorithm>

#include "api/ops/overlay.h"
#include "base/common/limits.h"

namespace cairn::ops {
namespace {

bool Filters(const Shape& shape) { return shape.filter != api::RevisionFilter{}; }

/// Returns empty at the end of the range. A node may stop at the limit without setting `next`.
std::string RestAfter(const api::RangeCall& call, const api::RangePart& part) {
  const bool has_counted = call.counts_rest && part.count > part.entries.size();
  if (!part.next.empty() || call.limit == 0 || part.entries.size() < call.limit || has_counted) {
    return part.next;
  }
  const std::string& last = part.entries.back().key;
  std::string rest = last.size() < kMaxKeyBytes ? api::KeyAfter(last) : api::EndOfPrefix(last);
  return call.to.empty() || rest < call.to ? rest : std::string();
}

}  // namespace

Ascent::Ascent(Query query, const Terms& terms, std::vector<std::string>* starts)
    : Source(std::move(query), terms),
      starts_(starts),
      sifts_(this->query().lease != 0 || this->query().overlay != nullptr) {}

bool Ascent::LooksOn() const {
  // Without a filter, the count already shows whether there are more entries.
  return !shape().count_only && !summary().more &&
         (shape().finds_next || (shape().counts && Filters(shape())));
}

void Ascent::Advance() {
  if (!call_) {
    return Ask();
  }
  query().from = TakePart();
  const bool counts = shape().counts || shape().count_only;
  if (!query().from.empty() && (!IsFull() || LooksOn() || counts)) {
    return Ask();
  }
  if (counts && !shape().count_only && !Filters(shape())) {
    found().more = summary().count > summary().returned;
  }
  End({});
}

void Ascent::Ask() {
  const Query& asked = query();
  if (starts_ != nullptr) {
    starts_->push_back(asked.from);
  }
  api::RangeCall call{.from = asked.from,
                      .to = asked.to,
                      .keys_only = shape().keys_only || IsFull(),
                      .count_only = IsFull() && !LooksOn() && !sifts_,
                      .stale = asked.stale,
                      .view = asked.revision == 0 ? api::View::kPresent : api::View::kAt,
                      .revision = asked.revision,
                      .goes_on = asked.goes_on,
                      .lease = asked.lease};
  call.keys_only = call.keys_only && !call.count_only;
  // Unless `starts_` needs the part boundaries, the node may count large values without reading
  // them.
  call.counts_rest = call.count_only && starts_ == nullptr;
  if (!sifts_ && !call.count_only) {
    call.filter = shape().filter;
    if (shape().limit != 0) {
      call.limit = shape().limit - summary().returned;
      call.limit += LooksOn() && call.limit + 1 != 0 ? 1 : 0;
      call.counts_rest = shape().counts;
      // The scan may need another part even if this one ends at the limit.
      call.goes_on = call.goes_on || (asked.revision == 0 && (shape().counts || Filters(shape())) &&
                                      asked.to != api::KeyAfter(asked.from));
    }
  }
  Await(&call_.emplace(std::move(call), terms()));
}

std::string Ascent::TakePart() {
  const auto& call = std::get<api::RangeCall>(call_->call());
  api::RangePart& part = call_->part();
  std::vector<api::Entry>& entries = part.entries;
  Pin(part.revision, part.slot);
  std::string rest = RestAfter(call, part);
  if (query().overlay) {
    query().overlay->Apply(call.from, rest.empty() ? call.to : rest, call.keys_only, &entries);
  }
  if (const std::uint64_t lease = query().lease; lease != 0) {
    std::erase_if(entries, [lease](const api::Entry& entry) { return entry.lease != lease; });
  }
  found().count += sifts_ ? entries.size() : part.count;
  const auto fails = [this](const api::Entry& entry) {
    return !shape().filter.Admits(entry.revision, entry.created);
  };
  if (sifts_) {
    std::erase_if(entries, fails);
  }
  if (shape().count_only) {
    return rest;
  }
  if (const std::uint64_t room = shape().limit - summary().returned;
      shape().limit != 0 && entries.size() > room) {
    LeaveOut(entries[room].key);
    entries.resize(room);
  }
  found().returned += entries.size();
  // With kPresent, a part that lacks only the lookahead entry ends at a key that exists.
  if (call.view == api::View::kPresent && call.limit != 0 && !call.counts_rest && IsFull() &&
      LooksOn() && !Filters(shape()) && !part.next.empty()) {
    LeaveOut(part.next);
  }
  if (!entries.empty()) {
    Emit(std::move(entries));
  }
  return rest;
}

}  // namespace cairn::ops
