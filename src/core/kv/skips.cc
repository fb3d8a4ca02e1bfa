#include "core/kv/skips.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "base/common/coding.h"

namespace cairn::kv {
namespace {

constexpr std::string_view kSkipsKey = "g";
constexpr std::size_t kSkipBytes = 32;

}  // namespace

Skips::Skips(Table* table) : table_(table) {
  const std::string bytes = table_->Get(kSkipsKey).value_or("");
  for (Reader r(bytes); r.ok() && !r.AtEnd();) {
    all_.push_back({r.U64(), r.U64(), r.U64(), r.U64()});
  }
}

bool Skips::IsWhole(const Table& table) {
  return table.Get(kSkipsKey).value_or("").size() % kSkipBytes == 0;
}

void Skips::Add(const Skip& skip) {
  all_.push_back(skip);
  Writer w;
  for (const Skip& each : all_) {
    w.U64(each.slot).U64(each.sure).U64(each.from).U64(each.to);
  }
  table_->Put(kSkipsKey, w.bytes());
}

const Skip* Skips::Over(Revision revision) const {
  const Skip* const skip = Doubting(revision);
  return skip != nullptr && skip->from < revision ? skip : nullptr;
}

const Skip* Skips::Doubting(Revision revision) const {
  const auto skip = std::ranges::upper_bound(all_, revision, {}, &Skip::to);
  return skip != all_.end() && skip->sure < revision ? &*skip : nullptr;
}

}  // namespace cairn::kv
