#pragma once
// The fields of a log line besides its text: the nodes that it is about, and its emphasis at a terminal.
// Most lines reach the log through callbacks that take only a string, so the logging thread holds the fields.

#include <cstdint>
#include <initializer_list>
#include <utility>

#include "base/common/limits.h"
#include "base/common/types.h"

namespace cairn::system {

/// While this object lives, the lines that its thread logs are about these nodes. Invalid ids, such as 0, are ignored.
class LogPeer {
 public:
  LogPeer(std::initializer_list<NodeId> nodes) : outer_(current_) {
    current_ = 0;
    for (const NodeId node : nodes) {
      current_ |= node >= 1 && node <= kMaxNodes ? 1U << node : 0;
    }
  }
  ~LogPeer() { current_ = outer_; }
  LogPeer(const LogPeer&) = delete;
  LogPeer& operator=(const LogPeer&) = delete;

  /// Returns the nodes of this thread's innermost LogPeer, with bit i set for node i.
  [[nodiscard]] static std::uint32_t current() { return current_; }

 private:
  static inline thread_local std::uint32_t current_ = 0;
  std::uint32_t outer_;
};

enum class Emphasis : std::uint8_t {
  kNone,
  kBold,  ///< The line explains a restart.
  kDim,  ///< The line has details, such as ports or hashes. A terminal shows it only with --verbose.
  kSummary,  ///< The line replaces dim lines, and appears only where those are hidden.
};

/// While this object lives, the lines of level info that its thread logs have this emphasis.
class LogEmphasis {
 public:
  explicit LogEmphasis(Emphasis emphasis) : outer_(std::exchange(current_, emphasis)) {}
  ~LogEmphasis() { current_ = outer_; }
  LogEmphasis(const LogEmphasis&) = delete;
  LogEmphasis& operator=(const LogEmphasis&) = delete;

  [[nodiscard]] static Emphasis current() { return current_; }

 private:
  static inline thread_local Emphasis current_ = Emphasis::kNone;
  Emphasis outer_;
};

}  // namespace cairn::system
