#include "node/service/ranges.h"

#include <utility>

namespace cairn::node {
namespace {

/// A node that does not reach the read point within this time has to catch up first.
constexpr Micros kPatience = 2 * kSecond;

}  // namespace

kv::PartLimits LimitsFor(const door::InboundCall& call) {
  const auto& range = std::get<api::RangeCall>(call.body);
  kv::PartLimits limits;
  // Each part waits for a turn of the loop, so small parts fall behind busy writers.
  if (call.is_etcd && (range.counts_rest || range.with_previous)) {
    limits.bytes = door::kLargePartBytes;
    limits.block_bytes = 2 * door::kLargePartBytes;
  }
  return limits;
}

std::size_t BytesOf(const api::RangePart& part) {
  std::size_t bytes = kSmallReply;
  for (const auto* entries : {&part.entries, &part.previous}) {
    for (const api::Entry& entry : *entries) {
      bytes += kSmallReply + entry.key.size() + entry.value.size();
    }
  }
  return bytes;
}

void Ranges::Ask(const std::function<replica::Token(const Author&)>& ask) {
  for (auto& [author, ranges] : std::exchange(unasked_, {})) {
    asking_.emplace(ask(author), std::move(ranges));
  }
}

bool Ranges::Take(const replica::LocalAnswer& answer, Micros now) {
  auto asked = asking_.extract(answer.token);
  if (asked.empty()) {
    return false;
  }
  for (door::InboundCall& call : asked.mapped()) {
    if (answer.answer.code == Code::kOk) {
      waiting_.push_back({std::move(call), answer.answer.slot, now});
    } else {
      door_->Reply(call.address, answer.answer);
    }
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
