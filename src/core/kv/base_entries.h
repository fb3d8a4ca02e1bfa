#pragma once
// Looks up the entries of keys in a base. The base is read in parts of many keys, so this class keeps the
// entries behind the last one that it has read: a range finds its next keys among them.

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

class BaseEntries {
 public:
  BaseEntries() = default;
  explicit BaseEntries(Base base) : base_(std::move(base)) {}

  [[nodiscard]] const Base& base() const { return base_; }
  /// Integrity if the base lacks the key; its errors are passed on. Adds to `read_bytes` about what it
  /// has read.
  [[nodiscard]] Result<api::Entry> Get(std::string_view key, std::size_t* read_bytes);

 private:
  Base base_;
  std::map<std::string, std::string, std::less<>> records_;
};

}  // namespace cairn::kv
