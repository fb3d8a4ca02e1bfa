#include "core/kv/version_index.h"

#include <algorithm>
#include <utility>

#include "base/common/check.h"
#include "base/common/coding.h"

namespace cairn::kv {
namespace {

constexpr std::uint8_t kFormat = 3;
constexpr std::uint8_t kFormatWithoutLocations = 2;
/// A value's location is stored only if the value and the rest of its block reach these sizes.
constexpr std::size_t kMinLocatedValueBytes = 128;
constexpr std::size_t kMinOtherBlockBytes = 4096;
constexpr std::string_view kPositionKey = "a";
constexpr std::string_view kStageKey = "F";
/// The key range of all "b", "n" and "v" rows.
constexpr std::string_view kFirstRow = "b";
constexpr std::string_view kEndOfRows = "w";
constexpr std::size_t kMaxSeedBytesPerStep = std::size_t{512} << 10;
constexpr std::size_t kRevisionBytes = 8;
/// After this many versions of one key, a new scan is cheaper. It is charged as many again.
constexpr std::size_t kMaxVersionsPerScan = 32;

std::string NewestKey(std::string_view key) { return "n" + std::string(key); }
std::string BlockKey(Slot slot) { return "b" + OrderedU64(slot); }

/// Returns the common prefix of the "v" rows of `key`.
std::string VersionPrefix(std::string_view key) {
  std::string prefix = "v";
  for (const char byte : key) {
    prefix += byte;
    if (byte == '\0') {
      prefix += '\xff';
    }
  }
  return prefix.append("\0\1", 2);
}

/// Returns the key that VersionPrefix encoded.
std::string DecodeVersionPrefix(std::string_view versions) {
  std::string key(versions.substr(1, versions.size() - 3));
  for (std::size_t zero = 0; (zero = key.find('\0', zero)) != std::string::npos;) {
    key.erase(++zero, 1);
  }
  return key;
}

/// Returns an upper bound for the rows with this prefix.
std::string VersionPrefixEnd(const std::string& versions) {
  return versions + std::string(kRevisionBytes + 1, '\xff');
}

bool IsIndexFormat(std::uint8_t format) {
  return format == kFormat || format == kFormatWithoutLocations;
}

std::uint64_t IndexedValueChecksum(std::string_view value) {
  return std::hash<std::string_view>()(value);
}

/// Finds the values of a block's puts in the encoded block. Puts, including those of transactions,
/// are applied in the order of their bytes, and each value follows its length. So a single pass
/// finds all values, whatever else the requests contain.
class ValueFinder {
 public:
  /// The bytes must outlive this object.
  explicit ValueFinder(std::string_view encoded = {}) : block_(encoded) {}

  /// Returns the offset of `value`, searching from the end of the previous match. After a miss, all
  /// later searches fail too.
  [[nodiscard]] std::optional<std::size_t> Find(std::string_view value) {
    const std::string begin = Writer()
                                  .U32(static_cast<std::uint32_t>(value.size()))
                                  .Raw(value.substr(0, kSearchPrefixBytes))
                                  .Take();
    while (offset_ < block_.size()) {
      const std::size_t found = block_.find(begin, offset_);
      const std::size_t at = found == block_.npos ? block_.size() : found + sizeof(std::uint32_t);
      const std::string_view candidate = block_.substr(at, value.size());
      if (candidate == value) {
        offset_ = at + value.size();
        return at;
      }
      offset_ =
          static_cast<std::size_t>(std::ranges::mismatch(candidate, value).in1 - block_.begin());
    }
    return std::nullopt;
  }

 private:
  /// A search matches this many leading bytes of a value, and then compares the rest.
  static constexpr std::size_t kSearchPrefixBytes = 32;

  std::string_view block_;
  std::size_t offset_ = 0;
};

std::optional<ValueLocation> LocateValue(const Block& block, const Change& change,
                                         ValueFinder* finder) {
  const std::size_t length = change.value.size();
  const std::optional<std::size_t> offset =
      length >= kMinLocatedValueBytes && block.encoded.size() >= length + kMinOtherBlockBytes
          ? finder->Find(change.value)
          : std::nullopt;
  if (!offset) {
    return std::nullopt;
  }
  return ValueLocation{static_cast<std::uint32_t>(*offset), static_cast<std::uint32_t>(length),
                       IndexedValueChecksum(change.value), block.header.time, change.author};
}

std::string EncodeVersion(const Version& version) {
  char bytes[5 * kMaxVarintBytes];
  char* end = bytes;
  for (const std::uint64_t number :
       {version.slot, std::uint64_t{version.change_index}, version.revision - version.created,
        version.version, version.lease}) {
    end = PutVarint(number, end);
  }
  if (!version.location) {
    return {bytes, end};
  }
  const ValueLocation& location = *version.location;
  Writer w;
  w.Raw({bytes, end})
      .U32(location.offset)
      .U32(location.length)
      .U64(location.checksum)
      .U64(location.time);
  return w.Raw(ViewOf(location.author.bytes)).Take();
}

Version DecodeVersion(std::string_view bytes, Revision revision) {
  Reader r(bytes);
  Version version;
  version.revision = revision;
  version.slot = r.Varint();
  version.change_index = static_cast<std::uint32_t>(r.Varint());
  version.created = revision - r.Varint();
  version.version = r.Varint();
  version.lease = r.Varint();
  if (!r.AtEnd()) {
    version.location = ValueLocation{r.U32(), r.U32(), r.U64(), r.U64()};
    auto& author = version.location->author.bytes;
    std::ranges::copy(r.Raw(author.size()), author.begin());
  }
  CAIRN_CHECK(r.AtEnd(), "a version in the index is whole");
  return version;
}

}  // namespace

bool ValueLocation::MatchesChecksum(std::string_view value) const {
  return IndexedValueChecksum(value) == checksum;
}

bool VersionIndex::IsSupportedFormat(const Table& table) {
  const std::optional<std::string> position = table.Get(kPositionKey);
  return !position || IsIndexFormat(Reader(*position).U8());
}

VersionIndex::VersionIndex(Table* table, std::size_t filter_bits) : table_(table) {
  if (const std::optional<std::string> position = table->Get(kPositionKey)) {
    Reader r(*position);
    const std::uint8_t format = r.U8();
    CAIRN_CHECK(IsIndexFormat(format), "the index is of this format");
    slot_ = r.U64();
    hash_ = r.Digest();
    revision_ = r.U64();
    chunks_added_ = r.AtEnd() ? 0 : r.U32();
    CAIRN_CHECK(r.AtEnd(), "the index says where it stands");
  } else {
    filter_.resize(filter_bits);
  }
  if (const std::optional<std::string> stage = table->Get(kStageKey)) {
    Reader r(*stage);
    floor_ = r.U64();
    stage_ = static_cast<Stage>(r.U8());
    next_ = r.Raw(r.left());
  }
}

bool VersionIndex::AddToFilter(std::string_view key) {
  if (filter_.empty()) {
    return true;
  }
  const std::uint64_t hash = std::hash<std::string_view>()(key);
  bool may_have = true;
  for (const std::uint64_t half : {hash >> 32, hash & 0xffff'ffff}) {
    auto bit = filter_[half % filter_.size()];
    may_have = may_have && bit;
    bit = true;
  }
  return may_have;
}

Version VersionIndex::AddChange(const Change& change, Slot slot, std::size_t change_index,
                                const std::optional<ValueLocation>& location) {
  const std::string newest_key = NewestKey(change.key);
  // Once the table no longer fits in memory, this lookup dominates the cost.
  const std::optional<std::string> newest =
      !change.is_delete && AddToFilter(change.key) ? table_->Get(newest_key) : std::nullopt;
  Version version{.revision = change.revision,
                  .slot = slot,
                  .change_index = static_cast<std::uint32_t>(change_index),
                  .created = change.revision,
                  .version = change.is_delete ? 0U : 1U,
                  .lease = change.lease,
                  .location = location};
  if (newest) {
    Reader r(*newest);
    const Revision created = r.U64();
    const std::uint64_t count = r.U64();
    version.created = count > 0 ? created : version.created;
    version.version += count;
  }
  Writer w;
  table_->Put(newest_key, w.U64(version.created).U64(version.version).bytes());
  table_->Put(VersionPrefix(change.key) + OrderedU64(~change.revision), EncodeVersion(version));
  return version;
}

void VersionIndex::Add(const Block& block, const StateMachine& machine) {
  do {
    AddStep(block, machine);
  } while (slot_ < block.slot());
}

void VersionIndex::AddStep(const Block& block, const StateMachine& machine) {
  const Slot slot = block.slot();
  CAIRN_CHECK(slot == slot_ + 1, "blocks are added in order");
  const Changes changes(block, machine.EffectsOf(slot));
  const std::vector<ChunkSpan>& chunks = changes.chunks();
  const bool is_last = chunks_added_ == chunks.size();
  const std::size_t begin = chunks_added_ == 0 ? 0 : chunks.at(chunks_added_ - 1).change_index;
  const std::size_t end =
      is_last ? changes.inline_changes().size() : chunks.at(chunks_added_).change_index;
  if (chunks_added_ == 0 || begin < end) {
    std::string block_row =
        chunks_added_ == 0 ? std::string() : table_->Get(BlockKey(slot)).value_or("");
    ValueFinder finder(block.encoded);
    for (std::size_t change_index = begin; change_index < end; ++change_index) {
      const Change& change = changes.inline_changes()[change_index];
      const Version version =
          AddChange(change, slot, change_index, LocateValue(block, change, &finder));
      char numbers[2 * kMaxVarintBytes];
      char* const middle = PutVarint(version.revision - version.created, numbers);
      block_row.append(numbers, PutVarint(version.version, middle));
    }
    table_->Put(BlockKey(slot), block_row);
  }
  if (is_last) {
    slot_ = slot;
    hash_ = block.hash;
    revision_ = changes.revision();
    chunks_added_ = 0;
  } else {
    const std::unique_ptr<const EffectsChunk> chunk = machine.PieceOf(slot, chunks_added_);
    for (const EffectsChunk::DeletedKey& deleted : chunk->deleted_keys()) {
      AddChange(chunks[chunks_added_].MakeDelete(deleted.key), slot,
                changes.inline_changes().size() + chunks_added_);
    }
    ++chunks_added_;
  }
  SavePosition();
  table_->EndBlock();
}

void VersionIndex::SavePosition() {
  Writer w;
  w.U8(kFormat).U64(slot_).Digest(hash_).U64(revision_);
  table_->Put(kPositionKey, (chunks_added_ == 0 ? w : w.U32(chunks_added_)).bytes());
}

void VersionIndex::SaveStage() {
  table_->Put(kStageKey,
              Writer().U64(floor_).U8(static_cast<std::uint8_t>(stage_)).Raw(next_).bytes());
}

Status VersionIndex::Seed(const Base& base, const Hash& block_hash, std::size_t rows) {
  CAIRN_CHECK(slot_ < base.slot && floor_ <= base.slot, "an index is seeded from a base above it");
  if (floor_ != base.slot) {
    slot_ = chunks_added_ = 0;
    hash_ = {};
    revision_ = 1;
    floor_ = base.slot;
    stage_ = Stage::kClearing;
    next_ = kFirstRow;
    sweep_ = {};
  }
  Status status;
  if (stage_ == Stage::kClearing) {
    next_ = EraseRows(table_, next_, kEndOfRows, rows);
    if (next_.empty()) {
      stage_ = Stage::kSeeding;
      next_ = std::string(1, kEntryPrefix);
    }
  } else if (status = SeedRows(base, rows); next_.empty()) {
    stage_ = Stage::kSwept;
    slot_ = base.slot;
    hash_ = block_hash;
    revision_ = base.revision;
  }
  SavePosition();
  SaveStage();
  table_->EndBlock();
  return status;
}

Status VersionIndex::SeedRows(const Base& base, std::size_t rows) {
  std::string rest;
  std::size_t added = 0;
  std::size_t bytes = 0;
  const auto add = [&](std::string_view row, std::string_view record) {
    if (added++ == rows || bytes >= kMaxSeedBytesPerStep) {
      rest = row;
      return false;
    }
    bytes += row.size() + record.size();
    const EntryView entry{row.substr(1), record};
    const RecordHead head = entry.Head();
    AddToFilter(entry.key);
    table_->Put(NewestKey(entry.key), Writer().U64(head.created).U64(head.version).bytes());
    table_->Put(
        VersionPrefix(entry.key) + OrderedU64(~head.revision),
        EncodeVersion({head.revision, head.slot, 0, head.created, head.version, head.lease}));
    return true;
  };
  Status status = base.scan(next_, std::string(1, kEntryPrefix + 1), add);
  if (status.ok()) {
    next_ = std::move(rest);
  }
  return status;
}

// A key's versions come newest first. A delete marker is erased only after all older versions;
// otherwise a read between two steps would find one of them.
void VersionIndex::CollectObsolete(std::string_view row, std::string_view value,
                                   std::vector<std::string>* obsolete) {
  if (row.front() == 'n') {
    if (Reader(value.substr(sizeof(Revision))).U64() == 0) {
      obsolete->emplace_back(row);  // AddChange treats a deleted key like a new key.
    }
    return;
  }
  const Version version =
      DecodeVersion(value, ~ParseOrderedU64(row.substr(row.size() - kRevisionBytes)));
  if (version.slot > floor_) {
    return;
  }
  if (sweep_.kept_row.size() == row.size() &&
      sweep_.kept_row.starts_with(row.substr(0, row.size() - kRevisionBytes))) {
    obsolete->emplace_back(row);
    return;
  }
  if (sweep_.is_delete) {
    obsolete->push_back(sweep_.kept_row);
  }
  sweep_.kept_row = row;
  sweep_.is_delete = version.deleted();
}

void VersionIndex::Sweep(Slot base, std::size_t rows) {
  CAIRN_CHECK(floor_ <= base && base <= slot_, "an index is swept up to a base that it has passed");
  if (IsSwept(base)) {
    return;
  }
  // A sweep keeps its base until it finishes, so it finishes however often the base moves.
  if (stage_ == Stage::kSwept) {
    floor_ = base;
    stage_ = Stage::kSweeping;
    SaveStage();
  }
  std::vector<std::string> obsolete;
  if (sweep_.next < "n") {
    const std::string rest = EraseRows(table_, sweep_.next, BlockKey(floor_ + 1), rows);
    sweep_.next = rest.empty() ? "n" : rest;
  } else {
    std::string rest;
    std::size_t seen = 0;
    const auto on_row = [&](std::string_view row, std::string_view value) {
      if (seen++ == rows) {
        rest = row;
        return false;
      }
      CollectObsolete(row, value, &obsolete);
      return true;
    };
    const std::string stopped_at =
        table_->ScanSome(sweep_.next, kEndOfRows, on_row, {.most_erased = 4 * rows});
    sweep_.next = stopped_at.empty() ? rest : stopped_at;
  }
  if (sweep_.next.empty()) {
    if (sweep_.is_delete) {
      obsolete.push_back(sweep_.kept_row);
    }
    sweep_ = {};
    stage_ = Stage::kSwept;
    SaveStage();
  }
  for (const std::string& row : obsolete) {
    table_->Erase(row);
  }
  table_->EndBlock();
}

std::vector<KeyAge> VersionIndex::AgesIn(Slot slot, const Changes& changes) const {
  const std::optional<std::string> block_row = table_->Get(BlockKey(slot));
  CAIRN_CHECK(block_row.has_value(), "the block was added");
  Reader r(*block_row);
  std::vector<KeyAge> ages;
  ages.reserve(changes.inline_changes().size());
  for (const Change& change : changes.inline_changes()) {
    const Revision created = change.revision - r.Varint();
    ages.push_back({created, r.Varint()});
  }
  CAIRN_CHECK(r.AtEnd(), "the index has a version for each change");
  return ages;
}

std::optional<Version> VersionIndex::Find(std::string_view key, Revision at) const {
  std::optional<Version> found;
  Visit(key, at, [&found](const Version& version) {
    found = version;
    return false;
  });
  return found;
}

void VersionIndex::Visit(std::string_view key, Revision at,
                         const std::function<bool(const Version&)>& visit) const {
  const std::string prefix = VersionPrefix(key);
  table_->Scan(prefix + OrderedU64(~at), VersionPrefixEnd(prefix),
               [&](std::string_view found, std::string_view encoded) {
                 const Revision revision = ~ParseOrderedU64(found.substr(prefix.size()));
                 return visit(DecodeVersion(encoded, revision));
               });
}

std::string VersionIndex::VisitAt(std::string_view from, std::string_view to, Revision at,
                                  std::size_t max_versions, const KeyVisitor& visit) const {
  std::optional<std::string> begin = VersionPrefix(from);  // of the next scan
  std::string stopped;
  std::size_t examined = 0;
  std::string prefix;  // of the current key
  std::size_t passed = 0;
  bool is_newest = true;
  bool is_found = false;
  const auto on_row = [&](std::string_view row, std::string_view encoded) {
    const std::string_view versions = row.substr(0, row.size() - kRevisionBytes);
    if (versions != prefix) {
      if (examined >= max_versions) {
        stopped = DecodeVersionPrefix(versions);
        return false;
      }
      prefix = versions;
      passed = 0;
      is_newest = true;
      is_found = false;
    }
    ++examined;
    const Revision revision = ~ParseOrderedU64(row.substr(versions.size()));
    if (!is_found && revision <= at) {
      is_found = true;
      const Version version = DecodeVersion(encoded, revision);
      if (!version.deleted() && !visit(DecodeVersionPrefix(prefix), version, is_newest)) {
        stopped = DecodeVersionPrefix(prefix);
        return false;
      }
    }
    is_newest = false;
    if (++passed < kMaxVersionsPerScan) {
      return true;
    }
    begin = is_found ? VersionPrefixEnd(prefix) : prefix + OrderedU64(~at);
    passed = 0;
    examined += kMaxVersionsPerScan;
    return false;
  };
  const std::string end = to.empty() ? std::string(kEndOfRows) : VersionPrefix(to);
  while (const std::optional<std::string> first = std::exchange(begin, std::nullopt)) {
    table_->Scan(*first, end, on_row);
  }
  return stopped;
}

}  // namespace cairn::kv
