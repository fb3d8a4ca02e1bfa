#pragma once
// A message of SHA-256 in whole blocks, with its padding (FIPS 180-4, section 5.1.1).

#include <array>
#include <cstddef>
#include <span>
#include <string_view>

namespace cairn::chain {

inline constexpr std::size_t kSha256BlockBytes = 64;

class PaddedMessage {
 public:
  /// Takes the concatenated parts. The whole blocks of a long first one stay where they are, so it must outlive
  /// this object. False if the rest is too long; then it holds nothing.
  [[nodiscard]] bool Take(std::span<const std::string_view> parts);

  /// The blocks are those of `head`, then those of `tail`.
  [[nodiscard]] std::string_view head() const { return head_; }
  [[nodiscard]] std::string_view tail() const { return {bytes_.data(), tail_bytes_}; }
  [[nodiscard]] std::size_t blocks() const {
    return (head_.size() + tail_bytes_) / kSha256BlockBytes;
  }
  /// Requires: index < blocks().
  [[nodiscard]] const char* block(std::size_t index) const {
    const std::size_t at = index * kSha256BlockBytes;
    return at < head_.size() ? head_.data() + at : bytes_.data() + (at - head_.size());
  }

 private:
  /// Enough for all inner nodes, and for all leaves without a long key.
  static constexpr std::size_t kMostBlocks = 17;

  std::string_view head_;
  std::array<char, kMostBlocks * kSha256BlockBytes> bytes_;  // only the tail is set
  std::size_t tail_bytes_ = 0;
};

}  // namespace cairn::chain
