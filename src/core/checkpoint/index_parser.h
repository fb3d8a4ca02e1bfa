#pragma once
// Reads an index (index.h) that arrives in pieces. The time of a call grows with its piece only, so a
// node's loop can take an index of any size, and malformed bytes are refused with the piece that has them.

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/common/status.h"
#include "core/chain/sha256.h"
#include "core/checkpoint/index.h"

namespace cairn::checkpoint {

class IndexParser {
 public:
  /// `bytes`: the length of the whole index; any number.
  explicit IndexParser(std::uint64_t bytes);

  /// Takes the next bytes. Integrity if no index of that length begins so; then the object is of no use.
  [[nodiscard]] Status Add(std::string_view piece);
  /// Integrity unless the bytes so far are a whole index. It may be called once.
  [[nodiscard]] Result<IndexPtr> Finish();

  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  /// The bytes that were added.
  [[nodiscard]] std::size_t added() const { return index_.bytes_.size(); }

 private:
  // Each of these reads as much as has arrived.
  [[nodiscard]] Status ReadStart();
  [[nodiscard]] Status ReadKeys();
  [[nodiscard]] Status ReadLengths();

  std::uint64_t bytes_;
  Index index_;
  chain::Sha256Stream digest_;
  std::size_t at_ = 0;        // the first byte that is not read
  std::size_t count_ = 0;     // of parts; 0: the start is not read
  std::size_t measured_ = 0;  // parts whose length is read
};

/// Takes any bytes. Integrity unless they are an index of one part at least, whose first keys ascend and
/// whose lengths keep the limits. The cluster version may be above kNewestVersion.
[[nodiscard]] Result<IndexPtr> ParseIndex(std::string_view bytes);

}  // namespace cairn::checkpoint
