#pragma once
// How long to wait, derived from how long it took lately: that depends on the machine, the network
// and the time of day, not on a compiled-in number.
//
// Silence: the longest time between two messages of a node in the last minute or so. The mean is of
// no use: a lossy network or a busy machine is quick a hundred times and then slow, and each time
// that this is taken for a failure costs an election. An outage is no sample: a long silence
// of a peer that had been well tells nothing about the next one. A stop of about a second is no sample either.
// A slow network delivers a backlog of heartbeats after such a silence; a stopped peer has sent none.
//
// RoundTrip: mean and deviation, as in TCP (RFC 6298), for messages that are merely sent again.

#include <algorithm>
#include <optional>

#include "base/common/types.h"

namespace cairn::paxos {

/// The silences of one peer, as this node hears it.
class Silence {
 public:
  /// The bound is never less than `floor`, nor more than `cap`.
  Silence(Micros floor, Micros cap) : floor_(floor), cap_(cap) {}

  /// A message came.
  void Heard(Micros now) {
    if (heard_ && now > heard_at_ && 2 * (now - heard_at_) > floor_) {
      Weigh(now - heard_at_, now);
    }
    heard_ = true;
    heard_at_ = now;
  }
  /// The peer has a new life: the time in which it was absent does not count.
  void BeginAnew() {
    heard_ = false;
    pause_.reset();
  }
  /// Call it after Heard if the message is a new heartbeat. `sent` is by the peer's clock. Takes back the
  /// weight of the last pause if the heartbeats go on at their usual pace.
  void HeardBeat(Micros sent, Micros now) {
    if (!pause_) {
      return;
    }
    if (pause_->first_beat_at == 0) {
      pause_->first_beat_at = now;
      pause_->first_sent = sent;
    }
    const Micros passed = now - pause_->first_beat_at;
    if (sent > pause_->first_sent + passed + pause_->gap / 2) {
      pause_.reset();  // The network has held these heartbeats back.
    } else if (passed > floor_) {
      longest_ = pause_->longest;
      longest_at_ = pause_->longest_at;
      pause_.reset();
    }
  }

  /// When the last message came; 0 if there was none.
  [[nodiscard]] Micros last() const { return heard_at_; }
  /// When the last outage ended; 0 if there was none.
  [[nodiscard]] Micros back_at() const { return back_at_; }
  /// After this time of silence the peer counts as gone.
  [[nodiscard]] Micros Bound(Micros now) const {
    return std::clamp(2 * Longest(now), floor_, cap_);
  }
  [[nodiscard]] bool Lasts(Micros now) const {
    // The floor first, because it takes no division.
    return !heard_ || (now > heard_at_ + floor_ && now - heard_at_ > Bound(now));
  }

 private:
  /// A silence that recurs within a minute is remembered until it recurs.
  static constexpr Micros kHalfLife = 60'000'000;
  static constexpr Micros kGrowth = 2;
  /// No shorter silence is an outage: TCP's first two retransmissions take less.
  static constexpr Micros kLongestPause = 1'250'000;
  /// A peer that is not heard for this long between two outages is slow.
  static constexpr Micros kWell = 1'000'000;

  /// A long silence that may turn out to be a stop, and the longest silence before it.
  struct Pause {
    Micros gap = 0;
    Micros longest = 0;
    Micros longest_at = 0;
    Micros first_beat_at = 0;  // of the first heartbeat after it; 0: none has come
    Micros first_sent = 0;
  };

  void Weigh(Micros gap, Micros now) {
    if (gap > 2 * floor_ && gap <= kLongestPause) {
      pause_ = Pause{gap, longest_, longest_at_};
    } else if (gap > floor_) {
      pause_.reset();
    }
    if (gap > kLongestPause) {
      const bool was_well = back_at_ == 0 || heard_at_ - back_at_ >= kWell;
      back_at_ = now;
      if (was_well) {
        return;
      }
    }
    // The weight of one silence is limited. Several of them raise the bound.
    const Micros weight = std::min(gap, kGrowth * Bound(now));
    if (weight > Longest(now)) {
      longest_ = weight;
      longest_at_ = now;
    }
  }

  [[nodiscard]] Micros Longest(Micros now) const {
    const Micros age = now > longest_at_ ? now - longest_at_ : 0;
    const Micros halves = age / kHalfLife;
    if (halves >= 32) {
      return 0;
    }
    const Micros whole = longest_ >> halves;
    return whole - whole / 2 * (age % kHalfLife) / kHalfLife;
  }

  Micros floor_;
  Micros cap_;
  bool heard_ = false;
  Micros heard_at_ = 0;
  Micros back_at_ = 0;
  Micros longest_ = 0;
  Micros longest_at_ = 0;
  std::optional<Pause> pause_;
};

/// Round trips to one peer.
class RoundTrip {
 public:
  void Took(Micros time) {
    if (mean_ == 0) {
      mean_ = std::max<Micros>(time, 1);
      deviation_ = time / 2;
      return;
    }
    const Micros off = time > mean_ ? time - mean_ : mean_ - time;
    deviation_ = (3 * deviation_ + off) / 4;
    mean_ = std::max<Micros>((7 * mean_ + time) / 8, 1);
  }
  /// Most round trips take no longer; 0 if none was measured.
  [[nodiscard]] Micros Bound() const { return mean_ + 4 * deviation_; }

 private:
  Micros mean_ = 0;
  Micros deviation_ = 0;
};

}  // namespace cairn::paxos
