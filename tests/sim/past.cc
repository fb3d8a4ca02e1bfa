#include "sim/past.h"

#include <algorithm>

#include "kv/range.h"

namespace cairn::sim {
namespace {

/// Ends the part before one of its entries, as the limits of a part would. Requires: a call for changes
/// has a range with all keys of transactions.
void CutBefore(std::size_t at, const api::RangeCall& call, api::RangePart* part) {
  const api::Entry next = part->entries.at(at);
  part->entries.resize(at);
  part->count = at;
  if (call.view == api::View::kChanges) {
    const auto sent = std::ranges::count(part->entries, next.revision, &api::Entry::revision);
    part->revision = next.revision - 1;
    part->place =
        static_cast<std::uint32_t>(sent) + (part->revision == call.revision ? call.place : 0);
  } else if (call.view == api::View::kVersions) {
    part->revision = next.revision;
  } else {
    part->next = next.key;
  }
}

}  // namespace

Past::Past(const kv::StateMachine* machine, const Disk* disk)
    : machine_(machine),
      disk_(disk),
      history_(machine, &index_, [disk](Slot slot) { return disk->Read(slot); }) {}

void Past::IndexUpTo(Slot slot) {
  while (index_.slot() < slot) {
    const BlockPtr block = disk_->Read(index_.slot() + 1);
    index_.Add(*block, kv::Changes(*block, machine_->EffectsOf(block->slot())));
  }
}

Result<api::RangePart> Past::Read(const api::RangeCall& call, Random& random) {
  if (call.count_only && random.Chance(0.5)) {  // A count is cut where its entries would be.
    api::RangeCall with_entries = call;
    with_entries.count_only = false;
    const Result<api::RangePart> read = Read(with_entries, random);
    if (!read.ok()) {
      return read.status();
    }
    api::RangePart part = read.value();
    part.entries.clear();
    return part;
  }
  if (random.Chance(0.1)) {
    IndexUpTo(random.Below(machine_->applied() + 1));
  }
  Result<api::RangePart> part =
      call.view == api::View::kPresent ? kv::ReadRange(*machine_, call) : history_.Read(call);
  if (part.status().code() == Code::kUnavailable) {
    IndexUpTo(machine_->applied());
    part = history_.Read(call);
  }
  if (part.ok() && part->entries.size() > 1 && random.Chance(0.5)) {
    api::RangePart cut = part.value();
    CutBefore(1 + random.Below(part->entries.size() - 1), call, &cut);
    return cut;
  }
  return part;
}

}  // namespace cairn::sim
