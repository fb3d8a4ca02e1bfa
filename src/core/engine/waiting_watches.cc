#include "core/engine/waiting_watches.h"

#include <limits>
#include <variant>

namespace cairn::engine {
namespace {

auto MakeCallId(const ReturnAddress& address) {
  return std::tuple(address.port, address.connection, address.call_id);
}

}  // namespace

void WaitingWatches::Add(InboundCall call, Micros deadline) {
  const Id id(deadline, next_serial_++);
  const InboundCall& stored = by_deadline_.emplace(id, std::move(call)).first->second;
  const auto& range = std::get<api::RangeCall>(stored.body);
  by_range_.Insert(range.from, range.to, id);
  num_with_selector_ += range.selector ? 1 : 0;
  by_call_[MakeCallId(stored.address)] = id;
}

InboundCall WaitingWatches::Extract(Id id) {
  auto entry = by_deadline_.extract(id);
  InboundCall& call = entry.mapped();
  const auto& range = std::get<api::RangeCall>(call.body);
  by_range_.Erase(range.from, id);
  num_with_selector_ -= range.selector ? 1 : 0;
  by_call_.erase(MakeCallId(call.address));
  return std::move(call);
}

WaitingWatches::CallList WaitingWatches::TakeOverlapping(std::string_view first,
                                                         std::string_view last) {
  const std::vector<Id> ids = by_range_.Overlapping(first, last);
  CallList calls;
  calls.reserve(ids.size());
  for (const Id& id : ids) {
    calls.push_back(Extract(id));
  }
  return calls;
}

WaitingWatches::CallList WaitingWatches::TakeDue(Micros now) {
  CallList calls;
  while (!empty() && by_deadline_.begin()->first.first <= now) {
    calls.push_back(Extract(by_deadline_.begin()->first));
  }
  return calls;
}

WaitingWatches::CallList WaitingWatches::TakeCall(const ReturnAddress& address) {
  CallList calls;
  if (const auto found = by_call_.find(MakeCallId(address)); found != by_call_.end()) {
    calls.push_back(Extract(found->second));
  }
  return calls;
}

WaitingWatches::CallList WaitingWatches::TakeAll() {
  return TakeDue(std::numeric_limits<Micros>::max());
}

}  // namespace cairn::engine
