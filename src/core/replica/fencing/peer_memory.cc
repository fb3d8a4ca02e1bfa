#include "core/replica/fencing/peer_memory.h"

#include <algorithm>
#include <utility>

namespace cairn::replica {
namespace {

/// Directories are rarely lost, so only hostile messages exceed this limit.
constexpr std::size_t kMaxRemembered = 64;
/// Per incarnation. The least recently accepted run is evicted first.
constexpr std::size_t kMaxLives = 8;
/// A run that gains more commits than this between two messages has made a jump.
constexpr std::uint64_t kPlausibleGain = 4096;
/// Messages in a row that must agree on a jump before it is trusted.
constexpr int kLeapWitnesses = 3;
/// A commit count was false if its run continues for this long without reaching it. Delayed
/// messages of an ended run, which also report lower counts, arrive sooner.
constexpr Micros kProbation = 10 * kSecond;
constexpr Micros kPause = kSecond;  // After a longer silence, the run may have ended.

}  // namespace

bool SpeaksAgainst(const Seen& seen, Incarnation incarnation, const Stamp& began) {
  return seen.incarnation == incarnation && seen.life != 0 && seen.life != began.life &&
         seen.commits > began.began && (seen.accused == 0 || seen.accused == began.life);
}

PeerMemory::Hearing PeerMemory::Hear(NodeId from, Incarnation incarnation, const Stamp& stamp,
                                     Micros now) {
  if (stamp.life == 0) {
    return Hearing::kHeeded;
  }
  if (known_.size() >= kMaxRemembered && !known_.contains({from, incarnation})) {
    std::erase_if(known_, [&](const auto& entry) {
      return latest_.at(entry.first.first) != entry.first.second;
    });
  }
  latest_[from] = incarnation;
  Lives& lives = known_[{from, incarnation}];
  Life& life = Find(&lives, stamp);
  Note(&life, stamp, now);
  if (life.heard_at == 0) {  // Only a run that was never accepted can become a suspect.
    const Life* const most = Greatest(lives, stamp.life);
    life.suspect = most != nullptr && most->stamp.commits > stamp.began;
  }
  if (life.suspect) {
    lives.accused = stamp.life;
    return Hearing::kSuspect;
  }
  if (Heard(lives, stamp.life, now) != nullptr) {
    return Hearing::kSecond;
  }
  life.heard_at = now;
  return Hearing::kHeeded;
}

PeerMemory::Life& PeerMemory::Find(Lives* lives, const Stamp& stamp) {
  std::vector<Life>& all = lives->all;
  const auto known =
      std::ranges::find_if(all, [&](const Life& life) { return life.stamp.life == stamp.life; });
  if (known != all.end()) {
    return *known;
  }
  if (all.size() >= kMaxLives) {
    all.erase(std::ranges::min_element(
        all, {}, [](const Life& life) { return std::pair(life.heard_at, life.stamp.commits); }));
  }
  all.push_back({.stamp = {stamp.life, stamp.began, stamp.began}});
  return all.back();
}

void PeerMemory::Note(Life* life, const Stamp& stamp, Micros now) {
  if (!life->believed && stamp.began != life->stamp.began) {
    *life = {.stamp = {stamp.life, stamp.began, stamp.began}};  // one of the messages was wrong
  }
  const bool again = life->spoke_at != 0 && life->spoke_at != now;
  life->believed = life->believed || again;
  if (now - life->spoke_at > kPause) {
    life->denied_at = 0;  // The run may have ended, and this message may be a delayed one.
  }
  life->spoke_at = now;
  if (stamp.commits <= life->stamp.commits + kPlausibleGain) {
    life->leap = {};
    NoteGain(life, stamp.commits, now);
  } else if (life->leap.said == 0 || again) {  // The messages of one frame share one stamp.
    NoteLeap(life, stamp.commits);
  }
}

void PeerMemory::Believe(Life* life, std::uint64_t commits) {
  life->stamp.commits = commits;
  life->since = 0;
  life->denied_at = 0;
}

void PeerMemory::NoteGain(Life* life, std::uint64_t commits, Micros now) {
  life->since = std::max(life->since, commits);
  if (commits < life->stamp.commits && life->denied_at == 0) {
    life->denied_at = now;
  }
  const bool was_false = life->since < life->stamp.commits && now - life->denied_at > kProbation;
  if (commits > life->stamp.commits || was_false) {
    Believe(life, life->since);
  }
}

void PeerMemory::NoteLeap(Life* life, std::uint64_t commits) {
  const std::uint64_t low = std::min(life->leap.commits, commits);
  const std::uint64_t high = std::max(life->leap.commits, commits);
  const bool agrees = life->leap.said > 0 && high - low <= kPlausibleGain;
  life->leap = {.commits = commits, .said = agrees ? life->leap.said + 1 : 1};
  if (life->leap.said == kLeapWitnesses) {
    Believe(life, low);
    life->leap = {};
  }
}

const PeerMemory::Life* PeerMemory::Greatest(const Lives& lives, std::uint64_t other_than) {
  const Life* most = nullptr;
  for (const Life& life : lives.all) {
    const bool counts = life.believed && life.heard_at != 0;
    if (counts && life.stamp.life != other_than &&
        (most == nullptr || life.stamp.commits > most->stamp.commits)) {
      most = &life;
    }
  }
  return most;
}

const PeerMemory::Life* PeerMemory::Heard(const Lives& lives, std::uint64_t other_than,
                                          Micros now) const {
  const auto heard = std::ranges::find_if(lives.all, [&](const Life& life) {
    return life.stamp.life != other_than && life.believed && life.heard_at != 0 &&
           now - life.heard_at <= silence_;
  });
  return heard == lives.all.end() ? nullptr : &*heard;
}

Seen PeerMemory::Of(NodeId node) const {
  const auto latest = latest_.find(node);
  if (latest == latest_.end()) {
    return {};
  }
  const Lives& lives = known_.at({node, latest->second});
  const Life* const most = Greatest(lives, lives.accused);
  return most == nullptr
             ? Seen{}
             : Seen{latest->second, lives.accused, most->stamp.life, most->stamp.commits};
}

Seen PeerMemory::About(NodeId node, Incarnation incarnation, const Stamp& stamp) const {
  const auto known = known_.find({node, incarnation});
  if (known == known_.end()) {
    return {};
  }
  const std::vector<Life>& all = known->second.all;
  const auto life =
      std::ranges::find_if(all, [&](const Life& l) { return l.stamp.life == stamp.life; });
  if (life != all.end() && !life->suspect) {
    return {};
  }
  const Life* const most = Greatest(known->second, stamp.life);
  return most == nullptr || most->stamp.commits <= stamp.began
             ? Seen{}
             : Seen{incarnation, stamp.life, most->stamp.life, most->stamp.commits};
}

std::uint64_t PeerMemory::LifeHeard(NodeId node, Incarnation incarnation, Micros now) const {
  const auto known = known_.find({node, incarnation});
  const Life* const heard = known == known_.end() ? nullptr : Heard(known->second, 0, now);
  return heard == nullptr ? 0 : heard->stamp.life;
}

}  // namespace cairn::replica
