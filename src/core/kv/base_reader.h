#pragma once
// Point lookups in a base. Every read of a base loads many keys, so the reader caches the entries
// that follow the requested key: a range read finds its next keys in that cache.

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "api/range.h"
#include "base/common/status.h"
#include "core/kv/base.h"

namespace cairn::kv {

class BaseReader {
 public:
  BaseReader() = default;
  explicit BaseReader(Base base) : base_(std::move(base)) {}

  [[nodiscard]] const Base& base() const { return base_; }
  /// Returns the key's entry, kIntegrity if the base lacks the key, or the error of the scan. Adds
  /// the approximate cost of the read to `bytes_read`.
  [[nodiscard]] Result<api::Entry> Get(std::string_view key, std::size_t* bytes_read);

 private:
  Base base_;
  std::map<std::string, std::string, std::less<>> cache_;
};

}  // namespace cairn::kv
