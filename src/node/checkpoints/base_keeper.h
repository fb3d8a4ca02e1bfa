#pragma once
// The driver's work on checkpoint files: it serves the parts of this node's files to peers, stores those
// that the replica fetches (replica/transfer/install.h), and has the replica fetch the parts of the base that any
// reader has found damaged.

#include <cstddef>
#include <deque>
#include <vector>

#include "net/wire/warn_limiter.h"
#include "node/checkpoints/held_files.h"
#include "node/checkpoints/part_writer.h"
#include "node/durable_state.h"
#include "replica/replica.h"

namespace cairn::node {

/// The answer to a peer. It has no bytes if `file` is null or another one, or if the part is damaged.
[[nodiscard]] replica::Part PartFor(const replica::FetchPart& ask,
                                    const storage::CheckpointFile* file);

class BaseKeeper {
 public:
  /// Nothing is owned.
  BaseKeeper(replica::Replica* replica, const DurableState* durable, HeldFiles* files);

  /// Once a turn: takes `serve_parts` and `file` out of the effects, and returns the parts to send now.
  [[nodiscard]] std::vector<replica::Outbound> Work(replica::Effects* effects);
  /// Once a tick: tells the replica what was stored, and what is damaged. `now` is monotonic.
  void Look(Micros now);
  /// Whether peers wait for parts.
  [[nodiscard]] bool HasWork() const { return !asked_.empty(); }

 private:
  void LookForDamage(Micros now);

  replica::Replica* replica_;
  const DurableState* durable_;
  HeldFiles* files_;
  net::WarnLimiter warnings_;
  std::deque<replica::ServePart> asked_;
  Micros next_look_ = 0;
  bool is_damaged_ = false;  // at the last look
  PartWriter writer_;
};

}  // namespace cairn::node
