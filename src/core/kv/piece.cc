#include "core/kv/piece.h"

#include <algorithm>
#include <utility>

#include "base/common/check.h"
#include "base/common/coding.h"

namespace cairn::kv {

Piece::Piece(const Table& table, Slot slot, std::size_t number)
    : Piece(table.Get(RowKey(slot, number)).value_or("")) {
  CAIRN_CHECK(!all_.empty(), "the state has every piece of the effects of a block");
}

Piece::Piece(std::string bytes) : bytes_(std::move(bytes)) {
  Reader r(bytes_);
  while (!r.AtEnd()) {
    all_.push_back({r.Raw(r.Varint()), {r.Varint(), r.Varint()}});
    CAIRN_CHECK(r.ok(), "a piece of the effects of a block is whole");
  }
}

std::string Piece::RowKey(Slot slot, std::size_t number) {
  return "e" + OrderedU64(slot) + OrderedU64(number).substr(sizeof(std::uint32_t));
}

void Piece::Append(std::string_view key, const Age& age, std::string* bytes) {
  char numbers[2 * kMaxVarintBytes];
  bytes->append(numbers, PutVarint(key.size(), numbers)).append(key);
  bytes->append(numbers, PutVarint(age.version, PutVarint(age.created, numbers)));
}

const Piece::Deleted* Piece::Find(std::string_view key) const {
  const auto found = std::ranges::lower_bound(all_, key, {}, &Deleted::key);
  return found != all_.end() && found->key == key ? &*found : nullptr;
}

}  // namespace cairn::kv
