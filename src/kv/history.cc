#include "kv/history.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "common/check.h"

namespace cairn::kv {
namespace {

/// Bytes that reading any block counts for, however small it is.
constexpr std::size_t kBesideBlock = 1024;
/// Bytes that counting back may load from files. The next call goes on from the ages that it found.
constexpr std::uint64_t kMostLoadedBytes = std::uint64_t{4} << 20;

Status IndexLags() { return Status::Unavailable("the index of versions has not caught up"); }

std::size_t SizeOf(const Entry& entry) { return entry.key.size() + entry.value.size(); }

Entry WithoutValue(std::string_view key, const Version& version) {
  return {std::string(key), {},           version.slot, version.revision, version.created,
          version.version,  version.lease};
}

Entry Shown(const api::RangeCall& call, Entry entry) {
  if (call.keys_only) {
    entry.value.clear();
  }
  return entry;
}

/// Ends the part before this one of its entries.
void CutBefore(std::size_t place, api::RangePart* part) {
  part->next = std::move(part->entries[place].key);
  part->entries.resize(place);
  part->count = place;
}

}  // namespace

bool IsIn(const api::RangeCall& range, std::string_view key) {
  return key >= range.from && (range.to.empty() || key < range.to);
}

Result<api::RangePart> History::Read(const api::RangeCall& call, const PartLimits& limits) {
  limits_ = limits;
  Forget();
  read_blocks_ = read_bytes_ = 0;
  const bool is_change = call.view == api::View::kChanges;
  if (call.view != api::View::kVersions && !call.goes_on &&
      call.revision + (is_change ? 1 : 0) < machine_->compacted()) {
    return Status(Code::kCompacted, "the past was compacted up to revision " +
                                        std::to_string(machine_->compacted()) +
                                        ": that is the first one that can be read");
  }
  if (!is_change && index_->slot() < machine_->applied()) {
    return IndexLags();
  }
  switch (call.view) {
    case api::View::kAt:
      return ReadAt(call);
    case api::View::kVersions:
      return ReadVersions(call);
    case api::View::kChanges:
      return ReadChanges(call);
    case api::View::kPresent:
      break;
  }
  CAIRN_CHECK(false, "the present is not read from the history");
  return Status::Other("");
}

Result<const Changes*> History::ChangesIn(Slot slot) {
  Forget();
  const Result<Told*> told = Tell(slot);
  return told.ok() ? Result<const Changes*>(&told.value()->changes) : told.status();
}

void History::Forget() {
  while (told_bytes_ > limits_.kept_bytes && told_.size() > 1) {
    told_bytes_ -= told_.begin()->second.bytes;
    told_.erase(told_.begin());
  }
}

Result<History::Told*> History::Tell(Slot slot) {
  const auto known = told_.find(slot);
  if (known != told_.end()) {
    return &known->second;
  }
  const Result<BlockPtr> block = read_(slot);
  if (!block.ok()) {
    return block.status();
  }
  const std::string effects = machine_->EffectsOf(slot);
  Told told{block.value(), Changes(*block.value(), effects), {}};
  told.ages.resize(told.changes.all().size());
  // A small block may delete many keys.
  told.bytes = kBesideBlock + std::max(told.block->encoded.size() + effects.size(),
                                       told.ages.size() * sizeof(Change));
  ++read_blocks_;
  read_bytes_ += told.bytes;
  told_bytes_ += told.bytes;
  return &told_.emplace(slot, std::move(told)).first->second;
}

bool History::HasToldEnough() const {
  return read_blocks_ >= limits_.blocks || read_bytes_ >= limits_.block_bytes;
}

Result<Entry> History::EntryOf(std::string_view key, const Version& version) {
  const Result<Told*> told = Tell(version.slot);
  if (!told.ok()) {
    return told.status();
  }
  Entry entry = WithoutValue(key, version);
  entry.time = told.value()->block->header.time;
  entry.author = told.value()->changes.all().at(version.place).author;
  if (!version.deleted()) {
    entry.value = told.value()->changes.all().at(version.place).value;
  }
  return entry;
}

Result<api::RangePart> History::ReadAt(const api::RangeCall& call) {
  if (call.revision > machine_->revision()) {
    return Status(Code::kFutureRevision, "the store has not reached revision " +
                                             std::to_string(call.revision) + "; it is at " +
                                             std::to_string(machine_->revision()));
  }
  api::RangePart part{.slot = machine_->applied(), .compacted = machine_->compacted()};
  part.revision = call.revision;
  if (!call.to.empty() && call.to <= call.from) {
    return part;
  }
  // The index alone says which keys there were. The state would have to step over all that were deleted.
  const bool with_values = !call.keys_only && !call.count_only;
  std::vector<std::size_t> unchanged;  // places of entries whose values the state has
  std::size_t bytes = 0;
  Status status;
  const auto is_complete = [&] { return call.limit != 0 && part.count == call.limit; };
  const auto add = [&](std::string_view key, const Version& version, bool is_newest) {
    if (is_complete() || part.entries.size() >= limits_.entries || bytes >= limits_.bytes ||
        HasToldEnough()) {
      return false;
    }
    ++part.count;
    bytes += key.size();
    if (with_values && !is_newest) {
      Result<Entry> then = EntryOf(key, version);
      if (!then.ok()) {
        status = then.status();
        return false;
      }
      bytes += then->value.size();
      part.entries.push_back(std::move(then).value());
    } else if (!call.count_only) {
      if (with_values) {
        unchanged.push_back(part.entries.size());
      }
      part.entries.push_back(WithoutValue(key, version));
    }
    return true;
  };
  part.next = index_->VisitAt(call.from, call.to, call.revision, limits_.versions, add);
  if (!status.ok()) {
    return status;
  }
  TakePresentValues(unchanged, &part);
  if (is_complete()) {
    part.next.clear();
  }
  return part;
}

void History::TakePresentValues(const std::vector<std::size_t>& places,
                                api::RangePart* part) const {
  if (places.empty()) {
    return;
  }
  std::vector<Entry>& entries = part->entries;
  const Store& store = machine_->store();
  auto place = places.begin();
  std::size_t bytes = 0;
  store.ScanHeads({entries[*place].key, api::KeyAfter(entries[places.back()].key)},
                  [&](const EntryView& present) {
                    bytes += present.bytes();  // It may have been read, wanted or not.
                    if (present.key == entries[*place].key) {
                      entries[*place++].value = store.Load(present).value;
                    }
                    return place != places.end() && bytes < limits_.bytes;
                  });
  CAIRN_CHECK(place != places.begin(), "the state has the newest version of a key");
  const std::size_t known = place == places.end() ? entries.size() : *place;
  std::size_t fitting = 0;
  for (bytes = 0; fitting < known && bytes < limits_.bytes; ++fitting) {
    bytes += SizeOf(entries[fitting]);
  }
  if (fitting < entries.size()) {
    CutBefore(fitting, part);
  }
}

Result<api::RangePart> History::ReadVersions(const api::RangeCall& call) {
  api::RangePart part{.slot = machine_->applied(), .compacted = machine_->compacted()};
  std::vector<Version> versions;
  const std::size_t most = std::min<std::size_t>(
      {call.limit == 0 ? limits_.blocks : call.limit, limits_.blocks, limits_.entries});
  index_->Visit(call.from, call.revision == 0 ? machine_->revision() : call.revision,
                [&](const Version& version) {
                  if (versions.size() == most) {
                    part.revision = version.revision;
                    return false;
                  }
                  const bool is_last = version.revision <= machine_->compacted();
                  if (!is_last || !version.deleted()) {
                    versions.push_back(version);
                  }
                  return !is_last;
                });
  std::size_t bytes = 0;
  for (const Version& version : versions) {
    if (bytes >= limits_.bytes || HasToldEnough()) {
      part.revision = version.revision;
      break;
    }
    Result<Entry> entry = EntryOf(call.from, version);
    if (!entry.ok()) {
      return entry.status();
    }
    bytes += SizeOf(entry.value());
    ++part.count;
    part.entries.push_back(Shown(call, std::move(entry).value()));
  }
  return part;
}

Slot History::SlotAfter(Revision revision) const {
  // The effects of a block begin with the revision before it.
  const auto before = [this](Slot slot) {
    if (const auto known = told_.find(slot); known != told_.end()) {
      return known->second.changes.before();
    }
    const std::string effects = machine_->EffectsOf(slot);
    return Reader(effects).Varint();
  };
  Slot low = 1;  // before(low) <= revision
  Slot high = machine_->applied() + 1;
  // Most callers are near the end.
  for (Slot back = 1; back < machine_->applied(); back *= 4) {
    if (before(machine_->applied() + 1 - back) <= revision) {
      low = machine_->applied() + 1 - back;
      break;
    }
    high = machine_->applied() + 1 - back;
  }
  while (high - low > 1) {
    const Slot middle = low + (high - low) / 2;
    (before(middle) <= revision ? low : high) = middle;
  }
  return low;
}

Result<api::RangePart> History::ReadChanges(const api::RangeCall& call) {
  api::RangePart part{.slot = machine_->applied(), .compacted = machine_->compacted()};
  part.revision = std::max(call.revision, Revision{1});
  if (call.revision >= machine_->revision()) {
    part.place = call.place;  // The caller may have it from a node that is ahead.
    return part;
  }
  const Result<std::vector<Place>> places = FindChanges(call, &part);
  if (Status found = places.ok() ? FindAges(places.value()) : places.status(); !found.ok()) {
    return found;
  }
  for (const auto& [slot, i] : places.value()) {
    const Told& told = told_.at(slot);
    const Change& change = told.changes.all()[i];
    part.entries.push_back(Shown(call, {std::string(change.key), std::string(change.value), slot,
                                        change.revision, told.ages[i].created, told.ages[i].version,
                                        change.lease, told.block->header.time, change.author}));
  }
  part.count = part.entries.size();
  return part;
}

Result<std::vector<History::Place>> History::FindChanges(const api::RangeCall& call,
                                                         api::RangePart* part) {
  std::vector<Place> found;
  std::size_t bytes = 0;
  // Half of the blocks' bytes are left for counting back.
  for (Slot slot = SlotAfter(call.revision);
       slot <= machine_->applied() && 2 * read_bytes_ < limits_.block_bytes; ++slot) {
    const Result<Told*> told = Tell(slot);
    if (!told.ok()) {
      return told.status();
    }
    const Changes& changes = told.value()->changes;
    const std::size_t most =
        slot <= index_->slot() ? limits_.entries : std::min(limits_.entries, limits_.counted_back);
    Revision last = 0;
    std::uint32_t place = 0;  // among the changes of the revision
    for (std::size_t i = 0; i < changes.all().size(); ++i) {
      const Change& change = changes.all()[i];
      place = change.revision == last ? place + 1 : 0;
      last = change.revision;
      const bool sent = change.revision <= call.revision ||
                        (change.revision == call.revision + 1 && place < call.place);
      if (sent || !IsIn(call, change.key)) {
        continue;
      }
      if (found.size() >= most || bytes >= limits_.bytes) {
        part->revision = change.revision - 1;
        part->place = place;
        return found;
      }
      bytes += change.key.size() + change.value.size();
      found.emplace_back(slot, i);
    }
    part->revision = std::max(part->revision, changes.revision());
  }
  return found;
}

Status History::FindAges(const std::vector<Place>& places) {
  std::unordered_map<std::string_view, Age> keys;
  Slot first = machine_->applied() + 1;
  for (const auto& [slot, i] : places) {
    Told& told = told_.at(slot);
    const Change& change = told.changes.all()[i];
    if (told.ages[i].created != 0) {
      continue;
    }
    if (change.is_delete) {
      told.ages[i] = {change.revision, 0};
    } else if (slot <= index_->slot()) {
      told.ages = index_->AgesIn(slot, told.changes);
    } else {
      keys.try_emplace(change.key);
      first = std::min(first, slot);
    }
  }
  return CountBack(std::move(keys), first);
}

Status History::CountBack(std::unordered_map<std::string_view, Age> keys, Slot first) {
  const Table& table = machine_->store().table();
  const std::uint64_t load_until = table.loaded_bytes() + kMostLoadedBytes;
  for (Slot slot = machine_->applied(); slot >= first; --slot) {
    const Result<Told*> told =
        read_bytes_ < limits_.block_bytes || told_.contains(slot) ? Tell(slot) : IndexLags();
    if (!told.ok()) {
      return told.status();
    }
    const std::vector<Change>& changes = told.value()->changes.all();
    const std::span<const Age> deleted = machine_->deletions().Find(slot);
    std::size_t deletes = 0;  // from this change to the end of the block
    for (std::size_t i = changes.size(); i-- > 0;) {
      deletes += changes[i].is_delete ? 1 : 0;
      const auto key = keys.find(changes[i].key);
      if (key == keys.end()) {
        continue;
      }
      Age& age = key->second;
      if (changes[i].is_delete) {
        if (deleted.empty()) {
          return IndexLags();
        }
        age = deleted[deleted.size() - deletes];
        continue;
      }
      if (age.created == 0) {
        age = told.value()->ages[i];
      }
      if (age.created == 0) {
        if (table.loaded_bytes() >= load_until) {
          return IndexLags();
        }
        const std::optional<RecordHead> present = machine_->store().GetHead(key->first);
        CAIRN_CHECK(present && present->revision == changes[i].revision,
                    "the state has the last put of a key");
        age = {present->created, present->version};
      }
      told.value()->ages[i] = age;
      --age.version;
    }
  }
  return Status::Ok();
}

}  // namespace cairn::kv
