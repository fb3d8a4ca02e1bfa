#include "storage/ledger/block_files.h"

#include <algorithm>
#include <memory>

#include "base/common/coding.h"
#include "base/common/limits.h"
#include "core/chain/block_format.h"
#include "storage/ledger/schema.h"

namespace cairn::storage {

std::optional<BlockLocation> DecodeBlockLocation(std::string_view record) {
  Reader r(record);
  if (r.U8() != kLocationVersion) {
    return std::nullopt;
  }
  r.Raw(chain::kHeaderBytes);
  const BlockLocation location = {r.U32(), r.U64(), r.U32()};
  return r.AtEnd() && location.length <= kMaxEncodedBlockBytes ? std::optional(location)
                                                               : std::nullopt;
}

std::size_t EncodedBlockSize(std::string_view record) {
  const std::optional<BlockLocation> location = DecodeBlockLocation(record);
  return location ? location->length : record.size();
}

std::string BlockFilePath(const std::string& ledger_dir, std::uint32_t file) {
  constexpr std::size_t kDigits = 6;
  std::string name = std::to_string(file);
  name.insert(0, kDigits - std::min(kDigits, name.size()), '0');
  return ledger_dir + "/" + name.append(kBlockFileSuffix);
}

rocksdb::Status ReadFromBlockFile(rocksdb::Env* env, const std::string& ledger_dir,
                                  const BlockLocation& location, std::string* encoded) {
  const std::string path = BlockFilePath(ledger_dir, location.file);
  std::unique_ptr<rocksdb::RandomAccessFile> file;
  rocksdb::Status status = env->NewRandomAccessFile(path, &file, rocksdb::EnvOptions());
  std::string buffer(location.length, '\0');
  rocksdb::Slice read;
  status = status.ok() ? file->Read(location.offset, buffer.size(), &read, buffer.data()) : status;
  if (status.ok() && read.size() != buffer.size()) {
    return rocksdb::Status::Corruption(path + " ends before the block does");
  }
  *encoded = read.ToString();
  return status;
}

}  // namespace cairn::storage
