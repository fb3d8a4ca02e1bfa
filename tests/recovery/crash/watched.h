#pragma once
// What watchers and holders of leases saw (watchers.h), and its checker:
//
//   W1  each watcher saw every change that the chain makes, once and in order, and no other. Only
//       changes from before the last restore may be missing, and only if it was told `compacted`
//   W2  no lease ended before the time until which its holder was promised that it lives
//   W3  every lease ended
//   W4  each compare-and-set ran the branch that its client was told, and read what the chain had
//   W5  a restore takes the revision forward
//
// The checker replays the chain by the rules that docs/use/data-model.md has for users, and not with
// the program's own code.

#include <string>
#include <vector>

#include "recovery/crash/check.h"

namespace cairn::crash {

/// A change, a gap, an answer of a compare-and-set, or, if `lease` is not 0, a promise.
struct Seen {
  std::uint64_t watcher = 0;
  Revision revision = 0;
  Slot slot = 0;
  std::string key = {};
  std::string value = {};  ///< Its name; empty: the key was deleted.
  /// An answer says that kTurnKey got this value at this revision; 0: that it did not get it.
  bool told = false;

  api::LeaseId lease = 0;
  Micros until = 0;  ///< The lease lives until then: the time of day.

  /// The watcher was told that the changes below `revision` are compacted.
  bool gap = false;

  friend bool operator==(const Seen&, const Seen&) = default;
};

/// One line, without the newline.
[[nodiscard]] std::string LineOf(const Seen& seen);
/// Fails with Usage and the line number if a line is none of these.
[[nodiscard]] Result<std::vector<Seen>> ReadSeen(std::istream& lines);

/// Adds to the verdict. `watchers`: how many there were.
void JudgeSeen(const std::vector<Seen>& seen, std::uint64_t watchers,
               const std::vector<ChainBlock>& chain, Verdict* verdict);

}  // namespace cairn::crash
