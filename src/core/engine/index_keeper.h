#pragma once
// Opens, extends and sweeps the version index (core/kv/version_index.h), and holds the calls that wait for it.
//
// Recent changes need no index. So it is opened only when a call needs it, or when the node is idle after a
// client has read the history. It then grows while the node is idle, and at full speed while a call waits.
// When the base moves, an index above the base is swept. One below it is seeded from the checkpoint if calls
// have needed it lately. Otherwise it is deleted, as is an index that is not open.

#include <vector>

#include "core/engine/range_replies.h"
#include "core/kv/history.h"

namespace cairn::engine {

class IndexKeeper {
 public:
  /// The pointers are not owned.
  IndexKeeper(const Environment* env, RangeReplies* replies);
  IndexKeeper(const IndexKeeper&) = delete;
  IndexKeeper& operator=(const IndexKeeper&) = delete;

  /// Reads a part of the history, and extends the index if the read needs that. Returns kUnavailable if the
  /// time is up first. The other errors are those of kv::History::Read.
  [[nodiscard]] Result<api::RangePart> Read(const api::RangeCall& range,
                                            const kv::PartLimits& limits,
                                            const TimeIsUp& time_is_up,
                                            const kv::KeyFilter& filter = nullptr);
  /// Handles an error of Read: the call waits if the index lags, and is refused otherwise.
  std::size_t WaitOrRefuse(InboundCall& call, const Status& error);
  /// See kv::History::ChangesIn.
  [[nodiscard]] Result<const kv::Changes*> ChangesIn(Slot slot) { return history_.ChangesIn(slot); }
  /// Extends the index in every turn of the next seconds.
  void KeepCurrent();

  /// Follows the base, and extends the index if calls need it. Call it in each turn, before any Read.
  void Work(Micros now, const TimeIsUp& time_is_up);
  /// Extends and sweeps the index although no call needs it yet.
  void WorkAhead(const TimeIsUp& time_is_up);

  /// Whether calls or the base wait for the index, and Work can make progress.
  [[nodiscard]] bool HasWork() const {
    return (!waiting_.empty() || DelaysBase()) && !AwaitsWriter() && read_error_.ok();
  }
  [[nodiscard]] bool AwaitsWriter() const {
    return table_ != nullptr ? table_->MayWait() : env_->storage->IsIndexBusy();
  }
  /// Whether a call has waited for the index lately.
  [[nodiscard]] bool IsNeeded() const { return needed_until_ != 0; }
  [[nodiscard]] bool HasReached(Revision revision) const {
    return table_ != nullptr && index_.revision() >= revision;
  }
  /// Returns the highest slot to which the base can move without discarding an index that clients need.
  [[nodiscard]] Slot HighestBase() const;
  /// Whether the index has rows below the base. The loop should then turn often.
  [[nodiscard]] bool IsSweeping() const;
  /// Whether the index is below the base, and keeps old rows until WorkAhead or a call has seeded it.
  [[nodiscard]] bool IsSeeding() const {
    return IsSweeping() && index_.slot() < base_slot() && reclaimed_for_ != base_slot();
  }
  /// Whether the index will still free disk space.
  [[nodiscard]] bool IsReclaiming() const;

 private:
  struct Waiting {
    InboundCall call;
    Micros deadline = 0;
  };

  /// Returns false while the storage is still opening the index, and after an error, which ends all waits.
  bool Open();
  void DeleteIfOutdated();
  /// Returns kIntegrity if the stored index is damaged, or has another format, chain or a higher base.
  Status OpenStored();
  [[nodiscard]] Slot base_slot() const { return history_.base().slot; }
  [[nodiscard]] bool Lags(const Status& read) const;
  [[nodiscard]] bool DelaysBase() const;
  /// Returns false if the index has not reached the state yet.
  bool CatchUp(const TimeIsUp& time_is_up);
  /// Adds the next block, or some rows of the base.
  Status Extend();
  /// Sweeps some rows. Returns false if there is nothing to sweep now.
  bool SweepOnce();
  void Prune(const TimeIsUp& time_is_up);
  [[nodiscard]] bool IsReclaimDue() const;
  /// Ends the waits that have timed out, and those of watches that can do without the index by now.
  void PollWaiting(Micros now);
  /// Returns the reason why the index lags.
  [[nodiscard]] Status LagError() const;

  const Environment* env_;
  RangeReplies* replies_;
  kv::Table* table_ = nullptr;  // Null until the index is open.
  kv::MemoryTable blank_;       // Until then, the index uses this table, which stays empty.
  kv::VersionIndex index_{&blank_};
  kv::History history_;
  bool is_wanted_ = false;  // A client has read the history.
  Slot opened_at_ = 0;      // The base when the index was opened.
  std::vector<Waiting> waiting_;
  Status read_error_;         // The error with which the next block failed to load in this turn.
  Slot reclaimed_for_;        // The base for which the index last freed its space.
  Revision swept_up_to_ = 0;  // The sweep has kept pace with the index up to this revision.
  Micros current_until_ = 0;  // See KeepCurrent.
  Micros needed_until_ = 0;   // 0: no call has waited for the index lately.
  Micros next_poll_ = 0;
  bool defers_merges_ = false;
};

}  // namespace cairn::engine
