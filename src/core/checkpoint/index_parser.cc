#include "core/checkpoint/index_parser.h"

#include <memory>
#include <string>
#include <utility>

#include "base/common/coding.h"

namespace cairn::checkpoint {
namespace {

/// An entry's bytes besides its key: the key's length, the part's hash and the part's length.
constexpr std::size_t kEntryBytesButTheKey = 4 + sizeof(Hash::bytes) + 4;
/// The size of one row with a one-byte key.
constexpr std::size_t kLeastPartBytes = 3 * 4 + 1 + 1;

Status WrongIndex(std::string_view how) {
  return Status::Integrity("the index of a checkpoint " + std::string(how));
}

}  // namespace

IndexParser::IndexParser(std::uint64_t bytes) : bytes_(bytes) {
  index_.offset_ = kFileStart.size();
  digest_.Add(kFileStart.substr(0, kFileStart.size() - 1));
}

Status IndexParser::Add(std::string_view piece) {
  if (bytes_ > kMaxIndexBytes || piece.size() > bytes_ - added()) {
    return WrongIndex("is too large");
  }
  index_.bytes_.append(piece);
  const std::size_t from = at_;
  Status status = count_ == 0 ? ReadStart() : Status::Ok();
  status = status.ok() ? ReadKeys() : status;
  digest_.Add(std::string_view(index_.bytes_).substr(from, at_ - from));
  return status.ok() && index_.parts() == count_ ? ReadLengths() : status;
}

Status IndexParser::ReadStart() {
  if (added() < kIndexStartBytes) {
    return Status::Ok();
  }
  Reader r(index_.bytes_);
  index_.version_ = r.U32();
  index_.slot_ = r.U64();
  const std::uint64_t count = r.U32();
  const std::uint64_t rest = bytes_ - kIndexStartBytes;
  if (index_.version_ < kFirstVersion || count == 0 || rest < count * (kEntryBytesButTheKey + 1) ||
      rest > count * (kEntryBytesButTheKey + kMaxRowKeyBytes)) {
    return WrongIndex("names no version, or a number of parts that does not fit its length");
  }
  // Reserving avoids later copies, and a page uses no memory until its bytes arrive.
  index_.bytes_.reserve(bytes_);
  index_.entries_.reserve(count);
  count_ = count;
  at_ = kIndexStartBytes;
  return Status::Ok();
}

Status IndexParser::ReadKeys() {
  std::vector<Index::Entry>& entries = index_.entries_;
  while (entries.size() < count_) {
    Reader r(std::string_view(index_.bytes_).substr(at_));
    const std::uint32_t length = r.U32();
    if (r.ok() && (length == 0 || length > kMaxRowKeyBytes)) {
      return WrongIndex("has a key that is empty or too long");
    }
    const std::string_view key = r.Raw(length);
    r.Digest();
    if (!r.ok()) {
      break;
    }
    if (!entries.empty() && key <= index_.KeyOf(entries.back())) {
      return WrongIndex("has a key that is out of order");
    }
    entries.push_back({.at = static_cast<std::uint32_t>(at_)});
    at_ = added() - r.left();
  }
  return Status::Ok();
}

Status IndexParser::ReadLengths() {
  for (; measured_ < count_ && added() - at_ >= sizeof(std::uint32_t);
       at_ += sizeof(std::uint32_t)) {
    Index::Entry& entry = index_.entries_[measured_++];
    entry.offset = index_.offset_;
    entry.length = Reader(std::string_view(index_.bytes_).substr(at_)).U32();
    if (entry.length < (measured_ == count_ ? kLeastPartBytes : kFullPartBytes) ||
        entry.length > kMaxPartBytes) {
      return WrongIndex("has a length that no part can have");
    }
    index_.offset_ += entry.length;
  }
  return Status::Ok();
}

Result<IndexPtr> IndexParser::Finish() {
  if (count_ == 0 || measured_ < count_ || at_ != bytes_) {
    return WrongIndex("is cut off, or has bytes after its end");
  }
  index_.digest_ = digest_.Finish();
  return std::make_shared<const Index>(std::move(index_));
}

Result<IndexPtr> ParseIndex(std::string_view bytes) {
  IndexParser parser(bytes.size());
  const Status added = parser.Add(bytes);
  return added.ok() ? parser.Finish() : added;
}

}  // namespace cairn::checkpoint
