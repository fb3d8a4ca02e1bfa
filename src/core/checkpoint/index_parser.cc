#include "core/checkpoint/index_parser.h"

#include <memory>
#include <string>
#include <utility>

#include "base/common/coding.h"

namespace cairn::checkpoint {
namespace {

/// An entry's bytes besides its key: the key's length, the part's hash and the part's length.
constexpr std::size_t kEntryOverheadBytes = 4 + sizeof(Hash::bytes) + 4;
/// The size of one row with a one-byte key.
constexpr std::size_t kMinPartBytes = 3 * 4 + 1 + 1;

Status CorruptIndexError(std::string_view how) {
  return Status::Integrity("the index of a checkpoint " + std::string(how));
}

}  // namespace

IndexParser::IndexParser(std::uint64_t total_bytes) : total_bytes_(total_bytes) {
  index_.offset_ = kFileHeader.size();
  digest_.Add(kFileHeader.substr(0, kFileHeader.size() - 1));
}

Status IndexParser::Add(std::string_view chunk) {
  if (total_bytes_ > kMaxIndexBytes || chunk.size() > total_bytes_ - bytes_added()) {
    return CorruptIndexError("is too large");
  }
  index_.bytes_.append(chunk);
  const std::size_t from = offset_;
  Status status = part_count_ == 0 ? ParseHeader() : Status::Ok();
  status = status.ok() ? ParseKeys() : status;
  digest_.Add(std::string_view(index_.bytes_).substr(from, offset_ - from));
  return status.ok() && index_.part_count() == part_count_ ? ParseLengths() : status;
}

Status IndexParser::ParseHeader() {
  if (bytes_added() < kIndexHeaderBytes) {
    return Status::Ok();
  }
  Reader r(index_.bytes_);
  index_.version_ = r.U32();
  index_.slot_ = r.U64();
  const std::uint64_t count = r.U32();
  const std::uint64_t rest = total_bytes_ - kIndexHeaderBytes;
  if (index_.version_ < kFirstVersion || count == 0 || rest < count * (kEntryOverheadBytes + 1) ||
      rest > count * (kEntryOverheadBytes + kMaxRowKeyBytes)) {
    return CorruptIndexError("names no version, or a number of parts that does not fit its length");
  }
  // Reserving avoids later copies, and a page uses no memory until its bytes arrive.
  index_.bytes_.reserve(total_bytes_);
  index_.entries_.reserve(count);
  part_count_ = count;
  offset_ = kIndexHeaderBytes;
  return Status::Ok();
}

Status IndexParser::ParseKeys() {
  std::vector<Index::Entry>& entries = index_.entries_;
  while (entries.size() < part_count_) {
    Reader r(std::string_view(index_.bytes_).substr(offset_));
    const std::uint32_t length = r.U32();
    if (r.ok() && (length == 0 || length > kMaxRowKeyBytes)) {
      return CorruptIndexError("has a key that is empty or too long");
    }
    const std::string_view key = r.Raw(length);
    r.Digest();
    if (!r.ok()) {
      break;
    }
    if (!entries.empty() && key <= index_.EntryKey(entries.back())) {
      return CorruptIndexError("has a key that is out of order");
    }
    entries.push_back({.key_offset = static_cast<std::uint32_t>(offset_)});
    offset_ = bytes_added() - r.left();
  }
  return Status::Ok();
}

Status IndexParser::ParseLengths() {
  for (; lengths_parsed_ < part_count_ && bytes_added() - offset_ >= sizeof(std::uint32_t);
       offset_ += sizeof(std::uint32_t)) {
    Index::Entry& entry = index_.entries_[lengths_parsed_++];
    entry.offset = index_.offset_;
    entry.length = Reader(std::string_view(index_.bytes_).substr(offset_)).U32();
    if (entry.length < (lengths_parsed_ == part_count_ ? kMinPartBytes : kFullPartBytes) ||
        entry.length > kMaxPartBytes) {
      return CorruptIndexError("has a length that no part can have");
    }
    index_.offset_ += entry.length;
  }
  return Status::Ok();
}

Result<IndexPtr> IndexParser::Finish() {
  if (part_count_ == 0 || lengths_parsed_ < part_count_ || offset_ != total_bytes_) {
    return CorruptIndexError("is cut off, or has bytes after its end");
  }
  index_.digest_ = digest_.Finish();
  return std::make_shared<const Index>(std::move(index_));
}

Result<IndexPtr> ParseIndex(std::string_view bytes) {
  IndexParser parser(bytes.size());
  const Status status = parser.Add(bytes);
  return status.ok() ? parser.Finish() : status;
}

}  // namespace cairn::checkpoint
