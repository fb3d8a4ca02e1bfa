#include "core/kv/version_index.h"

#include <algorithm>
#include <utility>

#include "base/common/check.h"
#include "base/common/coding.h"

namespace cairn::kv {
namespace {

constexpr std::uint8_t kFormat = 3;
constexpr std::uint8_t kFormatWithoutPlaces = 2;
/// A value's location is stored only if the value and the rest of its block reach these sizes.
constexpr std::size_t kShortestPlaced = 128;
constexpr std::size_t kLeastBesidePlaced = 4096;
constexpr std::string_view kPositionKey = "a";
constexpr std::string_view kStageKey = "F";
/// The key range of all "b", "n" and "v" rows.
constexpr std::string_view kFirstRow = "b";
constexpr std::string_view kEndOfRows = "w";
constexpr std::size_t kSeededBytes = std::size_t{512} << 10;
constexpr std::size_t kRevisionBytes = 8;
/// After this many versions of one key, a new scan is cheaper. It is charged as many again.
constexpr std::size_t kFewVersions = 32;

std::string NewestKey(std::string_view key) { return "n" + std::string(key); }
std::string BlockKey(Slot slot) { return "b" + OrderedU64(slot); }

/// Returns the common prefix of the "v" rows of `key`.
std::string VersionsOf(std::string_view key) {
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
std::string KeyOf(std::string_view versions) {
  std::string key(versions.substr(1, versions.size() - 3));
  for (std::size_t zero = 0; (zero = key.find('\0', zero)) != std::string::npos;) {
    key.erase(++zero, 1);
  }
  return key;
}

/// Returns an upper bound for the rows with this prefix.
std::string After(const std::string& versions) {
  return versions + std::string(kRevisionBytes + 1, '\xff');
}

bool IsFormatOfIndex(std::uint8_t format) {
  return format == kFormat || format == kFormatWithoutPlaces;
}

std::uint64_t ChecksumOfValue(std::string_view value) {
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
                                  .Raw(value.substr(0, kSearchedBytes))
                                  .Take();
    while (searched_ < block_.size()) {
      const std::size_t found = block_.find(begin, searched_);
      const std::size_t at = found == block_.npos ? block_.size() : found + sizeof(std::uint32_t);
      const std::string_view there = block_.substr(at, value.size());
      if (there == value) {
        searched_ = at + value.size();
        return at;
      }
      searched_ =
          static_cast<std::size_t>(std::ranges::mismatch(there, value).in1 - block_.begin());
    }
    return std::nullopt;
  }

 private:
  /// A search matches this many leading bytes of a value, and then compares the rest.
  static constexpr std::size_t kSearchedBytes = 32;

  std::string_view block_;
  std::size_t searched_ = 0;
};

std::optional<ValuePlace> PlaceOfValue(const Block& block, const Change& change,
                                       ValueFinder* finder) {
  const std::size_t length = change.value.size();
  const std::optional<std::size_t> offset =
      length >= kShortestPlaced && block.encoded.size() >= length + kLeastBesidePlaced
          ? finder->Find(change.value)
          : std::nullopt;
  if (!offset) {
    return std::nullopt;
  }
  return ValuePlace{static_cast<std::uint32_t>(*offset), static_cast<std::uint32_t>(length),
                    ChecksumOfValue(change.value), block.header.time, change.author};
}

std::string Encode(const Version& version) {
  char bytes[5 * kMaxVarintBytes];
  char* end = bytes;
  for (const std::uint64_t number :
       {version.slot, std::uint64_t{version.place}, version.revision - version.created,
        version.version, version.lease}) {
    end = PutVarint(number, end);
  }
  if (!version.value) {
    return {bytes, end};
  }
  const ValuePlace& value = *version.value;
  Writer w;
  w.Raw({bytes, end}).U32(value.offset).U32(value.length).U64(value.checksum).U64(value.time);
  return w.Raw(ViewOf(value.author.bytes)).Take();
}

Version Decode(std::string_view bytes, Revision revision) {
  Reader r(bytes);
  Version version;
  version.revision = revision;
  version.slot = r.Varint();
  version.place = static_cast<std::uint32_t>(r.Varint());
  version.created = revision - r.Varint();
  version.version = r.Varint();
  version.lease = r.Varint();
  if (!r.AtEnd()) {
    version.value = ValuePlace{r.U32(), r.U32(), r.U64(), r.U64()};
    auto& author = version.value->author.bytes;
    std::ranges::copy(r.Raw(author.size()), author.begin());
  }
  CAIRN_CHECK(r.AtEnd(), "a version in the index is whole");
  return version;
}

}  // namespace

bool ValuePlace::Fits(std::string_view value) const { return ChecksumOfValue(value) == checksum; }

bool VersionIndex::IsKnown(const Table& table) {
  const std::optional<std::string> position = table.Get(kPositionKey);
  return !position || IsFormatOfIndex(Reader(*position).U8());
}

VersionIndex::VersionIndex(Table* table, std::size_t filter_bits) : table_(table) {
  if (const std::optional<std::string> position = table->Get(kPositionKey)) {
    Reader r(*position);
    const std::uint8_t format = r.U8();
    CAIRN_CHECK(IsFormatOfIndex(format), "the index is of this format");
    slot_ = r.U64();
    hash_ = r.Digest();
    revision_ = r.U64();
    pieces_ = r.AtEnd() ? 0 : r.U32();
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

bool VersionIndex::Note(std::string_view key) {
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

Version VersionIndex::AddChange(const Change& change, Slot slot, std::size_t place,
                                const std::optional<ValuePlace>& value) {
  const std::string newest_key = NewestKey(change.key);
  // Once the table no longer fits in memory, this lookup dominates the cost.
  const std::optional<std::string> newest =
      !change.is_delete && Note(change.key) ? table_->Get(newest_key) : std::nullopt;
  Version version{.revision = change.revision,
                  .slot = slot,
                  .place = static_cast<std::uint32_t>(place),
                  .created = change.revision,
                  .version = change.is_delete ? 0U : 1U,
                  .lease = change.lease,
                  .value = value};
  if (newest) {
    Reader r(*newest);
    const Revision created = r.U64();
    const std::uint64_t count = r.U64();
    version.created = count > 0 ? created : version.created;
    version.version += count;
  }
  Writer w;
  table_->Put(newest_key, w.U64(version.created).U64(version.version).bytes());
  table_->Put(VersionsOf(change.key) + OrderedU64(~change.revision), Encode(version));
  return version;
}

void VersionIndex::Add(const Block& block, const StateMachine& machine) {
  do {
    AddSome(block, machine);
  } while (slot_ < block.slot());
}

void VersionIndex::AddSome(const Block& block, const StateMachine& machine) {
  const Slot slot = block.slot();
  CAIRN_CHECK(slot == slot_ + 1, "blocks are added in order");
  const Changes changes(block, machine.EffectsOf(slot));
  const std::vector<PieceSpan>& pieces = changes.pieces();
  const bool is_last = pieces_ == pieces.size();
  const std::size_t begin = pieces_ == 0 ? 0 : pieces.at(pieces_ - 1).at;
  const std::size_t end = is_last ? changes.all().size() : pieces.at(pieces_).at;
  if (pieces_ == 0 || begin < end) {
    std::string of_block = pieces_ == 0 ? std::string() : table_->Get(BlockKey(slot)).value_or("");
    ValueFinder finder(block.encoded);
    for (std::size_t place = begin; place < end; ++place) {
      const Change& change = changes.all()[place];
      const Version version = AddChange(change, slot, place, PlaceOfValue(block, change, &finder));
      char numbers[2 * kMaxVarintBytes];
      char* const middle = PutVarint(version.revision - version.created, numbers);
      of_block.append(numbers, PutVarint(version.version, middle));
    }
    table_->Put(BlockKey(slot), of_block);
  }
  if (is_last) {
    slot_ = slot;
    hash_ = block.hash;
    revision_ = changes.revision();
    pieces_ = 0;
  } else {
    const std::unique_ptr<const Piece> piece = machine.PieceOf(slot, pieces_);
    for (const Piece::Deleted& deleted : piece->all()) {
      AddChange(pieces[pieces_].Of(deleted.key), slot, changes.all().size() + pieces_);
    }
    ++pieces_;
  }
  SavePosition();
  table_->EndBlock();
}

void VersionIndex::SavePosition() {
  Writer w;
  w.U8(kFormat).U64(slot_).Digest(hash_).U64(revision_);
  table_->Put(kPositionKey, (pieces_ == 0 ? w : w.U32(pieces_)).bytes());
}

void VersionIndex::SaveStage() {
  table_->Put(kStageKey,
              Writer().U64(floor_).U8(static_cast<std::uint8_t>(stage_)).Raw(next_).bytes());
}

Status VersionIndex::Seed(const Base& base, const Hash& block, std::size_t rows) {
  CAIRN_CHECK(slot_ < base.slot && floor_ <= base.slot, "an index is seeded from a base above it");
  if (floor_ != base.slot) {
    slot_ = pieces_ = 0;
    hash_ = {};
    revision_ = 1;
    floor_ = base.slot;
    stage_ = Stage::kClearing;
    next_ = kFirstRow;
    pass_ = {};
  }
  Status status;
  if (stage_ == Stage::kClearing) {
    next_ = EraseSome(table_, next_, kEndOfRows, rows);
    if (next_.empty()) {
      stage_ = Stage::kSeeding;
      next_ = std::string(1, kEntryPrefix);
    }
  } else if (status = AddSomeOf(base, rows); next_.empty()) {
    stage_ = Stage::kSwept;
    slot_ = base.slot;
    hash_ = block;
    revision_ = base.revision;
  }
  SavePosition();
  SaveStage();
  table_->EndBlock();
  return status;
}

Status VersionIndex::AddSomeOf(const Base& base, std::size_t rows) {
  std::string rest;
  std::size_t added = 0;
  std::size_t bytes = 0;
  const auto add = [&](std::string_view row, std::string_view record) {
    if (added++ == rows || bytes >= kSeededBytes) {
      rest = row;
      return false;
    }
    bytes += row.size() + record.size();
    const EntryView entry{row.substr(1), record};
    const RecordHead head = entry.Head();
    Note(entry.key);
    table_->Put(NewestKey(entry.key), Writer().U64(head.created).U64(head.version).bytes());
    table_->Put(VersionsOf(entry.key) + OrderedU64(~head.revision),
                Encode({head.revision, head.slot, 0, head.created, head.version, head.lease}));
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
void VersionIndex::Judge(std::string_view row, std::string_view value,
                         std::vector<std::string>* gone) {
  if (row.front() == 'n') {
    if (Reader(value.substr(sizeof(Revision))).U64() == 0) {
      gone->emplace_back(row);  // AddChange treats a deleted key like a new key.
    }
    return;
  }
  const Version version = Decode(value, ~ParseOrderedU64(row.substr(row.size() - kRevisionBytes)));
  if (version.slot > floor_) {
    return;
  }
  if (pass_.kept.size() == row.size() &&
      pass_.kept.starts_with(row.substr(0, row.size() - kRevisionBytes))) {
    gone->emplace_back(row);
    return;
  }
  if (pass_.is_delete) {
    gone->push_back(pass_.kept);
  }
  pass_.kept = row;
  pass_.is_delete = version.deleted();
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
  std::vector<std::string> gone;
  if (pass_.next < "n") {
    const std::string rest = EraseSome(table_, pass_.next, BlockKey(floor_ + 1), rows);
    pass_.next = rest.empty() ? "n" : rest;
  } else {
    std::string rest;
    std::size_t seen = 0;
    const auto look = [&](std::string_view row, std::string_view value) {
      if (seen++ == rows) {
        rest = row;
        return false;
      }
      Judge(row, value, &gone);
      return true;
    };
    const std::string gave_up =
        table_->ScanSome(pass_.next, kEndOfRows, look, {.most_erased = 4 * rows});
    pass_.next = gave_up.empty() ? rest : gave_up;
  }
  if (pass_.next.empty()) {
    if (pass_.is_delete) {
      gone.push_back(pass_.kept);
    }
    pass_ = {};
    stage_ = Stage::kSwept;
    SaveStage();
  }
  for (const std::string& row : gone) {
    table_->Erase(row);
  }
  table_->EndBlock();
}

std::vector<Age> VersionIndex::AgesIn(Slot slot, const Changes& changes) const {
  const std::optional<std::string> of_block = table_->Get(BlockKey(slot));
  CAIRN_CHECK(of_block.has_value(), "the block was added");
  Reader r(*of_block);
  std::vector<Age> ages;
  ages.reserve(changes.all().size());
  for (const Change& change : changes.all()) {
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
  const std::string prefix = VersionsOf(key);
  table_->Scan(prefix + OrderedU64(~at), After(prefix),
               [&](std::string_view found, std::string_view encoded) {
                 const Revision revision = ~ParseOrderedU64(found.substr(prefix.size()));
                 return visit(Decode(encoded, revision));
               });
}

std::string VersionIndex::VisitAt(std::string_view from, std::string_view to, Revision at,
                                  std::size_t most, const VisitKey& visit) const {
  std::optional<std::string> begin = VersionsOf(from);  // of the next scan
  std::string stopped;
  std::size_t looked = 0;
  std::string prefix;  // of the current key
  std::size_t passed = 0;
  bool is_newest = true;
  bool is_found = false;
  const auto look = [&](std::string_view row, std::string_view encoded) {
    const std::string_view versions = row.substr(0, row.size() - kRevisionBytes);
    if (versions != prefix) {
      if (looked >= most) {
        stopped = KeyOf(versions);
        return false;
      }
      prefix = versions;
      passed = 0;
      is_newest = true;
      is_found = false;
    }
    ++looked;
    const Revision revision = ~ParseOrderedU64(row.substr(versions.size()));
    if (!is_found && revision <= at) {
      is_found = true;
      const Version version = Decode(encoded, revision);
      if (!version.deleted() && !visit(KeyOf(prefix), version, is_newest)) {
        stopped = KeyOf(prefix);
        return false;
      }
    }
    is_newest = false;
    if (++passed < kFewVersions) {
      return true;
    }
    begin = is_found ? After(prefix) : prefix + OrderedU64(~at);
    passed = 0;
    looked += kFewVersions;
    return false;
  };
  const std::string end = to.empty() ? std::string(kEndOfRows) : VersionsOf(to);
  while (const std::optional<std::string> first = std::exchange(begin, std::nullopt)) {
    table_->Scan(*first, end, look);
  }
  return stopped;
}

}  // namespace cairn::kv
