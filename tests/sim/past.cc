#include "sim/past.h"

#include <algorithm>
#include <array>

#include "common/check.h"
#include "kv/range.h"

namespace cairn::sim {
namespace {

/// Few, so that seeding an index takes several steps.
constexpr std::size_t kSeededRows = 7;

struct SmallLimit {
  std::size_t kv::PartLimits::* limit;
  std::size_t most;
  Situation crossed;
};
constexpr std::array<SmallLimit, 8> kSmallLimits = {{
    {&kv::PartLimits::entries, 2, Situation::kPartEndedByEntries},
    {&kv::PartLimits::entries, 6, Situation::kPartEndedByEntries},
    {&kv::PartLimits::bytes, 40, Situation::kPartEndedByBytes},
    {&kv::PartLimits::erased, 4, Situation::kPartEndedByErased},
    {&kv::PartLimits::blocks, 4, Situation::kPartEndedByBlocks},
    {&kv::PartLimits::block_bytes, 16'000, Situation::kPartEndedByBlockBytes},
    {&kv::PartLimits::versions, 40, Situation::kPartEndedByVersions},
    {&kv::PartLimits::counted_back, 4, Situation::kPartEndedByCountingBack},
}};

/// A table with an erased entry behind each of its entries.
class WithErased final : public kv::TableView {
 public:
  explicit WithErased(const kv::TableView* table) : table_(table) {}

  void Scan(std::string_view from, std::string_view to, const Visit& visit) const override {
    table_->Scan(from, to, visit);
  }
  [[nodiscard]] std::string ScanSome(std::string_view from, std::string_view to, const Visit& visit,
                                     const Some& how) const override {
    std::string rest;
    std::size_t erased = 0;
    table_->Scan(from, to, [&](std::string_view key, std::string_view value) {
      const bool goes_on = visit(key, value);
      if (goes_on && ++erased == how.most_erased) {
        rest = api::KeyAfter(std::string(key));
      }
      return goes_on && rest.empty();
    });
    return rest;
  }

 private:
  const kv::TableView* table_;
};

bool HasRest(const api::RangeCall& call, const api::RangePart& part, Revision present) {
  return call.view == api::View::kChanges    ? part.revision < present
         : call.view == api::View::kVersions ? part.revision != 0
                                             : !part.next.empty();
}

/// A client drops a part that is too large, and asks for the rest of a part for ever.
void CheckPart(const api::RangeCall& call, const api::RangePart& part,
               const kv::PartLimits& limits) {
  CAIRN_CHECK(part.entries.size() <= limits.entries, "a part has no more entries than its limit");
  std::size_t bytes = 0;
  for (const api::Entry& entry : part.entries) {
    CAIRN_CHECK(bytes < limits.bytes, "only the last entry of a part exceeds its bytes");
    bytes += entry.key.size() + entry.value.size();
  }
  CAIRN_CHECK(part.next.empty() || part.next > call.from, "a part makes progress");
}

}  // namespace

Past::Past(World* world, NodeId node)
    : world_(world),
      machine_(&world->machine(node)),
      disk_(&world->disk(node)),
      history_(machine_, &index_, [this](Slot slot) {
        CAIRN_CHECK(slot > disk_->base_slot(), "no pruned block is read");
        return disk_->Read(slot);
      }) {}

void Past::MeetBase(Random& random) {
  const CheckpointPtr& file = disk_->base();
  const Slot slot = file->base.slot;
  if (history_.base().slot != slot) {
    history_.SetBase(
        {slot, file->revision,
         [file](std::string_view from, std::string_view to, const kv::TableView::Visit& visit) {
           file->table.Scan(from, to, visit);
           return Status::Ok();
         }});
  }
  if (index_.slot() >= slot && !index_.IsSwept(slot)) {
    index_.Sweep(slot, random.Between(1, 200));
  }
}

void Past::IndexUpTo(Slot slot) {
  while (index_.slot() < std::min(slot, disk_->base_slot())) {
    const Status seeded = index_.Seed(history_.base(), disk_->base()->base.hash, kSeededRows);
    CAIRN_CHECK(seeded.ok(), "a base in memory can be read");
  }
  while (index_.slot() < slot) {
    const BlockPtr block = disk_->Read(index_.slot() + 1);
    index_.Add(*block, *machine_);
  }
}

Result<api::RangePart> Past::ReadWithin(const api::RangeCall& call, const kv::PartLimits& limits) {
  if (call.view == api::View::kPresent) {
    return kv::ReadRange(WithErased(&machine_->store().table()),
                         {machine_->applied(), machine_->revision(), machine_->compacted()}, call,
                         limits);
  }
  Result<api::RangePart> part = history_.Read(call, limits);
  if (part.status().code() == Code::kUnavailable) {
    IndexUpTo(machine_->applied());
    part = history_.Read(call, limits);
  }
  return part;
}

Result<api::RangePart> Past::Read(const api::RangeCall& call, Random& random) {
  if (disk_->base()) {
    MeetBase(random);
  }
  if (random.Chance(0.1)) {
    IndexUpTo(random.Below(machine_->applied() + 1));
  }
  kv::PartLimits limits;
  if (random.Chance(0.3)) {
    limits.kept_bytes = 0;
  }
  const SmallLimit& small = kSmallLimits.at(random.Below(kSmallLimits.size()));
  limits.*small.limit = 1 + random.Below(small.most);
  Result<api::RangePart> part = ReadWithin(call, limits);
  if (part.ok()) {
    CheckPart(call, part.value(), limits);
  }
  if (part.ok() && HasRest(call, part.value(), machine_->revision())) {
    const Result<api::RangePart> whole = ReadWithin(call, {});
    if (whole.ok() && !HasRest(call, whole.value(), machine_->revision())) {
      world_->Note(small.crossed);
    }
  }
  return part;
}

}  // namespace cairn::sim
