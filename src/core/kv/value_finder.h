#pragma once
// Finds the values of a block's puts in the encoded block. Puts, including those of transactions,
// are applied in the order of their bytes, and each value follows its length. So a single pass
// finds all values, whatever else the requests contain.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/common/coding.h"

namespace cairn::kv {

class ValueFinder {
 public:
  /// The bytes must outlive this object.
  explicit ValueFinder(std::string_view encoded = {}) : block_(encoded) {}

  /// Returns the offset of `value`, searching from the end of the previous match. After a miss, all
  /// later searches fail too.
  [[nodiscard]] std::optional<std::size_t> Find(std::string_view value) {
    const std::string begin = Writer()
                                  .U32(static_cast<std::uint32_t>(value.size()))
                                  .Raw(value.substr(0, kSearchedBytes))
                                  .Take();
    while (searched_ < block_.size()) {
      const std::size_t found = block_.find(begin, searched_);
      const std::size_t at = found == block_.npos ? block_.size() : found + sizeof(std::uint32_t);
      const std::string_view there = block_.substr(at, value.size());
      if (there == value) {
        searched_ = at + value.size();
        return at;
      }
      searched_ =
          static_cast<std::size_t>(std::ranges::mismatch(there, value).in1 - block_.begin());
    }
    return std::nullopt;
  }

 private:
  /// A search matches this many leading bytes of a value, and then compares the rest.
  static constexpr std::size_t kSearchedBytes = 32;

  std::string_view block_;
  std::size_t searched_ = 0;
};

}  // namespace cairn::kv
