#include "core/kv/history.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "base/common/check.h"
#include "base/common/return_if_error.h"

namespace cairn::kv {
namespace {

/// Bytes charged for each block in addition to its size.
constexpr std::size_t kBesideBlock = 1024;
/// Limits what counting back loads from files. The next call resumes from the ages found so far.
constexpr std::uint64_t kMostLoadedBytes = std::uint64_t{4} << 20;

Status IndexLags() { return Status::Unavailable("the index of versions has not caught up"); }

std::size_t SizeOf(const Entry& entry) { return entry.key.size() + entry.value.size(); }

Entry Shown(const api::RangeCall& call, Entry entry) {
  if (call.keys_only) {
    entry.value.clear();
  }
  return entry;
}

}  // namespace

Result<api::RangePart> History::Read(const api::RangeCall& call, const PartLimits& limits,
                                     const KeyFilter& filter) {
  limits_ = limits;
  Forget();
  read_blocks_ = read_bytes_ = 0;
  CAIRN_RETURN_IF_ERROR(CheckReadable(*machine_, base(), call));
  if (call.view != api::View::kChanges && index_->slot() < machine_->applied()) {
    return IndexLags();
  }
  switch (call.view) {
    case api::View::kAt:
      return ReadAt(call);
    case api::View::kVersions:
      return ReadVersions(call);
    case api::View::kChanges:
      return ReadChanges(call, filter);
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
  const Slot unfinished = std::exchange(unfinished_, 0);
  for (auto old = told_.begin();
       told_bytes_ > limits_.kept_bytes && std::next(old) != told_.end();) {
    if (old->first == unfinished) {
      ++old;
    } else {
      told_bytes_ -= old->second.bytes;
      old = told_.erase(old);
    }
  }
}

Result<History::Told*> History::Tell(Slot slot) {
  const auto known = told_.find(slot);
  if (known != told_.end()) {
    return &known->second;
  }
  const Result<BlockPtr> block = slot > base().slot ? read_(slot) : Pruned(base());
  CAIRN_RETURN_IF_ERROR(block.status());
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
  CAIRN_RETURN_IF_ERROR(told.status());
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
  // The index alone lists the keys. A scan of the state would step over all deleted keys.
  const bool with_values = !call.keys_only && !call.count_only;
  std::vector<std::size_t> unchanged;  // indexes of the entries whose values are in the state
  std::vector<std::uint64_t> counted;  // for each entry, the number of keys before it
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
  CAIRN_RETURN_IF_ERROR(status);
  if (const std::size_t fitting =
          machine_->store().FillValues(unchanged, limits_.bytes, &part.entries);
      fitting < part.entries.size()) {
    part.next = std::move(part.entries[fitting].key);
    part.entries.resize(fitting);
    part.count = counted[fitting];
  } else if (is_full() && !call.counts_rest) {
    part.next.clear();
  }
  return part;
}

Result<api::RangePart> History::ReadVersions(const api::RangeCall& call) {
  api::RangePart part{.slot = machine_->applied(), .compacted = Compacted()};
  std::vector<Version> versions;
  const std::size_t most = std::min<std::size_t>(
      {call.limit == 0 ? limits_.blocks : call.limit, limits_.blocks, limits_.entries});
  const Revision at = call.revision == 0 ? machine_->revision() : call.revision;
  if (at < base().revision) {  // The base's version of the key may be older than the base.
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
    CAIRN_RETURN_IF_ERROR(entry.status());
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
  Slot low = base().slot + 1;  // before(low) <= revision
  Slot high = machine_->applied() + 1;
  // Most callers are near the end.
  for (Slot back = 1; back < machine_->applied() - base().slot; back *= 4) {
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

Result<api::RangePart> History::ReadChanges(const api::RangeCall& call, const KeyFilter& filter) {
  api::RangePart part{.slot = machine_->applied(), .compacted = Compacted()};
  part.revision = std::max(call.revision, Revision{1});
  if (call.revision >= machine_->revision()) {
    part.place = call.place;  // The caller's position may be from a node that is ahead.
    return part;
  }
  const Result<std::vector<FoundChange>> found = FindChanges(call, filter, &part);
  CAIRN_RETURN_IF_ERROR(found.status());
  std::vector<Place> places;
  for (const FoundChange& one : found.value()) {
    if (one.in_piece == nullptr) {
      places.emplace_back(one.slot, one.at);
    }
  }
  CAIRN_RETURN_IF_ERROR(FindAges(places));
  for (const FoundChange& one : found.value()) {
    const Told& told = told_.at(one.slot);
    const Change& change = one.change;
    const Age age = one.in_piece == nullptr ? told.ages[one.at] : Age{change.revision, 0};
    part.entries.push_back(Shown(
        call, {std::string(change.key), std::string(change.value), one.slot, change.revision,
               age.created, age.version, change.lease, told.block->header.time, change.author}));
  }
  if (call.with_previous && !part.entries.empty()) {
    CAIRN_RETURN_IF_ERROR(AddPrevious(call, found.value(), &part));
  }
  part.count = part.entries.size();
  return part;
}

Status History::AddPrevious(const api::RangeCall& call, const std::vector<FoundChange>& found,
                            api::RangePart* part) {
  read_blocks_ = read_bytes_ = 0;  // A large block must not use up the limit for these reads.
  std::vector<Replaced> replaced(found.size());
  std::vector<const UndoLog::Undo*> undos(found.size());
  std::ranges::transform(found, undos.begin(),
                         [this](const FoundChange& one) { return UndoOf(one.change); });
  const bool is_logged = std::ranges::count(undos, nullptr) == 0;
  const Result<Slot> searched = is_logged ? Slot{0} : SearchReplaced(found, &replaced);
  CAIRN_RETURN_IF_ERROR(searched.status());
  std::size_t bytes = 0;
  std::size_t n = 0;
  for (; n < found.size() && bytes < limits_.bytes; ++n) {
    if (n > 0 && replaced[n].exists && !replaced[n].place && HasToldEnough()) {
      break;
    }
    Result<Entry> previous =
        is_logged ? EntryBefore(*undos[n]) : PreviousOf(found[n], replaced[n], searched.value());
    if (!previous.ok() && n == 0) {
      return previous.status();
    }
    if (!previous.ok()) {
      break;
    }
    Entry shown = Shown(call, std::move(previous).value());
    bytes += SizeOf(part->entries[n]) + SizeOf(shown);
    if (n > 0 && bytes > limits_.bytes + kMaxValueBytes) {
      break;  // A change with two large values needs a frame of its own.
    }
    shown.time = 0;
    shown.author = {};
    part->previous.push_back(std::move(shown));
  }
  if (n < found.size()) {
    part->revision = found[n].change.revision - 1;
    part->place = found[n].of_revision;
    part->entries.resize(n);
  }
  return Status::Ok();
}

const UndoLog::Undo* History::UndoOf(const Change& change) const {
  return machine_->store().undo_log().Find(change.revision, kEntryPrefix + std::string(change.key),
                                           !change.is_delete);
}

Result<Slot> History::SearchReplaced(const std::vector<FoundChange>& found,
                                     std::vector<Replaced>* replaced) {
  std::unordered_map<std::string_view, Replaced*> sought;
  std::size_t n = found.size();     // The search has not yet passed found[0..n).
  std::size_t of_unknown_slot = 0;  // Sought versions that did not create their keys.
  const auto needs_search = [&](Slot slot) {
    return of_unknown_slot > 0 && slot > std::max(index_->slot(), base().slot) &&
           (told_.contains(slot) || !HasToldEnough());
  };
  const auto seek = [&](std::string_view key, Replaced* one) {
    sought.emplace(key, one);
    of_unknown_slot += one->age.version != 1 ? 1 : 0;
  };
  // A replaced version is always a put, so the search need not read any chunk.
  const auto pass_pieces = [&](Slot slot, std::size_t at) {
    for (; n > 0 && found[n - 1].in_piece != nullptr && found[n - 1].slot == slot &&
           found[n - 1].at == at;
         --n) {
      (*replaced)[n - 1].age = found[n - 1].in_piece->age;
      seek(found[n - 1].change.key, &(*replaced)[n - 1]);
    }
  };
  Slot slot = found.back().slot;
  for (; n > 0 || needs_search(slot); --slot) {
    const Result<Told*> told = Tell(slot);
    CAIRN_RETURN_IF_ERROR(told.status());
    const std::vector<Change>& changes = told.value()->changes.all();
    const std::span<const Age> deleted = machine_->deletions().Find(slot);
    std::size_t deletes = 0;  // from this change to the end of the block
    for (std::size_t i = changes.size(); i-- > 0 && (n > 0 || !sought.empty());) {
      pass_pieces(slot, i + 1);
      deletes += changes[i].is_delete ? 1 : 0;
      if (const auto key = sought.find(changes[i].key); key != sought.end()) {
        key->second->place = {slot, i};
        of_unknown_slot -= key->second->age.version != 1 ? 1 : 0;
        sought.erase(key);
      }
      if (n == 0 || found[n - 1].in_piece != nullptr ||
          Place(found[n - 1].slot, found[n - 1].at) != Place(slot, i)) {
        continue;
      }
      Replaced& one = (*replaced)[--n];
      if (!changes[i].is_delete) {
        one.age = {told.value()->ages[i].created, told.value()->ages[i].version - 1};
        one.exists = one.age.version > 0;
      } else if (!deleted.empty()) {
        one.age = deleted[deleted.size() - deletes];
      }
      if (one.exists) {
        seek(changes[i].key, &one);
      }
    }
    pass_pieces(slot, 0);
  }
  return slot + 1;
}

Result<Entry> History::PreviousOf(const FoundChange& change, Replaced replaced, Slot searched) {
  if (!replaced.exists) {
    return Entry{};
  }
  const Changes& changes = told_.at(change.slot).changes;
  const std::string_view key = change.change.key;
  const bool is_from_base = searched <= base().slot + 1 ||
                            (replaced.age.version == 1 && replaced.age.created <= base().revision);
  if (!replaced.place && base().slot > 0 && is_from_base) {
    return base_.Get(key, &read_bytes_);
  }
  if (!replaced.place && searched <= index_->slot() + 1) {
    const std::optional<Version> version = index_->Find(key, changes.before());
    CAIRN_CHECK(version && !version->deleted(), "the index has what a change has replaced");
    return EntryOf(key, *version);
  }
  if (!replaced.place && replaced.age.version != 1) {
    return IndexLags();
  }
  const Slot slot = replaced.place ? replaced.place->first : SlotAfter(replaced.age.created - 1);
  const Result<Told*> told = Tell(slot);
  CAIRN_RETURN_IF_ERROR(told.status());
  const std::vector<Change>& all = told.value()->changes.all();
  if (!replaced.place) {  // The put that created the key.
    ++read_blocks_;       // Charges the search for its slot.
    const auto put = std::find_if(
        std::ranges::lower_bound(all, replaced.age.created, {}, &Change::revision), all.end(),
        [key](const Change& one) { return one.key == key && !one.is_delete; });
    CAIRN_CHECK(put != all.end(), "a key was put at the revision of its creation");
    replaced.place = {slot, put - all.begin()};
  }
  const std::size_t i = replaced.place->second;
  if (replaced.age.created == 0) {
    CAIRN_RETURN_IF_ERROR(FindAges({*replaced.place}));
    replaced.age = told.value()->ages[i];
  }
  return EntryOf(key, {all[i].revision, slot, static_cast<std::uint32_t>(i), replaced.age.created,
                       replaced.age.version, all[i].lease});
}

Result<std::vector<FoundChange>> History::FindChanges(const api::RangeCall& call,
                                                      const KeyFilter& filter,
                                                      api::RangePart* part) {
  // Half of the byte limit is reserved for counting back.
  const auto has_room = [this] { return 2 * read_bytes_ < limits_.block_bytes; };
  const auto read_piece = [&](Slot slot, std::size_t number) {
    return pieces_.empty() || has_room() ? &PieceOf(slot, number) : nullptr;
  };
  ChangeFinder finder(&call, &filter, limits_.bytes, read_piece, part);
  for (Slot slot = SlotAfter(call.revision); slot <= machine_->applied() && has_room(); ++slot) {
    const Result<Told*> told = Tell(slot);
    CAIRN_RETURN_IF_ERROR(told.status());
    const bool is_cheap = slot <= index_->slot() && !call.with_previous;
    const std::size_t most =
        std::min(limits_.entries, is_cheap ? limits_.entries : limits_.counted_back);
    if (!finder.AddBlock(slot, told.value()->changes, most)) {
      unfinished_ = slot;
      break;
    }
  }
  return finder.Take();
}

Status History::FindAges(const std::vector<Place>& places) {
  std::unordered_map<std::string_view, Age> keys;
  Slot first = machine_->applied() + 1;
  const Store& store = machine_->store();
  const std::uint64_t load_until = store.table().loaded_bytes() + kMostLoadedBytes;
  for (const auto& [slot, i] : places) {
    Told& told = told_.at(slot);
    const Change& change = told.changes.all()[i];
    if (told.ages[i].created != 0) {
      continue;
    }
    if (change.is_delete) {
      told.ages[i] = {change.revision, 0};
    } else if (const UndoLog::Undo* const put = UndoOf(change)) {
      told.ages[i] = put->AgeAfterPut();
    } else if (slot <= index_->slot()) {
      told.ages = index_->AgesIn(slot, told.changes);
    } else if (const auto head = slot + limits_.blocks < machine_->applied() &&
                                         store.table().loaded_bytes() < load_until
                                     ? store.GetHead(change.key)
                                     : std::nullopt;
               head && (change.revision == head->revision || change.revision == head->created)) {
      // The state has the revisions of a key's first and last put, so these need no counting back.
      told.ages[i] = {head->created, change.revision == head->revision ? head->version : 1};
    } else {
      keys.try_emplace(change.key);
      first = std::min(first, slot);
    }
  }
  return CountBack(std::move(keys), first);
}

bool History::CountBackOver(Slot slot, std::size_t at, std::size_t* number,
                            const std::vector<std::string_view>& sorted,
                            std::unordered_map<std::string_view, Age>* keys) {
  const std::vector<PieceSpan>& pieces = told_.at(slot).changes.pieces();
  while (*number > 0 && pieces[*number - 1].at == at) {
    const PieceSpan& span = pieces[--*number];
    for (auto key = std::ranges::lower_bound(sorted, span.first);
         key != sorted.end() && *key <= span.last; ++key) {
      if (read_bytes_ >= limits_.block_bytes && !pieces_.contains({slot, *number})) {
        return false;
      }
      if (const Piece::Deleted* const deleted = PieceOf(slot, *number).Find(*key)) {
        keys->at(*key) = deleted->age;
      }
    }
  }
  return true;
}

Status History::CountBack(std::unordered_map<std::string_view, Age> keys, Slot first) {
  const Table& table = machine_->store().table();
  const std::uint64_t load_until = table.loaded_bytes() + kMostLoadedBytes;
  std::vector<std::string_view> sorted;  // filled at the first block that has chunks
  for (Slot slot = machine_->applied(); slot >= first; --slot) {
    const Result<Told*> told =
        read_bytes_ < limits_.block_bytes || told_.contains(slot) ? Tell(slot) : IndexLags();
    CAIRN_RETURN_IF_ERROR(told.status());
    const std::vector<Change>& changes = told.value()->changes.all();
    const std::span<const Age> deleted = machine_->deletions().Find(slot);
    std::size_t deletes = 0;  // from this change to the end of the block
    const std::vector<PieceSpan>& pieces = told.value()->changes.pieces();
    if (!pieces.empty() && sorted.empty()) {
      std::ranges::transform(keys, std::back_inserter(sorted),
                             [](const auto& one) { return one.first; });
      std::ranges::sort(sorted);
    }
    std::size_t number = pieces.size();  // The count has not yet passed chunks[0..number).
    for (std::size_t i = changes.size(); i-- > 0;) {
      if (number > 0 && !CountBackOver(slot, i + 1, &number, sorted, &keys)) {
        return IndexLags();
      }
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
    if (slot > first && !CountBackOver(slot, 0, &number, sorted, &keys)) {
      return IndexLags();
    }
  }
  return Status::Ok();
}

}  // namespace cairn::kv
