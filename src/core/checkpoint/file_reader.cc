#include "core/checkpoint/file_reader.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/common/coding.h"
#include "base/common/return_if_error.h"
#include "core/checkpoint/index_parser.h"

namespace cairn::checkpoint {
namespace {

Result<std::string> ReadExactly(const ReadAt& read, std::uint64_t offset, std::size_t length) {
  Result<std::string> bytes = read(offset, length);
  return !bytes.ok() || bytes->size() == length ? std::move(bytes)
                                                : Status::Integrity("a checkpoint is cut off");
}

/// Checks an index's offset and length against the part count in its header, so that a damaged
/// offset can't cause most of the file to be read into memory.
bool IsPlausibleIndex(std::string_view start, std::uint64_t offset, std::uint64_t length) {
  Reader r(start);
  r.U32();
  r.U64();
  const std::uint64_t count = r.U32();
  return count <= offset / kFullPartBytes + 1 &&
         offset <= kFileHeader.size() + count * kMaxPartBytes &&
         length <= kIndexHeaderBytes + count * (4 + kMaxRowKeyBytes + 32 + 4) &&
         length <= kMaxIndexBytes;
}

}  // namespace

Result<IndexPtr> ReadIndex(std::uint64_t size, const ReadAt& read) {
  if (size < kFileHeader.size() + kIndexHeaderBytes + kFooterBytes) {
    return Status::Integrity("a checkpoint is cut off");
  }
  const Result<std::string> start = ReadExactly(read, 0, kFileHeader.size());
  CAIRN_RETURN_IF_ERROR(start.status());
  if (start.value() != kFileHeader) {
    return Status::Integrity("the file does not begin as a checkpoint does");
  }
  const std::uint64_t footer_offset = size - kFooterBytes;
  const Result<std::string> end = ReadExactly(read, footer_offset, kFooterBytes);
  CAIRN_RETURN_IF_ERROR(end.status());
  Status bad_offset = Status::Integrity("the end of a checkpoint does not lead to its index");
  const std::uint64_t offset = Reader(end.value()).U64();
  if (offset > footer_offset - kIndexHeaderBytes) {
    return bad_offset;
  }
  Result<std::string> bytes = ReadExactly(read, offset, kIndexHeaderBytes);
  if (bytes.ok()) {
    bytes = IsPlausibleIndex(bytes.value(), offset, footer_offset - offset)
                ? ReadExactly(read, offset, static_cast<std::size_t>(footer_offset - offset))
                : bad_offset;
  }
  CAIRN_RETURN_IF_ERROR(bytes.status());
  Result<IndexPtr> index = ParseIndex(bytes.value());
  if (index.ok() && index.value()->offset() != offset) {
    return Status::Integrity("the lengths of the parts of a checkpoint do not add up");
  }
  return index;
}

FileReader::FileReader(IndexPtr index, ReadAt read, DamageCallback on_damage)
    : index_(std::move(index)), read_(std::move(read)), on_damage_(std::move(on_damage)) {}

Result<FileReader> FileReader::FromString(std::string file) {
  const auto bytes = std::make_shared<const std::string>(std::move(file));
  ReadAt read = [bytes](std::uint64_t offset, std::size_t length) -> Result<std::string> {
    return bytes->substr(std::min<std::uint64_t>(offset, bytes->size()), length);
  };
  Result<IndexPtr> index = ReadIndex(bytes->size(), read);
  CAIRN_RETURN_IF_ERROR(index.status());
  return FileReader(std::move(index).value(), std::move(read));
}

Result<std::vector<Row>> FileReader::LoadPart(std::size_t part, std::string* bytes) const {
  Result<std::string> read = read_(index_->PartOffset(part), index_->PartLength(part));
  CAIRN_RETURN_IF_ERROR(read.status());
  *bytes = std::move(read).value();
  Result<std::vector<Row>> rows = index_->VerifyPart(part, *bytes);
  if (!rows.ok() && on_damage_) {
    on_damage_(part);
  }
  return rows;
}

Result<std::string> FileReader::ReadPart(std::size_t part) const {
  if (part >= index_->part_count()) {
    return Status::NotFound("the checkpoint at slot " + std::to_string(index_->slot()) +
                            " has no part " + std::to_string(part));
  }
  std::string bytes;
  const Status status = LoadPart(part, &bytes).status();
  return status.ok() ? Result<std::string>(std::move(bytes)) : status;
}

Status FileReader::Scan(std::string_view from, std::string_view to, const Visitor& visit) const {
  const auto wanted = [to](std::string_view key) { return to.empty() || key < to; };
  std::string bytes;
  for (std::size_t part = index_->FindPart(from);
       part < index_->part_count() && wanted(index_->FirstKey(part)); ++part) {
    const Result<std::vector<Row>> rows = LoadPart(part, &bytes);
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
