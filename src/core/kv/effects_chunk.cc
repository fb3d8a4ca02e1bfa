#include "core/kv/effects_chunk.h"

#include <algorithm>
#include <utility>

#include "base/common/check.h"
#include "base/common/coding.h"

namespace cairn::kv {

EffectsChunk::EffectsChunk(const Table& table, Slot slot, std::size_t number)
    : EffectsChunk(table.Get(RowKey(slot, number)).value_or("")) {
  CAIRN_CHECK(!deleted_keys_.empty(), "the state has every chunk of a block's effects");
}

EffectsChunk::EffectsChunk(std::string bytes) : bytes_(std::move(bytes)) {
  Reader r(bytes_);
  while (!r.AtEnd()) {
    deleted_keys_.push_back({r.Raw(r.Varint()), {r.Varint(), r.Varint()}});
    CAIRN_CHECK(r.ok(), "a chunk of a block's effects is complete");
  }
}

std::string EffectsChunk::RowKey(Slot slot, std::size_t number) {
  return "e" + OrderedU64(slot) + OrderedU64(number).substr(sizeof(std::uint32_t));
}

void EffectsChunk::Append(std::string_view key, const KeyAge& age, std::string* bytes) {
  char numbers[2 * kMaxVarintBytes];
  bytes->append(numbers, PutVarint(key.size(), numbers)).append(key);
  bytes->append(numbers, PutVarint(age.version, PutVarint(age.created, numbers)));
}

const EffectsChunk::DeletedKey* EffectsChunk::Find(std::string_view key) const {
  const auto found = std::ranges::lower_bound(deleted_keys_, key, {}, &DeletedKey::key);
  return found != deleted_keys_.end() && found->key == key ? &*found : nullptr;
}

}  // namespace cairn::kv
