#pragma once
// Serves watches. A watch is a range call for the changes after a revision. If there are none yet,
// the call waits here until a block changes its range or it times out. The client then calls again,
// at any node, from the revision it has reached, so the open call is a watch's only state.

#include <memory>
#include <set>

#include "core/engine/index_manager.h"
#include "core/engine/lagging_watches.h"
#include "core/engine/waiting_watches.h"

namespace cairn::engine {

class Watches {
 public:
  /// The pointers are not owned.
  Watches(const Environment* env, RangeReplies* replies, IndexManager* index)
      : env_(env), replies_(replies), index_(index), lagging_(env, replies, index) {}

  /// Answers the call or lets it wait, and returns the approximate size of the reply.
  /// `receives_blocks` is whether this node will learn of new blocks.
  std::size_t Serve(InboundCall& call, bool receives_blocks, const TimeIsUp& time_is_up);
  /// Wakes the watches that have changes or have timed out. Call in each turn, before Serve.
  void Poll(Micros now, const TimeIsUp& time_is_up);
  /// Reads for the watches that are far behind. Call in each turn, after IndexManager::Poll.
  void CatchUp(Micros now, const TimeIsUp& time_is_up) { lagging_.CatchUp(now, time_is_up); }

  [[nodiscard]] bool HasWork() const {
    return (blocks_behind() > 0 && !is_blocked_) || lagging_.HasWork();
  }
  /// Counts the watches that wait or lag, and all those of selectors.
  [[nodiscard]] std::size_t size() const;
  /// Returns the number of applied blocks that were not yet compared with the waiting watches.
  [[nodiscard]] Slot blocks_behind() const {
    return waiting_.empty() ? 0 : env_->machine->applied() - followed_slot_;
  }

 private:
  /// Wakes the watches that the next block affects. Returns false if the block can't be read.
  bool FollowBlock();
  /// Defers the calls to be served again, from `followed_revision_` on.
  void Wake(WaitingWatches::CallList calls);
  /// Like Wake, but the calls will not wait again, so their clients learn the current revision.
  void ReportProgress(WaitingWatches::CallList calls);

  const Environment* env_;
  RangeReplies* replies_;
  IndexManager* index_;
  LaggingWatches lagging_;
  WaitingWatches waiting_;
  std::set<std::shared_ptr<const api::ChangeSelector>> selectors_;  // One for each port at most.
  // No waiting watch has an unsent change up to this block and this revision.
  Slot followed_slot_ = 0;
  Revision followed_revision_ = 0;
  Micros follow_deadline_ = 0;
  bool is_blocked_ = false;
};

}  // namespace cairn::engine
