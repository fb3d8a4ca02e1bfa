#include "core/kv/base_reader.h"

#include "core/kv/store.h"

namespace cairn::kv {
namespace {

/// Fixed cost of one read of the base, in bytes.
constexpr std::size_t kBaseReadCost = std::size_t{64} << 10;
constexpr std::size_t kBaseReadAheadBytes = std::size_t{16} << 10;

}  // namespace

Result<api::Entry> BaseReader::Get(std::string_view key, std::size_t* bytes_read) {
  Status status;
  if (!cache_.contains(key)) {
    cache_.clear();
    std::size_t bytes = 0;
    status = base_.scan(kEntryPrefix + std::string(key), std::string(1, kEntryPrefix + 1),
                        [&](std::string_view row, std::string_view record) {
                          cache_.emplace_hint(cache_.end(), row.substr(1), record);
                          bytes += row.size() + record.size();
                          return bytes < kBaseReadAheadBytes;
                        });
    *bytes_read += kBaseReadCost + bytes;
  }
  if (const auto found = cache_.find(key); found != cache_.end()) {
    return EntryView{key, found->second}.Copy();
  }
  return status.ok() ? Status::Integrity("the base at slot " + std::to_string(base_.slot) +
                                         " lacks a key that the store had there")
                     : status;
}

}  // namespace cairn::kv
