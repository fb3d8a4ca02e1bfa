#pragma once
// Serves watches. A watch is a range call for the changes after a revision. If there are none yet,
// the call waits here until a block changes its range or it times out. The client then calls again,
// at any node, from the revision it has reached, so the open call is a watch's only state.

#include "core/engine/index_keeper.h"
#include "core/engine/lagging_watches.h"
#include "core/engine/waiting_watches.h"

namespace cairn::engine {

class Watches {
 public:
  /// The pointers are not owned.
  Watches(const Environment* env, RangeReplies* replies, IndexKeeper* index)
      : env_(env), replies_(replies), index_(index), lagging_(env, replies, index) {}

  /// Answers the call or lets it wait, and returns the approximate size of the reply.
  /// `receives_blocks` is whether this node will learn of new blocks.
  std::size_t Serve(InboundCall& call, bool gets_changes, const TimeIsUp& time_is_up);
  /// Wakes the watches that have changes or have timed out. Call in each turn, before Serve.
  void Work(Micros now, const TimeIsUp& time_is_up);
  /// Reads for the watches that are far behind. Call in each turn, after IndexManager::Poll.
  void CatchUp(Micros now, const TimeIsUp& time_is_up) { lagging_.Work(now, time_is_up); }

  [[nodiscard]] bool HasWork() const {
    return (behind() > 0 && !is_blocked_) || lagging_.HasWork();
  }
  [[nodiscard]] std::size_t size() const { return waiting_.size() + lagging_.size(); }
  /// Returns the number of applied blocks that were not yet compared with the waiting watches.
  [[nodiscard]] Slot behind() const {
    return waiting_.empty() ? 0 : env_->machine->applied() - slot_;
  }

 private:
  /// Wakes the watches that the next block affects. Returns false if the block can't be read.
  bool FollowBlock();
  /// Defers the calls to be served again, from `followed_revision_` on.
  void Wake(WaitingWatches::Calls calls);
  /// Like Wake, but the calls will not wait again, so their clients learn the current revision.
  void ReportProgress(WaitingWatches::Calls calls);

  const Environment* env_;
  RangeReplies* replies_;
  IndexKeeper* index_;
  LaggingWatches lagging_;
  WaitingWatches waiting_;
  // No waiting watch has an unsent change up to this block and this revision.
  Slot slot_ = 0;
  Revision revision_ = 0;
  Micros follows_until_ = 0;
  bool is_blocked_ = false;
};

}  // namespace cairn::engine
