#include "checkpoint/index.h"

#include <algorithm>
#include <utility>

#include "chain/sha256.h"
#include "common/coding.h"

namespace cairn::checkpoint {
namespace {

/// A first key of one byte, its length, a hash and the length of the part.
constexpr std::size_t kLeastEntryBytes = 4 + 1 + 32 + 4;
/// One row with a key of one byte.
constexpr std::size_t kLeastPartBytes = 3 * 4 + 1 + 1;

Status WrongIndex(std::string_view how) {
  return Status::Integrity("the index of a checkpoint " + std::string(how));
}

}  // namespace

Result<IndexPtr> Index::Parse(std::string bytes) {
  if (bytes.size() > kMaxIndexBytes) {
    return WrongIndex("is too large");
  }
  Index index;
  Reader r(bytes);
  index.version_ = r.U32();
  index.slot_ = r.U64();
  const std::uint32_t count = r.U32();
  if (index.version_ < kFirstVersion || count == 0 || count > r.left() / kLeastEntryBytes) {
    return WrongIndex("is cut off, or names no version or no part");
  }
  index.entries_.resize(count);
  std::string_view before;
  for (Entry& entry : index.entries_) {
    entry.at = static_cast<std::uint32_t>(bytes.size() - r.left());
    const std::string_view key = r.String();
    r.Digest();
    if (!r.ok() || key <= before || key.size() > kMaxRowKeyBytes) {
      return WrongIndex("has a key that is cut off, too long or out of order");
    }
    before = key;
  }
  const std::string_view covered = std::string_view(bytes).substr(0, bytes.size() - r.left());
  index.offset_ = kFileStart.size();
  for (Entry& entry : index.entries_) {
    entry.offset = index.offset_;
    entry.length = r.U32();
    const bool last = &entry == &index.entries_.back();
    if (entry.length < (last ? kLeastPartBytes : kFullPartBytes) || entry.length > kMaxPartBytes) {
      return WrongIndex("has a length that no part can have");
    }
    index.offset_ += entry.length;
  }
  if (!r.AtEnd()) {
    return WrongIndex("has lengths that do not add up");
  }
  index.digest_ = chain::Sha256({kFileStart.substr(0, kFileStart.size() - 1), covered});
  index.bytes_ = std::move(bytes);
  return std::make_shared<const Index>(std::move(index));
}

Result<IndexPtr> Index::Parse(std::string bytes, Slot slot, const Hash& digest) {
  Result<IndexPtr> index = Parse(std::move(bytes));
  if (!index.ok()) {
    return index;
  }
  const Status same = index.value()->Expect(slot, digest);
  return same.ok() ? std::move(index) : same;
}

Status Index::Expect(Slot slot, const Hash& digest) const {
  if (slot == slot_ && digest == digest_) {
    return Status::Ok();
  }
  return WrongIndex("has slot " + std::to_string(slot_) + " and digest " + digest_.Hex() +
                    ", not slot " + std::to_string(slot) + " and digest " + digest.Hex());
}

std::string_view Index::KeyOf(const Entry& entry) const {
  return Reader(std::string_view(bytes_).substr(entry.at)).String();
}

std::string_view Index::FirstKey(std::size_t part) const { return KeyOf(entries_.at(part)); }

Hash Index::HashOf(std::size_t part) const {
  Reader r(std::string_view(bytes_).substr(entries_.at(part).at));
  r.String();
  return r.Digest();
}

std::size_t Index::PartOf(std::string_view key) const {
  const auto behind = std::partition_point(entries_.begin() + 1, entries_.end(),
                                           [&](const Entry& entry) { return KeyOf(entry) <= key; });
  return static_cast<std::size_t>(behind - entries_.begin()) - 1;
}

std::string Index::FileEnd() const { return Writer().U64(offset_).Take(); }

Result<std::vector<Row>> Index::Open(std::size_t part, std::string_view bytes) const {
  const auto wrong = [&](const std::string& how) {
    return Status::Integrity("part " + std::to_string(part) + " of the checkpoint at slot " +
                             std::to_string(slot_) + " is damaged: " + how);
  };
  if (part >= parts()) {
    return wrong("the index has no such part");
  }
  if (bytes.size() != LengthOf(part)) {
    return wrong("it has " + std::to_string(bytes.size()) + " bytes, not " +
                 std::to_string(LengthOf(part)));
  }
  Result<std::vector<Row>> rows = ParsePart(bytes);
  if (!rows.ok()) {
    return wrong(rows.status().message());
  }
  std::size_t filled = 0;
  for (const Row& row : rows.value()) {
    if (row.erased) {  // The hash would fit, and the zeros would pass for the value.
      return wrong("a value is erased");
    }
    filled += row.bytes();
  }
  if (HashOfPart(rows.value()) != HashOf(part)) {
    return wrong("its hash is wrong");
  }
  if (rows->front().key != FirstKey(part) ||
      (part + 1 < parts() && (filled < kFullPartBytes || rows->back().key >= FirstKey(part + 1)))) {
    return wrong("it does not begin and end where it must");
  }
  return rows;
}

}  // namespace cairn::checkpoint
