#include "core/kv/readable.h"

#include <algorithm>
#include <string>

namespace cairn::kv {
namespace {

/// Returns the skip that covers the revision of a read, or before which a watch may have seen
/// changes that are lost. Returns null if there is none.
const Skip* FindSkipForCall(const StateMachine& machine, const api::RangeCall& call) {
  if (call.view != api::View::kChanges) {
    return machine.skips().FindCovering(call.revision);
  }
  const Skip* const skip = machine.skips().FindDiverging(call.revision);
  return skip == nullptr && call.change_offset > 0
             ? machine.skips().FindDiverging(call.revision + 1)
             : skip;
}

}  // namespace

Status CheckReadable(const StateMachine& machine, const Base& base, const api::RangeCall& call) {
  const bool is_change = call.view == api::View::kChanges;
  if (const Skip* const skip = FindSkipForCall(machine, call)) {
    return Status(Code::kCompacted, "the cluster was restored to revision " +
                                        std::to_string(skip->from) + " and continued at revision " +
                                        std::to_string(skip->to) +
                                        ": what it had in between is lost, so read the keys again");
  }
  if (call.view != api::View::kVersions && std::max(call.revision, Revision{1}) < base.revision) {
    return PrunedError(base);
  }
  if (call.view != api::View::kVersions && !call.is_continuation &&
      call.revision + (is_change ? 1 : 0) < machine.compacted()) {
    const Skip* const skip = machine.skips().FindCovering(machine.compacted());
    const Revision first = skip == nullptr ? machine.compacted() : skip->to + (is_change ? 1 : 0);
    return Status(Code::kCompacted, "the past was compacted up to revision " +
                                        std::to_string(first) +
                                        ": that is the first one that can be read");
  }
  return Status::Ok();
}

Revision FirstReadableRevision(const StateMachine& machine, const Base& base,
                               const api::RangeCall& call) {
  const Skip* const skip = FindSkipForCall(machine, call);
  const bool needs_block = base.slot > 0 && call.view == api::View::kChanges;
  const Revision first = std::max({machine.compacted(), base.revision + (needs_block ? 1 : 0),
                                   skip == nullptr ? 0 : skip->to + 1});
  const Skip* covering = machine.skips().FindCovering(first);
  if (covering == nullptr && call.view == api::View::kChanges && first > 0) {
    covering =
        machine.skips().FindDiverging(first - 1);  // A watch from `first` has seen `first - 1`.
  }
  return covering == nullptr ? first : covering->to + 1;
}

Status PrunedError(const Base& base) {
  return {Code::kCompacted,
          "the past was pruned up to revision " + std::to_string(base.revision) +
              ": the store can be read from that revision on, and changes after it"};
}

}  // namespace cairn::kv
