#include "core/replica/fencing/strangers.h"

#include <algorithm>

namespace cairn::replica {
namespace {

constexpr std::size_t kMaxKnown = 64;

}  // namespace

void Strangers::Note(const Stranger& stranger, Micros now) {
  if (known_.size() >= kMaxKnown && !known_.contains({stranger.node, stranger.life})) {
    known_.clear();  // Only hostile messages reach this limit.
  }
  Known& known = known_[{stranger.node, stranger.life}];
  if (known.since == 0 || now - known.last > lasting_) {
    known.since = now;
  }
  known.last = now;
  known.kind = stranger.kind;
  if (now - known.since >= lasting_ && (known.told_at == 0 || now - known.told_at >= kTellAgain)) {
    known.told_at = now;
    told_.push_back(stranger);
  }
}

bool Strangers::Hears(Stranger::Kind kind, NodeId node, Micros now) const {
  return std::ranges::any_of(known_, [&](const auto& entry) {
    const auto& [who, known] = entry;
    return who.first == node && known.kind == kind && now - known.last <= lasting_;
  });
}

}  // namespace cairn::replica
