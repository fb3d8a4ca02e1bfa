#include "storage/ledger/large_blocks.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>
#include <vector>

#include "chain/block_format.h"
#include "common/coding.h"
#include "common/limits.h"
#include "storage/files/rocks.h"

namespace cairn::storage {
namespace {

constexpr std::string_view kEnding = ".blocks";
constexpr std::size_t kDigits = 6;
constexpr std::size_t kSmallestBlock = std::size_t{32} << 10;
constexpr std::size_t kSmallestMean = std::size_t{2} << 10;
constexpr std::uint64_t kFileBytes = std::uint64_t{64} << 20;

struct Place {
  std::uint32_t file = 0;
  std::uint64_t offset = 0;
  std::uint32_t length = 0;
};

std::optional<Place> ParsePlace(std::string_view record) {
  Reader r(record);
  r.U8();
  r.Raw(chain::kHeaderBytes);
  const Place place = {r.U32(), r.U64(), r.U32()};
  return r.AtEnd() && place.length <= kMaxEncodedBlockBytes ? std::optional(place) : std::nullopt;
}

}  // namespace

bool LargeBlocks::Takes(const Block& block) {
  return block.encoded.size() >= kSmallestBlock &&
         block.encoded.size() >= block.requests.size() * kSmallestMean;
}

std::string LargeBlocks::PathOf(std::uint32_t number) const {
  std::string digits = std::to_string(number);
  digits.insert(0, kDigits - std::min(kDigits, digits.size()), '0');
  return path_ + "/" + digits.append(kEnding);
}

rocksdb::Status LargeBlocks::List(std::set<std::uint32_t>* numbers) const {
  std::vector<std::string> names;
  rocksdb::Status status = env_->GetChildren(path_, &names);
  for (const std::string& name : names) {
    std::uint32_t number = 0;
    std::from_chars(name.data(), name.data() + name.size(), number);
    if (PathOf(number) == path_ + "/" + name) {
      numbers->insert(number);
    }
  }
  return status;
}

rocksdb::Status LargeBlocks::Delete(std::uint32_t number) const {
  return env_->DeleteFile(PathOf(number));
}

rocksdb::Status LargeBlocks::FindLastNumber() {
  std::set<std::uint32_t> numbers;
  rocksdb::Status status = number_ == 0 ? List(&numbers) : rocksdb::Status::OK();
  if (status.ok() && !numbers.empty()) {
    number_ = *numbers.rbegin();
  }
  return status;
}

std::uint32_t LargeBlocks::EndFile() {
  file_.reset();
  return FindLastNumber().ok() ? number_ : 0;
}

rocksdb::Status LargeBlocks::BeginFile() {
  if (rocksdb::Status found = FindLastNumber(); !found.ok()) {
    return found;
  }
  ++number_;
  end_ = 0;
  rocksdb::Status status = env_->NewWritableFile(PathOf(number_), &file_, rocksdb::EnvOptions());
  std::unique_ptr<rocksdb::Directory> directory;
  status = status.ok() ? env_->NewDirectory(path_, &directory) : status;
  return status.ok() ? directory->Fsync() : status;
}

rocksdb::Status LargeBlocks::Append(const Block& block, std::string* place) {
  const std::string_view encoded = block.encoded;
  if (file_ == nullptr || end_ + encoded.size() > kFileBytes) {
    rocksdb::Status status = Sync();
    status = status.ok() ? BeginFile() : status;
    if (!status.ok()) {
      return status;
    }
  }
  Writer w;
  w.U8(kPlaceVersion).Raw(encoded.substr(0, chain::kHeaderBytes));
  w.U32(number_).U64(end_).U32(static_cast<std::uint32_t>(encoded.size()));
  *place = w.Take();
  end_ += encoded.size();
  unsynced_ = true;
  return file_->Append(ToSlice(encoded));
}

rocksdb::Status LargeBlocks::Sync() {
  const bool needed = std::exchange(unsynced_, false);
  return needed ? file_->Sync() : rocksdb::Status::OK();
}

std::string LargeBlocks::FileOf(std::string_view place) const {
  return PathOf(ParsePlace(place).value_or(Place{}).file);
}

std::optional<std::uint32_t> LargeBlocks::NumberOf(std::string_view record) {
  const std::optional<Place> place = IsPlace(record) ? ParsePlace(record) : std::nullopt;
  return place ? std::optional(place->file) : std::nullopt;
}

std::size_t LargeBlocks::LengthOf(std::string_view record) {
  const std::optional<Place> place = IsPlace(record) ? ParsePlace(record) : std::nullopt;
  return place ? place->length : record.size();
}

rocksdb::Status LargeBlocks::Read(std::string_view place, std::string* encoded) const {
  encoded->resize(LengthOf(place));
  return ReadPart(place, 0, *encoded);
}

rocksdb::Status LargeBlocks::ReadPart(std::string_view record, std::size_t offset,
                                      std::span<char> bytes) const {
  const std::optional<Place> place = IsPlace(record) ? ParsePlace(record) : std::nullopt;
  if (!place || offset + bytes.size() > place->length) {
    return rocksdb::Status::Corruption("the place of the block is damaged");
  }
  std::unique_ptr<rocksdb::RandomAccessFile> file;
  rocksdb::Status status =
      env_->NewRandomAccessFile(PathOf(place->file), &file, rocksdb::EnvOptions());
  if (!status.ok()) {
    return status;
  }
  rocksdb::Slice read;
  status = file->Read(place->offset + offset, bytes.size(), &read, bytes.data());
  if (status.ok() && read.size() != bytes.size()) {
    return rocksdb::Status::Corruption(PathOf(place->file) + " ends before the block does");
  }
  if (status.ok() && read.data() != bytes.data()) {
    std::ranges::copy(read.ToStringView(), bytes.begin());
  }
  return status;
}

}  // namespace cairn::storage
