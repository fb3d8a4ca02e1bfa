#include "core/kv/base_entries.h"

#include "core/kv/store.h"

namespace cairn::kv {
namespace {

/// Fixed cost of one read of the base, in bytes.
constexpr std::size_t kBytesOfABaseRead = std::size_t{64} << 10;
constexpr std::size_t kKeptBaseBytes = std::size_t{16} << 10;

}  // namespace

Result<api::Entry> BaseEntries::Get(std::string_view key, std::size_t* read_bytes) {
  Status status;
  if (!records_.contains(key)) {
    records_.clear();
    std::size_t bytes = 0;
    status = base_.scan(kEntryPrefix + std::string(key), std::string(1, kEntryPrefix + 1),
                        [&](std::string_view row, std::string_view record) {
                          records_.emplace_hint(records_.end(), row.substr(1), record);
                          bytes += row.size() + record.size();
                          return bytes < kKeptBaseBytes;
                        });
    *read_bytes += kBytesOfABaseRead + bytes;
  }
  if (const auto found = records_.find(key); found != records_.end()) {
    return EntryView{key, found->second}.Copy();
  }
  return status.ok() ? Status::Integrity("the base at slot " + std::to_string(base_.slot) +
                                         " lacks a key that the store had there")
                     : status;
}

}  // namespace cairn::kv
