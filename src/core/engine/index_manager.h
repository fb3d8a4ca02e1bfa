#pragma once
// Opens, extends and sweeps the version index (core/kv/version_index.h), and holds the calls that
// wait for it.
//
// Recent changes need no index, so the index is opened only when a call needs it, or when the node
// is idle after a client has read the history. It then grows while the node is idle, and at full
// speed while a call waits. When the base moves, an index that has passed the base is swept: its
// obsolete rows are deleted. An index below the base is seeded from the checkpoint if calls have
// needed it recently. Otherwise it is deleted, as is an index that is not open.

#include <vector>

#include "core/engine/range_replies.h"
#include "core/kv/history.h"

namespace cairn::engine {

class IndexManager {
 public:
  /// The pointers are not owned.
  IndexManager(const Environment* env, RangeReplies* replies);
  IndexManager(const IndexManager&) = delete;
  IndexManager& operator=(const IndexManager&) = delete;

  /// Reads a part of the history, and extends the index if the read needs it. Returns kUnavailable
  /// if the time runs out first, and otherwise the errors of kv::History::Read.
  [[nodiscard]] Result<api::RangePart> Read(const api::RangeCall& range,
                                            const kv::PartLimits& limits,
                                            const TimeIsUp& time_is_up,
                                            const kv::KeyFilter& filter = nullptr);
  /// Handles an error of Read: the call waits if the index lags, and is refused otherwise. Returns
  /// the approximate size of the reply.
  std::size_t WaitOrRefuse(InboundCall& call, const Status& error);
  /// Returns the changes of a block, as kv::History::ChangesIn does.
  [[nodiscard]] Result<const kv::Changes*> ChangesIn(Slot slot) { return history_.ChangesIn(slot); }
  /// Makes Poll extend the index in every turn for the next few seconds.
  void KeepCurrent();

  /// Follows the base, and extends the index if calls need it. Call in each turn, before any Read.
  void Poll(Micros now, const TimeIsUp& time_is_up);
  /// Extends and sweeps the index although no call needs it yet.
  void BuildAhead(const TimeIsUp& time_is_up);

  /// Returns whether calls or a base move wait for the index, and Poll can make progress.
  [[nodiscard]] bool HasWork() const {
    return (!waiting_.empty() || DelaysBase()) && !IsWaitingForStorage() && read_error_.ok();
  }
  [[nodiscard]] bool IsWaitingForStorage() const {
    return table_ != nullptr ? table_->MayWait() : env_->storage->IsIndexBusy();
  }
  /// Returns whether a call has needed the index in the last ten minutes.
  [[nodiscard]] bool IsNeeded() const { return needed_until_ != 0; }
  [[nodiscard]] bool HasReached(Revision revision) const {
    return table_ != nullptr && index_.revision() >= revision;
  }
  /// Returns how far the base can move without invalidating an index that clients need.
  [[nodiscard]] Slot HighestBase() const;
  /// Returns whether the index has rows below the base. The event loop should then run often.
  [[nodiscard]] bool IsSweeping() const;
  /// Returns whether the index is below the base, and holds old rows until it is seeded.
  [[nodiscard]] bool IsSeeding() const {
    return IsSweeping() && index_.slot() < base_slot() && reclaimed_base_ != base_slot();
  }
  /// Returns whether the index has yet to free disk space.
  [[nodiscard]] bool IsReclaiming() const;

 private:
  struct WaitingCall {
    InboundCall call;
    Micros deadline = 0;
  };

  /// Returns false while the storage is busy, or on an error, which fails all waiting calls.
  bool Open();
  void DeleteIfOutdated();
  /// Returns kIntegrity if the index is damaged, or has another format or chain, or a higher base.
  Status OpenStored();
  [[nodiscard]] Slot base_slot() const { return history_.base().slot; }
  [[nodiscard]] bool IsLagError(const Status& status) const;
  [[nodiscard]] bool DelaysBase() const;
  /// Extends the index. Returns whether it has reached the applied slot.
  bool CatchUp(const TimeIsUp& time_is_up);
  /// Adds the next block, or some rows of the base.
  Status Extend();
  /// Sweeps some rows. Returns false if there is nothing to sweep now.
  bool SweepOnce();
  void SweepAndShrink(const TimeIsUp& time_is_up);
  [[nodiscard]] bool IsReclaimDue() const;
  /// Ends the waits that have timed out, and those of watches that no longer need the index.
  void PollWaiting(Micros now);
  /// Returns an error that explains why the index lags.
  [[nodiscard]] Status LagError() const;

  const Environment* env_;
  RangeReplies* replies_;
  kv::Table* table_ = nullptr;   // Null until the index is open.
  kv::MemoryTable empty_table_;  // Backs `index_` until then, and stays empty.
  kv::VersionIndex index_{&empty_table_};
  kv::History history_;
  bool is_history_used_ = false;
  Slot base_at_open_ = 0;
  std::vector<WaitingCall> waiting_;
  Status read_error_;         // Why the next block failed to load in this turn.
  Slot reclaimed_base_;       // The base for which the index last freed its space.
  Revision swept_up_to_ = 0;  // The sweep has kept pace up to this revision.
  Micros keep_current_until_ = 0;
  Micros needed_until_ = 0;  // 0 if no call has needed the index recently.
  Micros next_poll_ = 0;
  bool defers_compactions_ = false;
};

}  // namespace cairn::engine
