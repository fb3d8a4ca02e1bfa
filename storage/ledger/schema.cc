#include "storage/ledger/schema.h"

#include "core/chain/block_format.h"
#include "core/chain/sha256.h"

namespace cairn::storage {
namespace {

void WriteBallot(Writer& writer, const Ballot& ballot) {
  writer.U64(ballot.round).U32(ballot.node).U64(ballot.incarnation);
}

Ballot ReadBallot(Reader& reader) {
  Ballot ballot;
  ballot.round = reader.U64();
  ballot.node = reader.U32();
  ballot.incarnation = reader.U64();
  return ballot;
}

std::string VersionWords(std::string_view what, unsigned found, unsigned oldest, unsigned newest) {
  return "the " + std::string(what) + " has format version " + std::to_string(found) +
         ", and this program knows " +
         (found > newest     ? "versions up to "
          : oldest == newest ? "only version "
                             : "only versions " + std::to_string(oldest) + " to ") +
         std::to_string(newest);
}

constexpr std::size_t kHoleBytes = 8 + 8 + 32;

/// Checks the record's checksum and version.
Status CheckRecord(const std::string& what, std::string_view bytes, std::uint8_t oldest,
                   std::uint8_t newest) {
  if (bytes.size() <= kChecksumBytes) {
    return Status::Integrity("the " + what + " is too short to be one");
  }
  const std::size_t checked = bytes.size() - kChecksumBytes;
  if (bytes.substr(checked) != Checksum(bytes.substr(0, checked))) {
    return Status::Integrity("the " + what + " does not match its checksum");
  }
  const auto found = static_cast<std::uint8_t>(bytes.front());
  return found >= oldest && found <= newest
             ? Status::Ok()
             : Status::Usage(VersionWords(what, found, oldest, newest));
}

}  // namespace

std::string BlockKey(Slot slot) {
  std::string key(1, 'b');
  return key.append(OrderedU64(slot));
}

std::optional<Slot> SlotOfKey(std::string_view key) {
  if (key.size() != 1 + sizeof(Slot) || key.front() != 'b') {
    return std::nullopt;
  }
  return ParseOrderedU64(key.substr(1));
}

std::string_view HolesKey() { return "f"; }

std::string_view HeadKey() { return "h"; }

std::string EncodeHead(const HeadRecord& record) {
  Writer writer;
  writer.U8(kHeadVersion).Digest(record.genesis);
  writer.U32(record.node).U64(record.incarnation).U64(record.commits);
  WriteRegisters(writer, record.head);
  writer.Digest(record.tip_hash);
  WriteLifecycle(writer, record.lifecycle);
  writer.Raw(Checksum(writer.bytes()));
  return writer.Take();
}

Result<HeadRecord> DecodeHead(std::string_view bytes) {
  if (Status checked = CheckRecord("head record", bytes, kOldestHeadVersion, kHeadVersion);
      !checked.ok()) {
    return checked;
  }
  Reader reader(bytes);
  const std::uint8_t format = reader.U8();
  HeadRecord record;
  record.genesis = reader.Digest();
  record.node = reader.U32();
  record.incarnation = reader.U64();
  record.commits = reader.U64();
  record.head = ReadRegisters(reader);
  record.tip_hash = reader.Digest();
  if (format == kHeadVersion) {
    record.lifecycle = ReadLifecycle(reader);
  }
  if (Status spoken = CheckSpoken(record.lifecycle); reader.ok() && !spoken.ok()) {
    return spoken;
  }
  reader.Raw(kChecksumBytes);
  if (!reader.AtEnd()) {
    return Status::Integrity("the head record has the wrong length");
  }
  return record;
}

std::string MovedHeadMarker() {
  const std::string version(1, static_cast<char>(kMovedHeadVersion));
  return version + Checksum(version);
}

std::string EncodeHoles(const std::vector<replica::Hole>& holes) {
  Writer writer;
  writer.U8(kHolesVersion).U32(static_cast<std::uint32_t>(holes.size()));
  for (const replica::Hole& hole : holes) {
    writer.U64(hole.first).U64(hole.last).Digest(hole.hash);
  }
  writer.Raw(Checksum(writer.bytes()));
  return writer.Take();
}

Result<std::vector<replica::Hole>> DecodeHoles(std::string_view bytes) {
  if (Status checked = CheckRecord("record of holes", bytes, kHolesVersion, kHolesVersion);
      !checked.ok()) {
    return checked;
  }
  Reader reader(bytes);
  reader.U8();
  const std::uint32_t count = reader.U32();
  std::vector<replica::Hole> holes;
  Slot free_from = 1;  // The lowest slot that the next hole may contain.
  while (reader.left() >= kHoleBytes + kChecksumBytes) {
    replica::Hole hole;
    hole.first = reader.U64();
    hole.last = reader.U64();
    hole.hash = reader.Digest();
    if (hole.first < free_from || hole.last < hole.first) {
      return Status::Integrity("the record of holes is not in order");
    }
    free_from = hole.last + 2;
    holes.push_back(hole);
  }
  reader.Raw(kChecksumBytes);
  if (!reader.AtEnd() || holes.size() != count) {
    return Status::Integrity("the record of holes has the wrong length");
  }
  return holes;
}

Result<BlockPtr> DecodeBlockOf(Slot slot, std::string_view encoded, std::shared_ptr<Block> spare) {
  Result<BlockPtr> block = chain::DecodeBlock(encoded, std::move(spare));
  if (block.ok() && block.value()->slot() != slot) {
    return Status::Integrity("the block of slot " + std::to_string(block.value()->slot()) +
                             " is in its place");
  }
  return block;
}

Result<BlockPtr> DecodeBlockRecord(std::string_view bytes, Slot slot,
                                   std::shared_ptr<Block> spare) {
  if (bytes.empty()) {
    return Status::Integrity("the block record is empty");
  }
  const auto version = static_cast<std::uint8_t>(bytes.front());
  if (version > kBlockRecordVersion) {
    return Status::Integrity(
        VersionWords("block record", version, kBlockRecordVersion, kBlockRecordVersion));
  }
  if (version != kBlockRecordVersion) {
    return Status::Integrity("the block record has the unknown version " + std::to_string(version));
  }
  return DecodeBlockOf(slot, bytes.substr(1), std::move(spare));
}

Result<HeaderFacts> HeaderOfRecord(std::string_view bytes) {
  Reader record(bytes);
  const std::uint8_t version = record.U8();
  const std::string_view header = record.Raw(chain::kHeaderBytes);
  if (!record.ok() || (version != kBlockRecordVersion && version != kLocationVersion)) {
    return Status::Integrity("the block record has no header");
  }
  Reader fields(header);
  fields.U32();  // version
  fields.U64();  // slot
  return HeaderFacts{chain::Sha256(header), fields.Digest()};
}

void WriteRegisters(Writer& writer, const replica::LedgerHead& head) {
  WriteBallot(writer, head.promised);
  WriteBallot(writer, head.accepted);
  writer.U64(head.tip).U64(head.decided);
}

replica::LedgerHead ReadRegisters(Reader& reader) {
  replica::LedgerHead head;
  head.promised = ReadBallot(reader);
  head.accepted = ReadBallot(reader);
  head.tip = reader.U64();
  head.decided = reader.U64();
  return head;
}

void WriteLifecycle(Writer& writer, const Lifecycle& lifecycle) {
  writer.U32(lifecycle.version).U64(lifecycle.base).Digest(lifecycle.digest);
  writer.Digest(lifecycle.era).U64(lifecycle.erased);
}

Lifecycle ReadLifecycle(Reader& reader) {
  Lifecycle lifecycle;
  lifecycle.version = reader.U32();
  lifecycle.base = reader.U64();
  lifecycle.digest = reader.Digest();
  lifecycle.era = reader.Digest();
  lifecycle.erased = reader.U64();
  return lifecycle;
}

Status CheckSpoken(const Lifecycle& lifecycle) {
  return lifecycle.version <= kNewestVersion
             ? Status::Ok()
             : Status::Usage(
                   "it has blocks of cluster version " + std::to_string(lifecycle.version) +
                   ", and this program runs versions up to " + std::to_string(kNewestVersion));
}

std::string Checksum(std::string_view bytes) {
  const Hash digest = chain::Sha256(bytes);
  return {digest.bytes.begin(), digest.bytes.begin() + kChecksumBytes};
}

std::string Describe(std::uint64_t commits, const replica::LedgerHead& head) {
  return "commit " + std::to_string(commits) + ", promised " + head.promised.ToString() +
         ", accepted " + head.accepted.ToString() + ", tip " + std::to_string(head.tip) +
         ", decided " + std::to_string(head.decided);
}

}  // namespace cairn::storage
