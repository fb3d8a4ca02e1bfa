#include "node/service/ranges.h"

#include <utility>

namespace cairn::node {
namespace {

/// A node that does not reach the read point within this time has to catch up first.
constexpr Micros kPatience = 2 * kSecond;

}  // namespace

void Ranges::Begin(replica::Token token, door::InboundCall range) {
  asking_.emplace(token, Range{std::move(range), 0, 0});
}

bool Ranges::Take(const replica::LocalAnswer& answer, Micros now) {
  const auto asked = asking_.find(answer.token);
  if (asked == asking_.end()) {
    return false;
  }
  Range range = std::move(asked->second);
  asking_.erase(asked);
  if (answer.answer.code == Code::kOk) {
    range.point = answer.answer.slot;
    range.since = now;
    waiting_.push_back(std::move(range));
  } else {
    door_->Reply(range.call.address, answer.answer);
  }
  return true;
}

void Ranges::Serve(Slot applied, Micros now) {
  std::erase_if(waiting_, [&](Range& range) {
    if (applied >= range.point) {
      std::get<api::RangeCall>(range.call.body).stale = true;  // the local state is new enough
      door_->Owe(std::move(range.call));
      return true;
    }
    if (now - range.since < kPatience) {
      return false;
    }
    door_->Reply(range.call.address,
                 api::Answer{Code::kUnavailable,
                             "this node has not yet caught up with the others: ask "
                             "another one, or try again in a moment",
                             applied,
                             {},
                             0});
    return true;
  });
}

}  // namespace cairn::node
