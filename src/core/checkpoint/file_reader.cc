#include "core/checkpoint/file_reader.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/common/coding.h"
#include "base/common/return_if_error.h"
#include "core/checkpoint/index_parser.h"

namespace cairn::checkpoint {
namespace {

Result<std::string> ReadWhole(const ReadAt& read, std::uint64_t offset, std::size_t length) {
  Result<std::string> bytes = read(offset, length);
  return !bytes.ok() || bytes->size() == length ? std::move(bytes)
                                                : Status::Integrity("a checkpoint is cut off");
}

/// Checks an index's offset and length against the part count in its header, so that a damaged
/// offset can't cause most of the file to be read into memory.
bool CanBeIndex(std::string_view start, std::uint64_t offset, std::uint64_t length) {
  Reader r(start);
  r.U32();
  r.U64();
  const std::uint64_t count = r.U32();
  return count <= offset / kFullPartBytes + 1 &&
         offset <= kFileStart.size() + count * kMaxPartBytes &&
         length <= kIndexStartBytes + count * (4 + kMaxRowKeyBytes + 32 + 4) &&
         length <= kMaxIndexBytes;
}

}  // namespace

Result<IndexPtr> ReadIndex(std::uint64_t size, const ReadAt& read) {
  if (size < kFileStart.size() + kIndexStartBytes + kFileEndBytes) {
    return Status::Integrity("a checkpoint is cut off");
  }
  const Result<std::string> start = ReadWhole(read, 0, kFileStart.size());
  CAIRN_RETURN_IF_ERROR(start.status());
  if (start.value() != kFileStart) {
    return Status::Integrity("the file does not begin as a checkpoint does");
  }
  const std::uint64_t behind = size - kFileEndBytes;
  const Result<std::string> end = ReadWhole(read, behind, kFileEndBytes);
  CAIRN_RETURN_IF_ERROR(end.status());
  Status misplaced = Status::Integrity("the end of a checkpoint does not lead to its index");
  const std::uint64_t offset = Reader(end.value()).U64();
  if (offset > behind - kIndexStartBytes) {
    return misplaced;
  }
  Result<std::string> bytes = ReadWhole(read, offset, kIndexStartBytes);
  if (bytes.ok()) {
    bytes = CanBeIndex(bytes.value(), offset, behind - offset)
                ? ReadWhole(read, offset, static_cast<std::size_t>(behind - offset))
                : misplaced;
  }
  CAIRN_RETURN_IF_ERROR(bytes.status());
  Result<IndexPtr> index = ParseIndex(bytes.value());
  if (index.ok() && index.value()->offset() != offset) {
    return Status::Integrity("the lengths of the parts of a checkpoint do not add up");
  }
  return index;
}

FileReader::FileReader(IndexPtr index, ReadAt read, OnDamage on_damage)
    : index_(std::move(index)), read_(std::move(read)), on_damage_(std::move(on_damage)) {}

Result<FileReader> FileReader::Of(std::string file) {
  const auto bytes = std::make_shared<const std::string>(std::move(file));
  ReadAt read = [bytes](std::uint64_t offset, std::size_t length) -> Result<std::string> {
    return bytes->substr(std::min<std::uint64_t>(offset, bytes->size()), length);
  };
  Result<IndexPtr> index = ReadIndex(bytes->size(), read);
  CAIRN_RETURN_IF_ERROR(index.status());
  return FileReader(std::move(index).value(), std::move(read));
}

Result<std::vector<Row>> FileReader::Load(std::size_t part, std::string* bytes) const {
  Result<std::string> read = read_(index_->OffsetOf(part), index_->LengthOf(part));
  CAIRN_RETURN_IF_ERROR(read.status());
  *bytes = std::move(read).value();
  Result<std::vector<Row>> rows = index_->Open(part, *bytes);
  if (!rows.ok() && on_damage_) {
    on_damage_(part);
  }
  return rows;
}

Result<std::string> FileReader::ReadPart(std::size_t part) const {
  if (part >= index_->parts()) {
    return Status::NotFound("the checkpoint at slot " + std::to_string(index_->slot()) +
                            " has no part " + std::to_string(part));
  }
  std::string bytes;
  const Status status = Load(part, &bytes).status();
  return status.ok() ? Result<std::string>(std::move(bytes)) : status;
}

Status FileReader::Scan(std::string_view from, std::string_view to, const Visit& visit) const {
  const auto wanted = [to](std::string_view key) { return to.empty() || key < to; };
  std::string bytes;
  for (std::size_t part = index_->PartOf(from);
       part < index_->parts() && wanted(index_->FirstKey(part)); ++part) {
    const Result<std::vector<Row>> rows = Load(part, &bytes);
    CAIRN_RETURN_IF_ERROR(rows.status());
    for (const Row& row : rows.value()) {
      if (row.key >= from && (!wanted(row.key) || !visit(row))) {
        return Status::Ok();
      }
    }
  }
  return Status::Ok();
}

Result<FoundRow> FileReader::Find(std::string_view key) const {
  std::optional<FoundRow> found;
  const Status status = Scan(key, std::string(key) + '\0', [&found](const Row& row) {
    found = FoundRow{std::string(row.head), std::string(row.value)};
    return false;
  });
  if (found) {
    return std::move(*found);
  }
  return status.ok() ? Status::NotFound("the checkpoint at slot " + std::to_string(index_->slot()) +
                                        " has no such row")
                     : status;
}

}  // namespace cairn::checkpoint
