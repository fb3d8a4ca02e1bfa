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
constexpr std::size_t kCachedBlockOverhead = 1024;
/// Limits what counting back loads from files. The next call resumes from the ages found so far.
constexpr std::uint64_t kMaxCountBackBytes = std::uint64_t{4} << 20;

Status IndexLagError() { return Status::Unavailable("the index of versions has not caught up"); }

std::size_t EntrySize(const Entry& entry) { return entry.key.size() + entry.value.size(); }

Entry ApplyKeysOnly(const api::RangeCall& call, Entry entry) {
  if (call.keys_only) {
    entry.value.clear();
  }
  return entry;
}

}  // namespace

Result<api::RangePart> History::Read(const api::RangeCall& call, const PartLimits& limits,
                                     const KeyFilter& filter) {
  limits_ = limits;
  TrimCache();
  blocks_read_ = bytes_read_ = 0;
  CAIRN_RETURN_IF_ERROR(CheckReadable(*machine_, base(), call));
  if (call.view != api::View::kChanges && index_->slot() < machine_->applied()) {
    return IndexLagError();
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
  for (; !cache_.empty() && cache_.begin()->first <= base.slot; cache_.erase(cache_.begin())) {
    cache_bytes_ -= cache_.begin()->second.bytes;
  }
  base_reader_ = BaseReader(std::move(base));
}

Result<const Changes*> History::ChangesIn(Slot slot) {
  TrimCache();
  const Result<CachedBlock*> cached = LoadBlock(slot);
  return cached.ok() ? Result<const Changes*>(&cached.value()->changes) : cached.status();
}

void History::TrimCache() {
  chunks_.clear();
  const Slot resume_slot = std::exchange(resume_slot_, 0);
  for (auto old = cache_.begin();
       cache_bytes_ > limits_.cache_bytes && std::next(old) != cache_.end();) {
    if (old->first == resume_slot) {
      ++old;
    } else {
      cache_bytes_ -= old->second.bytes;
      old = cache_.erase(old);
    }
  }
}

Result<History::CachedBlock*> History::LoadBlock(Slot slot) {
  const auto known = cache_.find(slot);
  if (known != cache_.end()) {
    return &known->second;
  }
  const Result<BlockPtr> block = slot > base().slot ? read_block_(slot) : PrunedError(base());
  CAIRN_RETURN_IF_ERROR(block.status());
  const std::string effects = machine_->EffectsOf(slot);
  CachedBlock cached{block.value(), Changes(*block.value(), effects), {}};
  cached.ages.resize(cached.changes.inline_changes().size());
  // A small block may delete many keys.
  cached.bytes = kCachedBlockOverhead + std::max(cached.block->encoded.size() + effects.size(),
                                                 cached.ages.size() * sizeof(Change));
  ++blocks_read_;
  bytes_read_ += cached.bytes;
  cache_bytes_ += cached.bytes;
  return &cache_.emplace(slot, std::move(cached)).first->second;
}

const EffectsChunk& History::LoadChunk(Slot slot, std::size_t number) {
  std::unique_ptr<const EffectsChunk>& chunk = chunks_[{slot, number}];
  if (chunk == nullptr) {
    chunk = machine_->PieceOf(slot, number);
    bytes_read_ += chunk->bytes();
  }
  return *chunk;
}

bool History::IsReadLimitReached() const {
  return blocks_read_ >= limits_.blocks || bytes_read_ >= limits_.block_bytes;
}

Result<Entry> History::ReadEntry(std::string_view key, const Version& version) {
  if (version.slot <= base().slot) {
    return base_reader_.Get(key, &bytes_read_);
  }
  Entry entry = version.ToEntry(key);
  if (const auto& location = version.location;
      location && read_partial_ && !cache_.contains(version.slot)) {
    entry.value.resize(location->length);
    bytes_read_ += read_partial_(version.slot, location->offset, entry.value);
    if (location->MatchesChecksum(entry.value)) {
      entry.time = location->time;
      entry.author = location->author;
      return entry;
    }
  }
  const Result<CachedBlock*> cached = LoadBlock(version.slot);
  CAIRN_RETURN_IF_ERROR(cached.status());
  entry.time = cached.value()->block->header.time;
  const Changes& changes = cached.value()->changes;
  const std::vector<Change>& inline_changes = changes.inline_changes();
  entry.author = version.change_index < inline_changes.size()
                     ? inline_changes[version.change_index].author
                     : changes.chunks().at(version.change_index - inline_changes.size()).author;
  if (!version.deleted()) {
    entry.value = inline_changes.at(version.change_index).value;
  }
  return entry;
}

Result<api::RangePart> History::ReadAt(const api::RangeCall& call) {
  if (call.revision > machine_->revision()) {
    return Status(Code::kFutureRevision, "the store has not reached revision " +
                                             std::to_string(call.revision) + "; it is at " +
                                             std::to_string(machine_->revision()));
  }
  api::RangePart part{.slot = machine_->applied(), .compacted = CompactedRevision()};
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
    if (is_full() ? !call.counts_rest
                  : part.entries.size() >= limits_.entries || bytes >= limits_.bytes ||
                        IsReadLimitReached()) {
      return false;
    }
    if (call.lease != 0 && version.lease != call.lease) {
      return true;
    }
    ++part.count;
    if (is_full() || !call.filter.Matches(version.revision, version.created)) {
      return true;
    }
    ++admitted;
    bytes += key.size();
    if (call.count_only) {
      return true;
    }
    Result<Entry> entry =
        with_values && !is_newest ? ReadEntry(key, version) : version.ToEntry(key);
    if (!entry.ok()) {
      status = entry.status();
      return false;
    }
    if (with_values && is_newest) {
      unchanged.push_back(part.entries.size());
    }
    bytes += entry->value.size();
    counted.push_back(part.count - 1);
    part.entries.push_back(std::move(entry).value());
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
  api::RangePart part{.slot = machine_->applied(), .compacted = CompactedRevision()};
  std::vector<Version> versions;
  const std::size_t max_versions = std::min<std::size_t>(
      {call.limit == 0 ? limits_.blocks : call.limit, limits_.blocks, limits_.entries});
  const Revision at = call.revision == 0 ? machine_->revision() : call.revision;
  if (at < base().revision) {  // The base's version of the key may be older than the base.
    const std::optional<Version> kept = index_->Find(call.from, base().revision);
    if (!kept || kept->deleted() || kept->revision > at) {
      return PrunedError(base());
    }
  }
  index_->Visit(call.from, at, [&](const Version& version) {
    if (versions.size() == max_versions) {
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
    if (bytes >= limits_.bytes || IsReadLimitReached()) {
      part.revision = version.revision;
      break;
    }
    Result<Entry> entry = ReadEntry(call.from, version);
    CAIRN_RETURN_IF_ERROR(entry.status());
    bytes += EntrySize(entry.value());
    ++part.count;
    part.entries.push_back(ApplyKeysOnly(call, std::move(entry).value()));
  }
  return part;
}

Slot History::SlotAfter(Revision revision) const {
  // The effects of a block begin with the revision before it.
  const auto before = [this](Slot slot) {
    if (const auto known = cache_.find(slot); known != cache_.end()) {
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
  api::RangePart part{.slot = machine_->applied(), .compacted = CompactedRevision()};
  part.revision = std::max(call.revision, Revision{1});
  if (call.revision >= machine_->revision()) {
    part.change_offset =
        call.change_offset;  // The caller's position may be from a node that is ahead.
    return part;
  }
  const Result<std::vector<FoundChange>> found = FindChanges(call, filter, &part);
  CAIRN_RETURN_IF_ERROR(found.status());
  std::vector<ChangePosition> positions;
  for (const FoundChange& match : found.value()) {
    if (match.chunk_entry == nullptr) {
      positions.emplace_back(match.slot, match.index);
    }
  }
  CAIRN_RETURN_IF_ERROR(ResolveAges(positions));
  for (const FoundChange& match : found.value()) {
    const CachedBlock& cached = cache_.at(match.slot);
    const Change& change = match.change;
    const KeyAge age =
        match.chunk_entry == nullptr ? cached.ages[match.index] : KeyAge{change.revision, 0};
    part.entries.push_back(ApplyKeysOnly(
        call, {std::string(change.key), std::string(change.value), match.slot, change.revision,
               age.created, age.version, change.lease, cached.block->header.time, change.author}));
  }
  if (call.with_previous && !part.entries.empty()) {
    CAIRN_RETURN_IF_ERROR(AddPrevious(call, found.value(), &part));
  }
  part.count = part.entries.size();
  return part;
}

Status History::AddPrevious(const api::RangeCall& call, const std::vector<FoundChange>& found,
                            api::RangePart* part) {
  blocks_read_ = bytes_read_ = 0;  // A large block must not use up the limit for these reads.
  std::vector<FoundChange> wanted;
  std::vector<bool> is_wanted;
  std::vector<const UndoLog::Undo*> undos;
  for (const FoundChange& item : found) {
    is_wanted.push_back(!call.selector || call.selector->WantsPrevious(item.change.key));
    if (is_wanted.back()) {
      wanted.push_back(item);
      undos.push_back(FindUndo(item.change));
    }
  }
  std::vector<ReplacedVersion> replaced(wanted.size());
  const bool is_logged = std::ranges::count(undos, nullptr) == 0;
  const Result<Slot> searched = is_logged ? Slot{0} : SearchReplaced(wanted, &replaced);
  CAIRN_RETURN_IF_ERROR(searched.status());
  std::size_t bytes = 0;
  std::size_t n = 0;
  for (std::size_t next_wanted = 0; n < found.size() && bytes < limits_.bytes; ++n) {
    Result<Entry> previous = Entry{};
    if (is_wanted[n]) {
      const std::size_t i = next_wanted++;
      if (n > 0 && replaced[i].exists && !replaced[i].position && IsReadLimitReached()) {
        break;
      }
      previous = is_logged ? PreviousEntry(*undos[i])
                           : ReadPrevious(wanted[i], replaced[i], searched.value());
    }
    if (!previous.ok() && n == 0) {
      return previous.status();
    }
    if (!previous.ok()) {
      break;
    }
    Entry entry = ApplyKeysOnly(call, std::move(previous).value());
    bytes += EntrySize(part->entries[n]) + EntrySize(entry);
    if (n > 0 && bytes > limits_.bytes + kMaxValueBytes) {
      break;  // A change with two large values needs a frame of its own.
    }
    entry.time = 0;
    entry.author = {};
    part->previous.push_back(std::move(entry));
  }
  if (n < found.size()) {
    part->revision = found[n].change.revision - 1;
    part->change_offset = found[n].index_in_revision;
    part->entries.resize(n);
  }
  return Status::Ok();
}

const UndoLog::Undo* History::FindUndo(const Change& change) const {
  return machine_->store().undo_log().Find(change.revision, kEntryPrefix + std::string(change.key),
                                           !change.is_delete);
}

Result<Slot> History::SearchReplaced(const std::vector<FoundChange>& found,
                                     std::vector<ReplacedVersion>* replaced) {
  std::unordered_map<std::string_view, ReplacedVersion*> sought;
  std::size_t n = found.size();  // The search has not yet passed found[0..n).
  std::size_t unlocated = 0;     // Sought versions that did not create their keys.
  const auto needs_search = [&](Slot slot) {
    return unlocated > 0 && slot > std::max(index_->slot(), base().slot) &&
           (cache_.contains(slot) || !IsReadLimitReached());
  };
  const auto seek = [&](std::string_view key, ReplacedVersion* item) {
    sought.emplace(key, item);
    unlocated += item->age.version != 1 ? 1 : 0;
  };
  // A replaced version is always a put, so the search need not read any chunk.
  const auto pass_chunks = [&](Slot slot, std::size_t at) {
    for (; n > 0 && found[n - 1].chunk_entry != nullptr && found[n - 1].slot == slot &&
           found[n - 1].index == at;
         --n) {
      (*replaced)[n - 1].age = found[n - 1].chunk_entry->age;
      seek(found[n - 1].change.key, &(*replaced)[n - 1]);
    }
  };
  Slot slot = found.back().slot;
  for (; n > 0 || needs_search(slot); --slot) {
    const Result<CachedBlock*> cached = LoadBlock(slot);
    CAIRN_RETURN_IF_ERROR(cached.status());
    const std::vector<Change>& changes = cached.value()->changes.inline_changes();
    const std::span<const KeyAge> deleted = machine_->deletions().Find(slot);
    std::size_t deletes = 0;  // from this change to the end of the block
    for (std::size_t i = changes.size(); i-- > 0 && (n > 0 || !sought.empty());) {
      pass_chunks(slot, i + 1);
      deletes += changes[i].is_delete ? 1 : 0;
      if (const auto key = sought.find(changes[i].key); key != sought.end()) {
        key->second->position = {slot, i};
        unlocated -= key->second->age.version != 1 ? 1 : 0;
        sought.erase(key);
      }
      if (n == 0 || found[n - 1].chunk_entry != nullptr ||
          ChangePosition(found[n - 1].slot, found[n - 1].index) != ChangePosition(slot, i)) {
        continue;
      }
      ReplacedVersion& target = (*replaced)[--n];
      if (!changes[i].is_delete) {
        target.age = {cached.value()->ages[i].created, cached.value()->ages[i].version - 1};
        target.exists = target.age.version > 0;
      } else if (!deleted.empty()) {
        target.age = deleted[deleted.size() - deletes];
      }
      if (target.exists) {
        seek(changes[i].key, &target);
      }
    }
    pass_chunks(slot, 0);
  }
  return slot + 1;
}

Result<Entry> History::ReadPrevious(const FoundChange& change, ReplacedVersion replaced,
                                    Slot searched) {
  if (!replaced.exists) {
    return Entry{};
  }
  const Changes& changes = cache_.at(change.slot).changes;
  const std::string_view key = change.change.key;
  const bool is_from_base = searched <= base().slot + 1 ||
                            (replaced.age.version == 1 && replaced.age.created <= base().revision);
  if (!replaced.position && base().slot > 0 && is_from_base) {
    return base_reader_.Get(key, &bytes_read_);
  }
  if (!replaced.position && searched <= index_->slot() + 1) {
    const std::optional<Version> version = index_->Find(key, changes.before());
    CAIRN_CHECK(version && !version->deleted(), "the index has what a change has replaced");
    return ReadEntry(key, *version);
  }
  if (!replaced.position && replaced.age.version != 1) {
    return IndexLagError();
  }
  const Slot slot =
      replaced.position ? replaced.position->first : SlotAfter(replaced.age.created - 1);
  const Result<CachedBlock*> cached = LoadBlock(slot);
  CAIRN_RETURN_IF_ERROR(cached.status());
  const std::vector<Change>& inline_changes = cached.value()->changes.inline_changes();
  if (!replaced.position) {  // The put that created the key.
    ++blocks_read_;          // Charges the search for its slot.
    const auto put = std::find_if(
        std::ranges::lower_bound(inline_changes, replaced.age.created, {}, &Change::revision),
        inline_changes.end(),
        [key](const Change& item) { return item.key == key && !item.is_delete; });
    CAIRN_CHECK(put != inline_changes.end(), "a key was put at the revision of its creation");
    replaced.position = {slot, put - inline_changes.begin()};
  }
  const std::size_t i = replaced.position->second;
  if (replaced.age.created == 0) {
    CAIRN_RETURN_IF_ERROR(ResolveAges({*replaced.position}));
    replaced.age = cached.value()->ages[i];
  }
  return ReadEntry(key, {inline_changes[i].revision, slot, static_cast<std::uint32_t>(i),
                         replaced.age.created, replaced.age.version, inline_changes[i].lease});
}

Result<std::vector<FoundChange>> History::FindChanges(const api::RangeCall& call,
                                                      const KeyFilter& filter,
                                                      api::RangePart* part) {
  // Half of the byte limit is reserved for counting back.
  const auto has_budget = [this] { return 2 * bytes_read_ < limits_.block_bytes; };
  const auto read_chunk = [&](Slot slot, std::size_t number) {
    return chunks_.empty() || has_budget() ? &LoadChunk(slot, number) : nullptr;
  };
  ChangeFinder finder(&call, &filter, limits_.bytes, read_chunk, part);
  for (Slot slot = SlotAfter(call.revision); slot <= machine_->applied() && has_budget(); ++slot) {
    const Result<CachedBlock*> cached = LoadBlock(slot);
    CAIRN_RETURN_IF_ERROR(cached.status());
    const bool is_cheap = slot <= index_->slot() && !call.with_previous;
    const std::size_t max_changes =
        std::min(limits_.entries, is_cheap ? limits_.entries : limits_.lookups);
    if (!finder.AddBlock(slot, cached.value()->changes, max_changes)) {
      resume_slot_ = slot;
      break;
    }
  }
  return finder.TakeChanges();
}

Status History::ResolveAges(const std::vector<ChangePosition>& positions) {
  std::unordered_map<std::string_view, KeyAge> keys;
  Slot first = machine_->applied() + 1;
  const Store& store = machine_->store();
  const std::uint64_t load_until = store.table().loaded_bytes() + kMaxCountBackBytes;
  for (const auto& [slot, i] : positions) {
    CachedBlock& cached = cache_.at(slot);
    const Change& change = cached.changes.inline_changes()[i];
    if (cached.ages[i].created != 0) {
      continue;
    }
    if (change.is_delete) {
      cached.ages[i] = {change.revision, 0};
    } else if (const UndoLog::Undo* const put = FindUndo(change)) {
      cached.ages[i] = put->AgeAfterPut();
    } else if (slot <= index_->slot()) {
      cached.ages = index_->AgesIn(slot, cached.changes);
    } else if (const auto head = slot + limits_.blocks < machine_->applied() &&
                                         store.table().loaded_bytes() < load_until
                                     ? store.GetHead(change.key)
                                     : std::nullopt;
               head && (change.revision == head->revision || change.revision == head->created)) {
      // The state has the revisions of a key's first and last put, so these need no counting back.
      cached.ages[i] = {head->created, change.revision == head->revision ? head->version : 1};
    } else {
      keys.try_emplace(change.key);
      first = std::min(first, slot);
    }
  }
  return CountBack(std::move(keys), first);
}

bool History::CountBackOverChunks(Slot slot, std::size_t index, std::size_t* number,
                                  const std::vector<std::string_view>& sorted,
                                  std::unordered_map<std::string_view, KeyAge>* keys) {
  const std::vector<ChunkSpan>& chunks = cache_.at(slot).changes.chunks();
  while (*number > 0 && chunks[*number - 1].change_index == index) {
    const ChunkSpan& span = chunks[--*number];
    for (auto key = std::ranges::lower_bound(sorted, span.first_key);
         key != sorted.end() && *key <= span.last_key; ++key) {
      if (bytes_read_ >= limits_.block_bytes && !chunks_.contains({slot, *number})) {
        return false;
      }
      if (const EffectsChunk::DeletedKey* const deleted = LoadChunk(slot, *number).Find(*key)) {
        keys->at(*key) = deleted->age;
      }
    }
  }
  return true;
}

Status History::CountBack(std::unordered_map<std::string_view, KeyAge> keys, Slot first) {
  const Table& table = machine_->store().table();
  const std::uint64_t load_until = table.loaded_bytes() + kMaxCountBackBytes;
  std::vector<std::string_view> sorted;  // filled at the first block that has chunks
  for (Slot slot = machine_->applied(); slot >= first; --slot) {
    const Result<CachedBlock*> cached = bytes_read_ < limits_.block_bytes || cache_.contains(slot)
                                            ? LoadBlock(slot)
                                            : IndexLagError();
    CAIRN_RETURN_IF_ERROR(cached.status());
    const std::vector<Change>& changes = cached.value()->changes.inline_changes();
    const std::span<const KeyAge> deleted = machine_->deletions().Find(slot);
    std::size_t deletes = 0;  // from this change to the end of the block
    const std::vector<ChunkSpan>& chunks = cached.value()->changes.chunks();
    if (!chunks.empty() && sorted.empty()) {
      std::ranges::transform(keys, std::back_inserter(sorted),
                             [](const auto& item) { return item.first; });
      std::ranges::sort(sorted);
    }
    std::size_t number = chunks.size();  // The count has not yet passed chunks[0..number).
    for (std::size_t i = changes.size(); i-- > 0;) {
      if (number > 0 && !CountBackOverChunks(slot, i + 1, &number, sorted, &keys)) {
        return IndexLagError();
      }
      deletes += changes[i].is_delete ? 1 : 0;
      const auto key = keys.find(changes[i].key);
      if (key == keys.end()) {
        continue;
      }
      KeyAge& age = key->second;
      if (changes[i].is_delete) {
        if (deleted.empty()) {
          return IndexLagError();
        }
        age = deleted[deleted.size() - deletes];
        continue;
      }
      if (age.created == 0) {
        age = cached.value()->ages[i];
      }
      if (age.created == 0) {
        if (table.loaded_bytes() >= load_until) {
          return IndexLagError();
        }
        const std::optional<RecordHead> present = machine_->store().GetHead(key->first);
        CAIRN_CHECK(present && present->revision == changes[i].revision,
                    "the state has the last put of a key");
        age = {present->created, present->version};
      }
      cached.value()->ages[i] = age;
      --age.version;
    }
    if (slot > first && !CountBackOverChunks(slot, 0, &number, sorted, &keys)) {
      return IndexLagError();
    }
  }
  return Status::Ok();
}

}  // namespace cairn::kv
