#pragma once
// Ranges that are read part by part, beside writers. Every part shows the store as it was at the first
// one. So the state of the first part is kept until the last one was read. Without it, the other parts
// would need the index of versions (past.h), which takes seconds to make.
//
// etcd's clients send each page of a list to the next node. That node has kept nothing, so it rewinds its
// present state by the undo log (kv/undo_log.h), and keeps the result.

#include <memory>
#include <optional>
#include <vector>

#include "api/range.h"
#include "kv/part_limits.h"
#include "kv/table.h"
#include "kv/undo_log.h"
#include "node/durable_state.h"
#include "node/service/range_counts.h"

namespace cairn::node {

class Snapshots {
 public:
  /// `durable` is not owned.
  explicit Snapshots(const DurableState* durable) : durable_(durable) {}

  /// Reads a part of the present state, and keeps that state if there are more parts or the call goes on.
  /// The memory that the kept states hold is bounded.
  api::RangePart ReadPresent(const api::RangeCall& range, Micros now,
                             const kv::PartLimits& limits = {});
  /// Reads a further part of a range, or a further page of a list, that began at a kept state. Returns
  /// nothing if that state is not kept, or if the page must be refused as compacted.
  std::optional<api::RangePart> ReadKept(const api::RangeCall& range, Micros now,
                                         const kv::PartLimits& limits = {});
  /// Like ReadKept, but it also reads any revision that the undo log reaches.
  std::optional<api::RangePart> ReadRecent(const api::RangeCall& range, Micros now,
                                           const kv::PartLimits& limits = {});
  /// Turns the undo log on for a while. It costs each put a read.
  void ExpectRecentReads(Micros now);
  /// Forgets what nobody has read for some time, and the states from before the base. Call it each
  /// turn, before any read.
  void Forget(Micros now);

 private:
  struct Kept {
    Revision revision = 0;
    std::uint64_t generation = 0;
    std::unique_ptr<const kv::TableView> state;
    Micros used = 0;
    bool is_spare = false;  // the last to read it has reached the end of its range
    Slot slot = 0;
    std::unique_ptr<const kv::RewoundTable> rewound =
        nullptr;  // set if `state` is of a later revision
    std::size_t rewound_bytes = 0;
  };
  [[nodiscard]] Kept* Find(Revision revision);
  /// Drops spare states if need be. False if the present state can't be kept.
  [[nodiscard]] bool MakeRoom();
  /// Keeps the state of that revision, if the undo log and the memory allow it.
  void KeepRewound(Revision revision, Micros now);

  const DurableState* durable_;
  std::vector<Kept> kept_;
  RangeCounts counts_;
  Micros undo_until_ = 0;
};

}  // namespace cairn::node
