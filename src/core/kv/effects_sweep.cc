#include "core/kv/effects_sweep.h"

#include <utility>
#include <vector>

#include "core/kv/changes.h"

namespace cairn::kv {
namespace {

/// Limits the size of the values that one step reads, since a block's effects may be large.
constexpr std::size_t kMaxErasedBytesPerStep = std::size_t{1} << 20;

}  // namespace

std::string EraseRows(Table* table, std::string_view from, std::string_view to, std::size_t rows) {
  std::vector<std::string> keys;
  std::size_t bytes = 0;
  std::string rest;
  const auto collect = [&](std::string_view key, std::string_view value) {
    if (keys.size() == rows || bytes >= kMaxErasedBytesPerStep) {
      rest = key;
      return false;
    }
    keys.emplace_back(key);
    bytes += value.size();
    return true;
  };
  std::string stopped_at = table->ScanSome(from, to, collect, {.most_erased = 4 * rows});
  for (const std::string& key : keys) {
    table->Erase(key);
  }
  return stopped_at.empty() ? rest : stopped_at;
}

void EffectsSweep::Step(Slot base, std::size_t rows) {
  if (HasReached(base)) {
    return;
  }
  std::string end = EffectsRecorder::RowKey(base + 1);
  next_ = EraseRows(table_, next_, end, rows);
  table_->EndBlock();
  if (next_.empty()) {
    next_ = std::move(end);
    swept_slot_ = base;
  }
}

}  // namespace cairn::kv
