#pragma once
// Times the retransmission of a leader's or follower's log position. The first message may have
// been lost with its connection. If it is only late, retransmissions delay each other on a lossy
// network, so the interval doubles for as long as the position stays the same.

#include <algorithm>

#include "base/common/ballot.h"
#include "base/common/types.h"

namespace cairn::replica {

class Repetition {
 public:
  /// How far a log reaches, or how far it matches the log of the ballot's leader.
  struct Word {
    Ballot ballot;
    Slot slot = 0;

    friend bool operator==(const Word&, const Word&) = default;
  };

  [[nodiscard]] bool IsDue(const Word& word, Micros least, Micros now) const {
    return said_at_ == 0 || now >= said_at_ + Pause(word, least);
  }
  void Said(const Word& word, Micros least, Micros now) {
    pause_ = std::min(2 * Pause(word, least), kLongestPause);
    said_at_ = now;
    word_ = word;
  }

 private:
  static constexpr Micros kLongestPause = 2'000'000;

  [[nodiscard]] Micros Pause(const Word& word, Micros least) const {
    return word == word_ ? std::max(least, pause_) : least;
  }

  Word word_;
  Micros said_at_ = 0;
  Micros pause_ = 0;  // Applies while the position is unchanged.
};

}  // namespace cairn::replica
