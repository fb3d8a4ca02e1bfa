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
constexpr std::size_t kNotedInAStep = 2048;
/// Each chunk uses a new iterator, because an iterator pins all current files.
constexpr std::size_t kWeighedAtATime = std::size_t{4} << 20;

}  // namespace

void StateWeight::Add(std::string_view key, std::optional<std::string_view> row) {
  // A checkpoint leaves out the effects of blocks.
  if (row && !key.starts_with(kv::kEffectRows)) {
    bytes_ += kRowFrameBytes + key.size() + WholeRowSize(key, *row);
    keys_ += key.starts_with(kv::kEntryPrefix) ? 1 : 0;
  }
}

bool StateWeight::NoteSome() {
  const StateLayers layers = state_->impl_->Present();
  const std::size_t until = noted_.size() + kNotedInAStep;
  for (; shard_ < Overlay::kShards && noted_.size() < until; ++shard_) {
    for (const Overlay* const overlay : {layers.active, layers.frozen}) {
      if (overlay == nullptr) {
        continue;
      }
      for (const Overlay::Entry* const entry : overlay->InShard(shard_)) {
        if (overlay == layers.active || layers.active->Find(entry->key()) == nullptr) {
          noted_.push_back(std::hash<std::string_view>()(entry->key()));
          Add(entry->key(), entry->value());
        }
      }
    }
  }
  return shard_ == Overlay::kShards;
}

bool StateWeight::ReadSome() {
  const std::string from = std::exchange(next_, {});
  if (from.empty()) {
    std::ranges::sort(noted_);
  }
  std::size_t read = 0;
  const auto weigh = [&](std::string_view key, std::string_view row) {
    if (read >= kWeighedAtATime) {
      next_ = key;
      return false;
    }
    read += key.size() + row.size();
    if (!std::ranges::binary_search(noted_, std::hash<std::string_view>()(key))) {
      Add(key, row);
    }
    return true;
  };
  std::string rest;
  has_failed_ =
      !ScanLayers(state_->impl_->db.get(), {}, from, "", weigh, {.skips_large_values = true}, &rest)
           .ok();
  return has_failed_ || next_.empty();
}

}  // namespace cairn::storage
