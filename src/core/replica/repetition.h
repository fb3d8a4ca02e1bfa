#pragma once
// When a leader or follower says the same again. The first message may have been lost with its
// connection. If it is only late, repeated ones delay each other: on a lossy network each of them may
// hold up those behind it. So the pause doubles as long as nothing changes.

#include <algorithm>

#include "base/common/ballot.h"
#include "base/common/types.h"

namespace cairn::replica {

class Repetition {
 public:
  /// What is said: how far a log reaches, or matches that of the ballot's leader.
  struct Word {
    Ballot ballot;
    Slot slot = 0;

    friend bool operator==(const Word&, const Word&) = default;
  };

  /// `least`: the shortest pause.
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
  Micros pause_ = 0;  // if the word stays the same
};

}  // namespace cairn::replica
