#include "storage/state/state_weight.h"

#include <algorithm>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "core/kv/record.h"
#include "core/kv/store.h"
#include "core/kv/table_rows.h"
#include "storage/state/state_impl.h"

namespace cairn::storage {
namespace {

/// The three lengths and the flag of a row in a checkpoint.
constexpr std::uint64_t kRowFrameBytes = 13;
constexpr std::size_t kOverlayKeysPerStep = 2048;
/// Each chunk uses a new iterator, because an iterator pins all current files.
constexpr std::size_t kSizeScanChunkBytes = std::size_t{4} << 20;

}  // namespace

void StateWeight::Add(std::string_view key, std::optional<std::string_view> row) {
  // A checkpoint leaves out the effects of blocks.
  if (row && !key.starts_with(kv::kEffectRowsBegin)) {
    bytes_ += kRowFrameBytes + key.size() + WholeRowSize(key, *row);
    keys_ += key.starts_with(kv::kEntryPrefix) ? 1 : 0;
  }
}

bool StateWeight::ScanOverlays() {
  const StateLayers layers = state_->impl_->CurrentLayers();
  const std::size_t until = overlay_key_hashes_.size() + kOverlayKeysPerStep;
  for (; shard_ < Overlay::kShards && overlay_key_hashes_.size() < until; ++shard_) {
    for (const Overlay* const overlay : {layers.active, layers.frozen}) {
      if (overlay == nullptr) {
        continue;
      }
      for (const Overlay::Entry* const entry : overlay->ShardEntries(shard_)) {
        if (overlay == layers.active || layers.active->Find(entry->key()) == nullptr) {
          overlay_key_hashes_.push_back(std::hash<std::string_view>()(entry->key()));
          Add(entry->key(), entry->value());
        }
      }
    }
  }
  return shard_ == Overlay::kShards;
}

bool StateWeight::ScanDatabase() {
  const std::string from = std::exchange(next_key_, {});
  if (from.empty()) {
    std::ranges::sort(overlay_key_hashes_);
  }
  std::size_t read = 0;
  const auto measure = [&](std::string_view key, std::string_view row) {
    if (read >= kSizeScanChunkBytes) {
      next_key_ = key;
      return false;
    }
    read += key.size() + row.size();
    if (!std::ranges::binary_search(overlay_key_hashes_, std::hash<std::string_view>()(key))) {
      Add(key, row);
    }
    return true;
  };
  std::string resume_key;
  has_failed_ = !ScanLayers(state_->impl_->db.get(), {}, from, "", measure,
                            {.skips_large_values = true}, &resume_key)
                     .ok();
  return has_failed_ || next_key_.empty();
}

}  // namespace cairn::storage
