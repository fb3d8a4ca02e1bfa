#include "kv/version_index.h"

#include <limits>

#include "common/check.h"
#include "common/coding.h"

namespace cairn::kv {
namespace {

constexpr std::uint8_t kFormat = 2;
constexpr std::string_view kPositionKey = "a";

std::string NewestKey(std::string_view key) { return "n" + std::string(key); }
std::string BlockKey(Slot slot) { return "b" + OrderedU64(slot); }

/// The beginning of the keys of all versions of `key`.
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

std::string Encode(const Version& version) {
  char bytes[5 * kMaxVarintBytes];
  char* end = bytes;
  for (const std::uint64_t number :
       {version.slot, std::uint64_t{version.place}, version.revision - version.created,
        version.version, version.lease}) {
    end = PutVarint(number, end);
  }
  return {bytes, end};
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
  CAIRN_CHECK(r.AtEnd(), "a version in the index is whole");
  return version;
}

}  // namespace

bool VersionIndex::IsKnown(const Table& table) {
  const std::optional<std::string> position = table.Get(kPositionKey);
  return !position || (!position->empty() && position->front() == static_cast<char>(kFormat));
}

VersionIndex::VersionIndex(Table* table) : table_(table) {
  if (const std::optional<std::string> position = table->Get(kPositionKey)) {
    Reader r(*position);
    CAIRN_CHECK(r.U8() == kFormat, "the index is of this format");
    slot_ = r.U64();
    hash_ = r.Digest();
    revision_ = r.U64();
    CAIRN_CHECK(r.AtEnd(), "the index says where it stands");
  }
}

void VersionIndex::Add(const Block& block, const Changes& changes) {
  CAIRN_CHECK(block.slot() == slot_ + 1, "blocks are added in order");
  std::uint32_t place = 0;
  std::string of_block;
  for (const Change& change : changes.all()) {
    const std::string newest_key = NewestKey(change.key);
    const std::optional<std::string> newest = table_->Get(newest_key);
    Version version{.revision = change.revision,
                    .slot = block.slot(),
                    .place = place++,
                    .created = change.revision,
                    .version = change.is_delete ? 0U : 1U,
                    .lease = change.lease};
    if (newest && !change.is_delete) {
      Reader r(*newest);
      const Revision created = r.U64();
      const std::uint64_t count = r.U64();
      version.created = count > 0 ? created : version.created;
      version.version += count;
    }
    Writer w;
    table_->Put(newest_key, w.U64(version.created).U64(version.version).bytes());
    const std::string encoded = Encode(version);
    table_->Put(VersionsOf(change.key) + OrderedU64(~change.revision), encoded);
    char numbers[2 * kMaxVarintBytes];
    char* const end = PutVarint(version.revision - version.created, numbers);
    of_block.append(numbers, PutVarint(version.version, end));
  }
  table_->Put(BlockKey(block.slot()), of_block);
  slot_ = block.slot();
  hash_ = block.hash;
  revision_ = changes.revision();
  Writer w;
  table_->Put(kPositionKey, w.U8(kFormat).U64(slot_).Digest(hash_).U64(revision_).bytes());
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
  table_->Scan(prefix + OrderedU64(~at), prefix + std::string(9, '\xff'),
               [&](std::string_view found, std::string_view encoded) {
                 const Revision revision = ~ParseOrderedU64(found.substr(prefix.size()));
                 return visit(Decode(encoded, revision));
               });
}

std::string VersionIndex::VisitDeleted(std::string_view from, std::string_view to, Revision at,
                                       std::size_t most,
                                       const std::function<void(std::string_view)>& visit) const {
  std::string stopped;
  table_->Scan(NewestKey(from), to.empty() ? "o" : NewestKey(to),
               [&](std::string_view key, std::string_view newest) {
                 if (most-- == 0) {
                   stopped = key.substr(1);
                   return false;
                 }
                 Reader r(newest);
                 const Revision since = r.U64();
                 if (r.U64() == 0 && since > at) {
                   visit(key.substr(1));
                 }
                 return true;
               });
  return stopped;
}

}  // namespace cairn::kv
