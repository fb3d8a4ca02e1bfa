#pragma once
// Outputs the changes of a range in order, each exactly once. A watch ends only by failing, such as
// with kCompacted if its position is unreadable, or kUnavailable on a timeout. Restart resumes it.
//
// Each reply yields an output; an empty one reports progress. A large revision may take several.

#include <optional>
#include <string>
#include <vector>

#include "api/ops/call.h"
#include "api/ops/op.h"

namespace cairn::ops {

/// The point up to which a watch has output changes.
struct WatchPosition {
  Revision revision = 0;            ///< The last revision that was output completely.
  std::uint32_t change_offset = 0;  ///< The node's offset into the next revision.
  std::uint32_t skip = 0;           ///< Further changes in the watched range that were output.

  /// Returns true if the next revision may be partly output. Its rest follows without a wait.
  [[nodiscard]] bool is_mid_revision() const { return change_offset != 0 || skip != 0; }
  friend bool operator==(const WatchPosition&, const WatchPosition&) = default;
};

struct WatchQuery {
  std::string from = {};
  std::string to = {};  ///< Exclusive; empty means no upper bound.
  /// If unset, the watch starts now: the first output is empty, and position() has the revision.
  std::optional<WatchPosition> after = {};
  bool previous = false;  ///< Fills Watch::previous().
  bool keys_only = false;
  bool stale = false;  ///< "Now" is the node's local revision, so the node needs no leader.
  /// `after` is from an earlier watch; ignore later compactions.
  bool is_continuation = false;
  /// How long the node waits for a change before it reports progress.
  std::uint32_t wait_ms = 1000;
};

/// If a transaction deletes its own put, the node reports that put as the previous version, although
/// no revision ever had it. The real one takes another read.
[[nodiscard]] inline bool IsOwnPut(const api::Entry& change, const api::Entry& previous) {
  return change.version != 1 && previous.revision == change.revision;
}

class Watch final : public CompositeOp {
 public:
  explicit Watch(WatchQuery query, const Timeouts& timeouts = {});

  /// Returns each output entry's version at the preceding revision, if WatchQuery::previous is set.
  /// That version has an empty key if the key did not exist, or if the change creates it.
  [[nodiscard]] std::vector<api::Entry>& previous() { return previous_; }
  /// Returns the position after the latest output.
  [[nodiscard]] const WatchPosition& position() const { return position_; }
  /// Returns the first readable revision as last reported (0: all). Also set after kCompacted.
  [[nodiscard]] Revision compacted() const { return compacted_; }

  /// Resumes from a position that this watch had, even after its end. Abandons the call in flight.
  void Restart(WatchPosition position);
  /// Sets WatchQuery::is_continuation.
  void IgnoreCompactions() { query_.is_continuation = true; }
  /// Makes the next output come without waiting for changes. May abandon a call, so call Next.
  void RequestProgress();

 private:
  enum class Phase : std::uint8_t {
    kIdle,
    kReadingRevision,
    kReadingChanges,
    kReadingPrevious,
    kDelivering
  };

  void Advance() override;
  [[nodiscard]] bool HandlesFailure(const Status& failure) const override;
  void StartCall(Phase phase, api::RangeCall call);
  void RequestChanges();
  void OnChanges();
  void Deliver();

  WatchQuery query_;  // `after` is the start of the current part.
  WatchPosition position_;
  Revision compacted_ = 0;
  Phase phase_ = Phase::kIdle;
  bool progress_requested_ = false;
  std::optional<Call> call_;
  api::RangePart part_;
  std::size_t ready_count_ = 0;     // Entries of the part whose previous versions are known.
  std::size_t emitted_count_ = 0;   // Entries of the part that were output.
  std::size_t previous_bytes_ = 0;  // Size of the previous versions read since the last output.
  std::vector<api::Entry> previous_;
};

}  // namespace cairn::ops
