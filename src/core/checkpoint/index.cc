#include "core/checkpoint/index.h"

#include <algorithm>

#include "base/common/coding.h"

namespace cairn::checkpoint {

Status Index::CheckSlotAndDigest(Slot slot, const Hash& digest) const {
  if (slot == slot_ && digest == digest_) {
    return Status::Ok();
  }
  return Status::Integrity("the index of a checkpoint has slot " + std::to_string(slot_) +
                           " and digest " + digest_.Hex() + ", not slot " + std::to_string(slot) +
                           " and digest " + digest.Hex());
}

std::string_view Index::EntryKey(const Entry& entry) const {
  return Reader(std::string_view(bytes_).substr(entry.key_offset)).String();
}

std::string_view Index::FirstKey(std::size_t part) const { return EntryKey(entries_.at(part)); }

Hash Index::PartHash(std::size_t part) const {
  Reader r(std::string_view(bytes_).substr(entries_.at(part).key_offset));
  r.String();
  return r.Digest();
}

std::size_t Index::FindPart(std::string_view key) const {
  const auto next =
      std::partition_point(entries_.begin() + 1, entries_.end(),
                           [&](const Entry& entry) { return EntryKey(entry) <= key; });
  return static_cast<std::size_t>(next - entries_.begin()) - 1;
}

std::string Index::EncodeFooter() const { return Writer().U64(offset_).Take(); }

Result<std::vector<Row>> Index::VerifyPart(std::size_t part, std::string_view bytes) const {
  const auto corrupt = [&](const std::string& how) {
    return Status::Integrity("part " + std::to_string(part) + " of the checkpoint at slot " +
                             std::to_string(slot_) + " is damaged: " + how);
  };
  if (part >= part_count()) {
    return corrupt("the index has no such part");
  }
  if (bytes.size() != PartLength(part)) {
    return corrupt("it has " + std::to_string(bytes.size()) + " bytes, not " +
                   std::to_string(PartLength(part)));
  }
  Result<std::vector<Row>> rows = ParsePart(bytes);
  if (!rows.ok()) {
    return corrupt(rows.status().message());
  }
  std::size_t payload_bytes = 0;
  for (const Row& row : rows.value()) {
    if (row.erased) {  // The hash would fit, and the zeros would pass for the value.
      return corrupt("a value is erased");
    }
    payload_bytes += row.bytes();
  }
  if (ComputePartHash(rows.value()) != PartHash(part)) {
    return corrupt("its hash is wrong");
  }
  if (rows->front().key != FirstKey(part) ||
      (part + 1 < part_count() &&
       (payload_bytes < kFullPartBytes || rows->back().key >= FirstKey(part + 1)))) {
    return corrupt("it does not begin and end where it must");
  }
  return rows;
}

}  // namespace cairn::checkpoint
