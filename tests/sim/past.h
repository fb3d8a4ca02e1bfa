#pragma once
// Ranges and the past at a node of a world, as src/node serves them: the real code of src/kv reads the
// node's state and disk. The index of versions lags by chance. One limit of a part (kv/part_limits.h) is
// small by chance, so that a few keys are enough to cross each of them.

#include "kv/history.h"
#include "sim/disk.h"
#include "sim/random.h"
#include "sim/world.h"

namespace cairn::sim {

class Past {
 public:
  /// Owns nothing. It serves one life of the node.
  Past(World* world, NodeId node);

  /// The first part of any range call, from what the node has applied. Errors: those of kv::History.
  [[nodiscard]] Result<api::RangePart> Read(const api::RangeCall& call, Random& random);
  /// The revision that the answer kCompacted names.
  [[nodiscard]] Revision FirstAfter(const api::RangeCall& call) const {
    return history_.FirstAfter(call);
  }

 private:
  /// Follows the base of the node's disk, and sweeps the index a little.
  void MeetBase(Random& random);
  void IndexUpTo(Slot slot);
  [[nodiscard]] Result<api::RangePart> ReadWithin(const api::RangeCall& call,
                                                  const kv::PartLimits& limits);

  World* world_;
  const kv::StateMachine* machine_;
  const Disk* disk_;
  kv::MemoryTable table_;
  kv::VersionIndex index_{&table_};
  kv::History history_;
};

}  // namespace cairn::sim
