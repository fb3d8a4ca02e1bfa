#pragma once
// Parses an index (index.h) incrementally. The cost of a call depends only on the size of its
// chunk, so the event loop can receive an index of any size. A malformed chunk fails immediately.

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/common/status.h"
#include "core/chain/sha256.h"
#include "core/checkpoint/index.h"

namespace cairn::checkpoint {

class IndexParser {
 public:
  /// Takes the length of the whole index, which may be untrusted.
  explicit IndexParser(std::uint64_t total_bytes);

  /// Parses the next chunk. Returns kIntegrity if it is invalid; the parser is then unusable.
  [[nodiscard]] Status Add(std::string_view chunk);
  /// Returns the index, or kIntegrity if the added bytes are not exactly one index. Call once.
  [[nodiscard]] Result<IndexPtr> Finish();

  [[nodiscard]] std::uint64_t total_bytes() const { return total_bytes_; }
  [[nodiscard]] std::size_t bytes_added() const { return index_.bytes_.size(); }

 private:
  // Each of these parses as much as has arrived.
  [[nodiscard]] Status ParseHeader();
  [[nodiscard]] Status ParseKeys();
  [[nodiscard]] Status ParseLengths();

  std::uint64_t total_bytes_;
  Index index_;
  chain::Sha256Stream digest_;
  std::size_t offset_ = 0;      // of the first unparsed byte
  std::size_t part_count_ = 0;  // 0 until the header is parsed
  std::size_t lengths_parsed_ = 0;
};

/// Parses an untrusted index. Returns kIntegrity unless it has at least one part, ascending first
/// keys, and lengths within the limits. The cluster version may be above kNewestVersion.
[[nodiscard]] Result<IndexPtr> ParseIndex(std::string_view bytes);

}  // namespace cairn::checkpoint
