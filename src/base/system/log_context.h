#pragma once
// Attributes of log lines: the nodes that a line concerns, and its emphasis on a terminal. They are
// thread-local because most lines pass through callbacks that take only a string.

#include <cstdint>
#include <initializer_list>
#include <utility>

#include "base/common/limits.h"
#include "base/common/types.h"

namespace cairn::system {

/// Tags the lines that this thread logs in this scope with nodes. Ignores invalid ids, such as 0.
class ScopedLogPeers {
 public:
  ScopedLogPeers(std::initializer_list<NodeId> nodes) : outer_(current_) {
    current_ = 0;
    for (const NodeId node : nodes) {
      current_ |= node >= 1 && node <= kMaxNodes ? 1U << node : 0;
    }
  }
  ~ScopedLogPeers() { current_ = outer_; }
  ScopedLogPeers(const ScopedLogPeers&) = delete;
  ScopedLogPeers& operator=(const ScopedLogPeers&) = delete;

  /// Returns the nodes of this thread's innermost scope, with bit i set for node i.
  [[nodiscard]] static std::uint32_t current() { return current_; }

 private:
  static inline thread_local std::uint32_t current_ = 0;
  std::uint32_t outer_;
};

enum class Emphasis : std::uint8_t {
  kNone,
  kBold,     ///< The line explains a restart.
  kDim,      ///< Details such as ports or hashes, which a terminal shows only with --verbose.
  kSummary,  ///< The line replaces dim lines, and appears only where those are hidden.
};

/// Sets the emphasis of the info lines that this thread logs in this scope.
class ScopedLogEmphasis {
 public:
  explicit ScopedLogEmphasis(Emphasis emphasis) : outer_(std::exchange(current_, emphasis)) {}
  ~ScopedLogEmphasis() { current_ = outer_; }
  ScopedLogEmphasis(const ScopedLogEmphasis&) = delete;
  ScopedLogEmphasis& operator=(const ScopedLogEmphasis&) = delete;

  [[nodiscard]] static Emphasis current() { return current_; }

 private:
  static inline thread_local Emphasis current_ = Emphasis::kNone;
  Emphasis outer_;
};

}  // namespace cairn::system
