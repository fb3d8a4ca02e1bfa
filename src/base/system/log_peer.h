#pragma once
// Names the nodes that a log line is about, for the field `peer` of the JSON log. Most lines reach the log
// through callbacks that take only a string, so the nodes are a context of the logging thread.

#include <cstdint>
#include <initializer_list>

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

}  // namespace cairn::system
