#include "node/observe/situation_news.h"

namespace cairn::node {
namespace {

constexpr Micros kQuietBetweenLeaders = 500'000;

}  // namespace

bool SituationNews::Look(const api::ReplicaStatus& status, Micros now) {
  if (status.leader != 0) {
    led_at_ = now;
  }
  const bool between_leaders = status.leader == 0 && led_at_ &&
                               now - *led_at_ < kQuietBetweenLeaders && status.missing.empty() &&
                               status.removed == 0 && !status.leaving;
  if (between_leaders || status.words == said_) {
    return false;
  }
  said_ = status.words;
  return true;
}

}  // namespace cairn::node
