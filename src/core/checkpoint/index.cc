#include "core/checkpoint/index.h"

#include <algorithm>

#include "base/common/coding.h"

namespace cairn::checkpoint {

Status Index::Expect(Slot slot, const Hash& digest) const {
  if (slot == slot_ && digest == digest_) {
    return Status::Ok();
  }
  return Status::Integrity("the index of a checkpoint has slot " + std::to_string(slot_) +
                           " and digest " + digest_.Hex() + ", not slot " + std::to_string(slot) +
                           " and digest " + digest.Hex());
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
