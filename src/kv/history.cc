#include "kv/history.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "common/check.h"

namespace cairn::kv {
namespace {

/// Bytes that reading any block counts for, however small it is.
constexpr std::size_t kBesideBlock = 1024;

}  // namespace

Status History::IndexLags() {
  return Status::Unavailable("the index of versions has not caught up");
}

std::size_t History::SizeOf(const Entry& entry) { return entry.key.size() + entry.value.size(); }

Entry History::Shown(const api::RangeCall& call, Entry entry) {
  if (call.keys_only) {
    entry.value.clear();
  }
  return entry;
}

Result<api::RangePart> History::Read(const api::RangeCall& call, const PartLimits& limits) {
  limits_ = limits;
  Forget();
  read_blocks_ = read_bytes_ = 0;
  if (Status readable = CheckReadable(*machine_, base(), call); !readable.ok()) {
    return readable;
  }
  if (call.view != api::View::kChanges && index_->slot() < machine_->applied()) {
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

void History::SetBase(Base base) {
  for (; !told_.empty() && told_.begin()->first <= base.slot; told_.erase(told_.begin())) {
    told_bytes_ -= told_.begin()->second.bytes;
  }
  base_ = BaseEntries(std::move(base));
}

Result<const Changes*> History::ChangesIn(Slot slot) {
  Forget();
  const Result<Told*> told = Tell(slot);
  return told.ok() ? Result<const Changes*>(&told.value()->changes) : told.status();
}

void History::Forget() {
  pieces_.clear();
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
  const Result<BlockPtr> block = slot > base().slot ? read_(slot) : Pruned(base());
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

const Piece& History::PieceOf(Slot slot, std::size_t number) {
  std::unique_ptr<const Piece>& piece = pieces_[{slot, number}];
  if (piece == nullptr) {
    piece = machine_->PieceOf(slot, number);
    read_bytes_ += piece->bytes();
  }
  return *piece;
}

bool History::HasToldEnough() const {
  return read_blocks_ >= limits_.blocks || read_bytes_ >= limits_.block_bytes;
}

Result<Entry> History::EntryOf(std::string_view key, const Version& version) {
  if (version.slot <= base().slot) {
    return base_.Get(key, &read_bytes_);
  }
  Entry entry = version.Head(key);
  if (const auto& place = version.value; place && read_some_ && !told_.contains(version.slot)) {
    entry.value.resize(place->length);
    read_bytes_ += read_some_(version.slot, place->offset, entry.value);
    if (place->Fits(entry.value)) {
      entry.time = place->time;
      entry.author = place->author;
      return entry;
    }
  }
  const Result<Told*> told = Tell(version.slot);
  if (!told.ok()) {
    return told.status();
  }
  entry.time = told.value()->block->header.time;
  const Changes& changes = told.value()->changes;
  const std::vector<Change>& all = changes.all();
  entry.author = version.place < all.size()
                     ? all[version.place].author
                     : changes.pieces().at(version.place - all.size()).author;
  if (!version.deleted()) {
    entry.value = all.at(version.place).value;
  }
  return entry;
}

Result<api::RangePart> History::ReadAt(const api::RangeCall& call) {
  if (call.revision > machine_->revision()) {
    return Status(Code::kFutureRevision, "the store has not reached revision " +
                                             std::to_string(call.revision) + "; it is at " +
                                             std::to_string(machine_->revision()));
  }
  api::RangePart part{.slot = machine_->applied(), .compacted = Compacted()};
  part.revision = call.revision;
  if (!call.to.empty() && call.to <= call.from) {
    return part;
  }
  // The index alone says which keys there were. The state would have to step over all that were deleted.
  const bool with_values = !call.keys_only && !call.count_only;
  std::vector<std::size_t> unchanged;  // places of entries whose values the state has
  std::vector<std::uint64_t> counted;  // for each entry, the keys before it
  std::uint64_t admitted = 0;
  std::size_t bytes = 0;
  Status status;
  const auto is_full = [&] { return call.limit != 0 && admitted == call.limit; };
  const auto add = [&](std::string_view key, const Version& version, bool is_newest) {
    if (is_full()
            ? !call.counts_rest
            : part.entries.size() >= limits_.entries || bytes >= limits_.bytes || HasToldEnough()) {
      return false;
    }
    if (call.lease != 0 && version.lease != call.lease) {
      return true;
    }
    ++part.count;
    if (is_full() || !call.filter.Admits(version.revision, version.created)) {
      return true;
    }
    ++admitted;
    bytes += key.size();
    if (call.count_only) {
      return true;
    }
    Result<Entry> then = with_values && !is_newest ? EntryOf(key, version) : version.Head(key);
    if (!then.ok()) {
      status = then.status();
      return false;
    }
    if (with_values && is_newest) {
      unchanged.push_back(part.entries.size());
    }
    bytes += then->value.size();
    counted.push_back(part.count - 1);
    part.entries.push_back(std::move(then).value());
    return true;
  };
  part.next = index_->VisitAt(call.from, call.to, call.revision, limits_.versions, add);
  if (!status.ok()) {
    return status;
  }
  if (const std::size_t fitting = TakePresentValues(unchanged, &part.entries);
      fitting < part.entries.size()) {
    part.next = std::move(part.entries[fitting].key);
    part.entries.resize(fitting);
    part.count = counted[fitting];
  } else if (is_full() && !call.counts_rest) {
    part.next.clear();
  }
  return part;
}

std::size_t History::TakePresentValues(const std::vector<std::size_t>& places,
                                       std::vector<Entry>* entries) const {
  std::vector<Entry>& all = *entries;
  if (places.empty()) {
    return all.size();
  }
  const Store& store = machine_->store();
  auto place = places.begin();
  std::size_t bytes = 0;
  store.ScanViews({all[*place].key, api::KeyAfter(all[places.back()].key)},
                  [&](const EntryView& present) {
                    bytes += present.bytes();  // It may have been read, wanted or not.
                    if (present.key == all[*place].key) {
                      all[*place++].value = present.Copy().value;
                    }
                    return place != places.end() && bytes < limits_.bytes;
                  });
  CAIRN_CHECK(place != places.begin(), "the state has the newest version of a key");
  const std::size_t known = place == places.end() ? all.size() : *place;
  std::size_t fitting = 0;
  for (bytes = 0; fitting < known && bytes < limits_.bytes; ++fitting) {
    bytes += SizeOf(all[fitting]);
  }
  return fitting;
}

Result<api::RangePart> History::ReadVersions(const api::RangeCall& call) {
  api::RangePart part{.slot = machine_->applied(), .compacted = Compacted()};
  std::vector<Version> versions;
  const std::size_t most = std::min<std::size_t>(
      {call.limit == 0 ? limits_.blocks : call.limit, limits_.blocks, limits_.entries});
  const Revision at = call.revision == 0 ? machine_->revision() : call.revision;
  if (at < base().revision) {  // The version that the base has may be older than the base.
    const std::optional<Version> kept = index_->Find(call.from, base().revision);
    if (!kept || kept->deleted() || kept->revision > at) {
      return Pruned(base());
    }
  }
  index_->Visit(call.from, at, [&](const Version& version) {
    if (versions.size() == most) {
      part.revision = version.revision;
      return false;
    }
    const bool is_last = version.revision <= part.compacted;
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

}  // namespace cairn::kv
