#pragma once
// Derives timeouts from recent measurements, because the right values depend on the machine, the
// network and the time of day.
//
// FailureDetector tracks the longest gap between a peer's messages in about the last minute. The
// mean would be useless: a lossy network or a busy machine is fast a hundred times and then slow
// once, and each false alarm costs an election. It ignores an outage of a previously healthy peer,
// which does not predict the next gap. It also ignores a process stall of about a second: after
// such a gap a slow network delivers a backlog of heartbeats, whereas a stalled peer sent none.
//
// RttEstimator tracks mean and deviation as TCP does (RFC 6298), to time retransmissions.

#include <algorithm>
#include <optional>

#include "base/common/types.h"

namespace cairn::paxos {

/// Decides from the gaps between one peer's messages when that peer counts as down.
class FailureDetector {
 public:
  /// The timeout always stays between `floor` and `cap`.
  FailureDetector(Micros floor, Micros cap) : floor_(floor), cap_(cap) {}

  void OnMessage(Micros now) {
    if (heard_ && now > heard_at_ && 2 * (now - heard_at_) > floor_) {
      RecordGap(now - heard_at_, now);
    }
    heard_ = true;
    heard_at_ = now;
  }
  /// Call when the peer has restarted, so that its downtime does not count as a gap.
  void OnRestart() {
    heard_ = false;
    pause_.reset();
  }
  /// Call after OnMessage for a new heartbeat; `sent` is by the peer's clock. Discards the last
  /// pause if heartbeats resume at their usual rate, which shows that the peer itself had stalled.
  void OnHeartbeat(Micros sent, Micros now) {
    if (!pause_) {
      return;
    }
    if (pause_->first_beat_at == 0) {
      pause_->first_beat_at = now;
      pause_->first_sent = sent;
    }
    const Micros elapsed = now - pause_->first_beat_at;
    if (sent > pause_->first_sent + elapsed + pause_->gap / 2) {
      pause_.reset();  // The network delayed these heartbeats, so the pause counts.
    } else if (elapsed > floor_) {
      longest_gap_ = pause_->longest_gap;
      longest_at_ = pause_->longest_at;
      pause_.reset();
    }
  }

  /// Returns when the last message arrived, or 0 if none has.
  [[nodiscard]] Micros last_heard() const { return heard_at_; }
  /// Returns when the last outage ended, or 0 if there was none.
  [[nodiscard]] Micros outage_end() const { return outage_end_; }
  /// Returns how long the peer may be silent before it counts as down.
  [[nodiscard]] Micros Timeout(Micros now) const {
    return std::clamp(2 * DecayedLongestGap(now), floor_, cap_);
  }
  [[nodiscard]] bool IsTimedOut(Micros now) const {
    // Compare with the floor first, which needs no division.
    return !heard_ || (now > heard_at_ + floor_ && now - heard_at_ > Timeout(now));
  }

 private:
  /// The longest gap decays at this rate, so a gap that recurs within a minute stays covered.
  static constexpr Micros kHalfLife = 60'000'000;
  static constexpr Micros kMaxGrowth = 2;
  /// Only a longer gap is an outage: TCP's first two retransmissions take less time.
  static constexpr Micros kMaxPause = 1'250'000;
  /// A peer that stays up for less than this between two outages is slow, so its outages count.
  static constexpr Micros kMinUptime = 1'000'000;

  /// A long gap that may turn out to be a stall, and the longest gap before it.
  struct Pause {
    Micros gap = 0;
    Micros longest_gap = 0;
    Micros longest_at = 0;
    Micros first_beat_at = 0;  // arrival of the first heartbeat after the gap; 0 until then
    Micros first_sent = 0;
  };

  void RecordGap(Micros gap, Micros now) {
    if (gap > 2 * floor_ && gap <= kMaxPause) {
      pause_ = Pause{gap, longest_gap_, longest_at_};
    } else if (gap > floor_) {
      pause_.reset();
    }
    if (gap > kMaxPause) {
      const bool was_healthy = outage_end_ == 0 || heard_at_ - outage_end_ >= kMinUptime;
      outage_end_ = now;
      if (was_healthy) {
        return;
      }
    }
    // One gap can raise the timeout only by a limited factor. Repeated gaps raise it further.
    const Micros weight = std::min(gap, kMaxGrowth * Timeout(now));
    if (weight > DecayedLongestGap(now)) {
      longest_gap_ = weight;
      longest_at_ = now;
    }
  }

  [[nodiscard]] Micros DecayedLongestGap(Micros now) const {
    const Micros age = now > longest_at_ ? now - longest_at_ : 0;
    const Micros half_lives = age / kHalfLife;
    if (half_lives >= 32) {
      return 0;
    }
    const Micros whole = longest_gap_ >> half_lives;
    return whole - whole / 2 * (age % kHalfLife) / kHalfLife;
  }

  Micros floor_;
  Micros cap_;
  bool heard_ = false;
  Micros heard_at_ = 0;
  Micros outage_end_ = 0;
  Micros longest_gap_ = 0;
  Micros longest_at_ = 0;
  std::optional<Pause> pause_;
};

/// Estimates the round-trip time to one peer.
class RttEstimator {
 public:
  void Record(Micros time) {
    if (mean_ == 0) {
      mean_ = std::max<Micros>(time, 1);
      deviation_ = time / 2;
      return;
    }
    const Micros error = time > mean_ ? time - mean_ : mean_ - time;
    deviation_ = (3 * deviation_ + error) / 4;
    mean_ = std::max<Micros>((7 * mean_ + time) / 8, 1);
  }
  /// Returns a time that most round trips stay within, or 0 if none was measured.
  [[nodiscard]] Micros UpperBound() const { return mean_ + 4 * deviation_; }

 private:
  Micros mean_ = 0;
  Micros deviation_ = 0;
};

}  // namespace cairn::paxos
