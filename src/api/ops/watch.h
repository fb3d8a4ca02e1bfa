#pragma once
// The changes of a range, in order, each once. A watch ends only when it fails: with kCompacted if its
// position can no longer be read, and with kUnavailable if its patience is over. Restart takes it up again.
//
// Every answer of the node gives an output. One without entries reports progress. A large revision takes several.

#include <optional>
#include <string>
#include <vector>

#include "api/ops/call.h"
#include "api/ops/op.h"

namespace cairn::ops {

/// How far a watch has come.
struct Position {
  Revision revision = 0;    ///< All changes up to this revision were put out: it is complete.
  std::uint32_t place = 0;  ///< So were this many changes of the next one, as the node counts them,
  std::uint32_t skip = 0;   ///< and this many changes in the range after those.

  /// The next revision may have been put out in part. The rest of it follows without a wait.
  [[nodiscard]] bool within() const { return place != 0 || skip != 0; }
  friend bool operator==(const Position&, const Position&) = default;
};

struct WatchQuery {
  std::string from = {};
  std::string to = {};  ///< Exclusive. Empty: there is no upper end.
  /// None: from now on. The first output then has no entries, and position() tells the revision.
  std::optional<Position> after = {};
  bool previous = false;  ///< Watch::previous is wanted.
  bool keys_only = false;
  bool stale = false;  ///< "Now" is the node's own revision, and the node needs no leader.
  bool goes_on =
      false;  ///< `after` is from an earlier watch, so a compaction since does not matter.
  std::uint32_t wait_ms =
      1000;  ///< How long the node may wait for a change before it reports progress.
};

class Watch final : public Compound {
 public:
  explicit Watch(WatchQuery query, const Terms& terms = {});

  /// With an output, if it was asked for: what the key of each entry had at the revision before; an entry
  /// without a key if it had nothing, or if the change creates it.
  [[nodiscard]] std::vector<api::Entry>& previous() { return previous_; }
  /// After the last output.
  [[nodiscard]] const Position& position() const { return position_; }
  /// The first revision that can be read, as the node last told; 0: all can. Also set after kCompacted.
  [[nodiscard]] Revision compacted() const { return compacted_; }

  /// Goes on from a position that this watch had, also after its end. It voids the open call.
  void Restart(Position position);
  /// The next output comes without a wait for changes. It may void the open call: call Next.
  void Hurry();

 private:
  enum class Phase : std::uint8_t { kIdle, kNow, kChanges, kPrevious, kPart };

  void Advance() override;
  [[nodiscard]] bool Survives(const Status& failure) const override;
  void Ask(Phase phase, api::RangeCall call);
  void AskChanges();
  void TakeChanges();
  void Deliver();

  WatchQuery query_;  // `after` is where the present part begins
  Position position_;
  Revision compacted_ = 0;
  Phase phase_ = Phase::kIdle;
  bool hurries_ = false;
  std::optional<Call> call_;
  api::RangePart part_;
  std::size_t ready_ = 0;  // entries of the part whose previous values are known
  std::size_t done_ = 0;   // entries of the part that were put out
  std::size_t bytes_ = 0;  // of the previous values that were read since the last output
  std::vector<api::Entry> previous_;
};

}  // namespace cairn::ops
