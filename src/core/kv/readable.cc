#include "core/kv/readable.h"

#include <algorithm>
#include <string>

namespace cairn::kv {
namespace {

/// Returns the skip that covers the revision of a read, or before which a watch may have seen
/// changes that are lost. Returns null if there is none.
const Skip* SkipOver(const StateMachine& machine, const api::RangeCall& call) {
  if (call.view != api::View::kChanges) {
    return machine.skips().Over(call.revision);
  }
  const Skip* const skip = machine.skips().Doubting(call.revision);
  return skip == nullptr && call.place > 0 ? machine.skips().Doubting(call.revision + 1) : skip;
}

}  // namespace

Status CheckReadable(const StateMachine& machine, const Base& base, const api::RangeCall& call) {
  const bool is_change = call.view == api::View::kChanges;
  if (const Skip* const skip = SkipOver(machine, call)) {
    return Status(Code::kCompacted, "the cluster was restored to revision " +
                                        std::to_string(skip->from) + " and continued at revision " +
                                        std::to_string(skip->to) +
                                        ": what it had in between is lost, so read the keys again");
  }
  if (call.view != api::View::kVersions && std::max(call.revision, Revision{1}) < base.revision) {
    return Pruned(base);
  }
  if (call.view != api::View::kVersions && !call.goes_on &&
      call.revision + (is_change ? 1 : 0) < machine.compacted()) {
    const Skip* const skip = machine.skips().Over(machine.compacted());
    const Revision first = skip == nullptr ? machine.compacted() : skip->to + (is_change ? 1 : 0);
    return Status(Code::kCompacted, "the past was compacted up to revision " +
                                        std::to_string(first) +
                                        ": that is the first one that can be read");
  }
  return Status::Ok();
}

Revision FirstReadable(const StateMachine& machine, const Base& base, const api::RangeCall& call) {
  const Skip* const skip = SkipOver(machine, call);
  const bool needs_a_block = base.slot > 0 && call.view == api::View::kChanges;
  const Revision first = std::max({machine.compacted(), base.revision + (needs_a_block ? 1 : 0),
                                   skip == nullptr ? 0 : skip->to + 1});
  const Skip* over = machine.skips().Over(first);
  if (over == nullptr && call.view == api::View::kChanges && first > 0) {
    over = machine.skips().Doubting(first - 1);  // A watch from `first` has seen `first - 1`.
  }
  return over == nullptr ? first : over->to + 1;
}

Status Pruned(const Base& base) {
  return {Code::kCompacted,
          "the past was pruned up to revision " + std::to_string(base.revision) +
              ": the store can be read from that revision on, and changes after it"};
}

}  // namespace cairn::kv
