#pragma once
// The past of the store: versions of keys, and changes as they come. Any node serves it from its own
// data. The index of versions (kv/version_index.h) lies in versions/ beside the state. It is made
// when a client first asks for the past; from then on it grows in a small share of the node's time, and at
// full speed when a call needs it. A watch that keeps up does not (kv/history.h).
//
// The index follows the node's base. It is seeded if it has not reached the base; otherwise it is swept, some
// rows in each turn, and then its files shrink. If no client has asked for it since the start, it is deleted.
// While clients need the index, the base waits for it, or each move would start the seeding again.
//
// A client that waits for changes (a watch) costs a node its open call and nothing else: it asks again
// from the revision that it has reached, here or at another node.

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "door/budget.h"
#include "door/door.h"
#include "kv/history.h"
#include "node/durable_state.h"
#include "node/service/range_counts.h"
#include "node/service/waiting_watches.h"
#include "storage/state/state_eraser.h"
#include "system/worker.h"

namespace cairn::node {

class Past {
 public:
  using TimeIsUp = std::function<bool()>;
  /// `recent` returns a decided block that is in memory, or null. `learns`: whether this node will
  /// learn of changes. Nothing is owned.
  Past(door::Door* door, const DurableState* durable, std::function<BlockPtr(Slot)> recent,
       std::function<bool()> learns);
  ~Past();
  Past(const Past&) = delete;
  Past& operator=(const Past&) = delete;

  /// Replies to the call, or keeps it until there are changes, or until the index has caught up.
  /// Returns the size of the reply in bytes, approximately.
  std::size_t Serve(door::InboundCall& call, Micros now, const TimeIsUp& time_is_up);
  /// Reads a part of a range at a revision for the node itself. Returns kUnavailable while the index lags.
  [[nodiscard]] Result<api::RangePart> ReadAt(const api::RangeCall& range, Micros now,
                                              const TimeIsUp& time_is_up);
  /// Wakes the watches of what was applied, and works on the index if calls wait for it. Call it each turn.
  void Work(Micros now, const TimeIsUp& time_is_up);
  /// Ends the wait of the call, if it is a watch that waits for changes.
  void Hurry(const door::ReturnAddress& call);
  /// Adds to the index without a need, for a moment.
  void WorkAhead(const TimeIsUp& time_is_up);
  /// Whether a call waits for Work, and Work can go on.
  [[nodiscard]] bool HasWork() const {
    return (behind() > 0 || ((!waiting_.empty() || DelaysBase()) && !AwaitsWriter())) &&
           blocked_by_.ok();
  }
  /// Whether the index can't grow until its writer has finished a table file.
  [[nodiscard]] bool AwaitsWriter() const { return table_ != nullptr && table_->MayWait(); }
  /// The highest slot to which the base can move without discarding an index that clients need.
  [[nodiscard]] Slot HighestBase() const;
  /// Whether each turn seeds or sweeps some rows of the index, so that the loop should turn often.
  [[nodiscard]] bool sweeps() const;
  /// Whether the index is below the base. It keeps its old rows until WorkAhead or a call has seeded it.
  [[nodiscard]] bool seeds() const;
  /// Whether the index still has space to give back.
  [[nodiscard]] bool shrinks() const;
  [[nodiscard]] int LevelZeroTables() const { return table_ ? table_->LevelZeroTables() : 0; }
  [[nodiscard]] std::size_t watches() const { return watches_.size(); }
  /// Blocks that were applied, and whose changes the watches have not yet been told.
  [[nodiscard]] Slot behind() const;

 private:
  struct Watch {
    door::InboundCall call;
    Micros until = 0;
  };

  [[nodiscard]] api::RangeCall& RangeOf(door::InboundCall& call) const;
  Status Open();
  /// Whether an agreed checkpoint waits for the index, which then grows at full speed.
  [[nodiscard]] bool DelaysBase() const;
  /// The error for a call that has waited too long for the index.
  [[nodiscard]] Status NotIndexedYet() const;
  /// Tells the history if the base has moved. Watches that have not seen the blocks up to it ask again.
  void FollowBase();
  /// One step of the sweep of the index. False if there is nothing to do now.
  bool SweepIndex();
  /// Whether a pass of the sweep or a seeding has ended, and a shrinker can begin.
  [[nodiscard]] bool ShrinkerIsDue() const;
  /// Sweeps faster than the index grows, and shrinks its files at the end of each pass.
  void PruneIndex(const TimeIsUp& time_is_up);
  void DeleteUnusedIndex();
  /// Adds the next block, or some rows of the base.
  Status AddToIndex();
  /// False if the time was up before the index had caught up with the state.
  bool CatchUp(const TimeIsUp& time_is_up);
  /// Looks at the blocks that were applied since, and wakes the watches of their changes.
  void Follow(const TimeIsUp& time_is_up);
  [[nodiscard]] bool Follows(Micros now) const { return !watches_.empty() || now < follows_until_; }
  [[nodiscard]] bool Lags(const Status& read) const;
  [[nodiscard]] Result<BlockPtr> Read(Slot slot) const;
  /// See kv::History::ReadBytes.
  std::size_t ReadBytes(Slot slot, std::size_t offset, std::span<char> bytes) const;
  /// `first`: the revision that an answer names if it says kCompacted.
  void Refuse(const door::ReturnAddress& to, const Status& why, Revision first = 0);
  /// Serves the watches again. Their ranges have not changed up to revision `from`.
  void Wake(WaitingWatches::Calls calls, Revision from);
  /// Serves the watches without a further wait, so that their clients learn the current revision.
  void EndWait(WaitingWatches::Calls calls);
  void WakeWatchersOf(const kv::Changes& changes);
  void ServeWaiting(bool watches_only);
  /// Whether a watch that waits for the index can do without it by now. Each try loads more blocks.
  [[nodiscard]] bool CanSpareIndex();
  void EndOverdue(Micros now);

  door::Door* door_;
  const DurableState* durable_;
  std::function<BlockPtr(Slot)> recent_;
  std::function<bool()> learns_;
  std::unique_ptr<storage::State> table_;  // Null until the past was first asked for.
  std::unique_ptr<kv::VersionIndex> index_;
  std::unique_ptr<kv::History> history_;
  RangeCounts counts_;
  std::unique_ptr<storage::StateEraser> shrinker_;
  Slot shrunk_;                 // the base for which the index was last shrunk or deleted
  Revision swept_up_to_ = 0;    // the sweep has kept pace with the index up to this revision
  system::Worker deleter_;      // Deletes the unused index.
  door::Budget open_calls_;     // Counts waiting_ and watches_.
  std::vector<Watch> waiting_;  // for the index, until then
  Status blocked_by_;           // not ok: the work waits for a block that can't be read
  WaitingWatches watches_;
  Slot followed_ = 0;               // the watches have seen this block,
  Revision followed_revision_ = 0;  // and this revision
  Micros follows_until_ = 0;
  Micros indexes_until_ = 0;  // for watches that read previous versions
  Micros needed_until_ = 0;   // 0: no call has waited for the index lately.
  bool defers_merges_ = false;
  Micros next_look_ = 0;
};

}  // namespace cairn::node
