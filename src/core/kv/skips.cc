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
    skips_.push_back({r.U64(), r.U64(), r.U64(), r.U64()});
  }
}

bool Skips::IsValid(const Table& table) {
  return table.Get(kSkipsKey).value_or("").size() % kSkipBytes == 0;
}

void Skips::Add(const Skip& skip) {
  skips_.push_back(skip);
  Writer w;
  for (const Skip& stored : skips_) {
    w.U64(stored.slot).U64(stored.common_until).U64(stored.from).U64(stored.to);
  }
  table_->Put(kSkipsKey, w.bytes());
}

const Skip* Skips::FindCovering(Revision revision) const {
  const Skip* const skip = FindDiverging(revision);
  return skip != nullptr && skip->from < revision ? skip : nullptr;
}

const Skip* Skips::FindDiverging(Revision revision) const {
  const auto skip = std::ranges::upper_bound(skips_, revision, {}, &Skip::to);
  return skip != skips_.end() && skip->common_until < revision ? &*skip : nullptr;
}

}  // namespace cairn::kv
