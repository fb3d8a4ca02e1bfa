#include "cli/load/workload.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <utility>

#include "base/common/check.h"

namespace cairn::load {

Workload::Workload(LoadOp op, std::uint64_t keys, std::size_t value_size, std::uint64_t seed,
                   KeyPrefixes prefixes)
    : op_(op), keys_(keys), value_size_(value_size), prefixes_(std::move(prefixes)), random_(seed) {
  CAIRN_CHECK(keys_ > 0, "a key space has keys");
}

LoadOperation Workload::Next() {
  if (op_ == LoadOp::kFill || op_ == LoadOp::kRecord) {
    return {true, filled_++};
  }
  const std::uint64_t bits = random_();
  const bool is_write = op_ == LoadOp::kPut || (op_ == LoadOp::kMix && (bits >> 63) == 0);
  return LoadOperation{is_write, (bits & ~(std::uint64_t{1} << 63)) % keys_};
}

void Workload::SetKey(const LoadOperation& operation, std::string* key) const {
  std::array<char, 32> text{};
  const int length = std::snprintf(text.data(), text.size(), "%010llu",
                                   static_cast<unsigned long long>(operation.key_index));
  key->assign(operation.is_write ? prefixes_.write : prefixes_.read)
      .append(text.data(), static_cast<std::size_t>(length));
}

void Workload::SetValue(std::string_view key, std::string* value) {
  SetRandomBytes(random_(), value_size_, value);
  std::copy_n(key.begin(), std::min(key.size(), value->size()), value->begin());
}

bool Workload::ValueMatchesKey(std::string_view key, std::string_view value) {
  const std::size_t length = std::min(key.size(), value.size());
  return value.substr(0, length) == key.substr(0, length);
}

}  // namespace cairn::load
