#pragma once
// Log lines as JSON, one object a line.

#include <spdlog/formatter.h>

#include <atomic>
#include <cstdint>
#include <memory>

#include "base/common/types.h"

namespace cairn::cli {

/// The node's current state, which is added to each JSON line.
struct LogState {
  std::atomic<std::uint64_t> round = 0;  ///< The ballot's round; 0 if there is no ballot.
  std::atomic<NodeId> ballot_node = 0;
  std::atomic<Slot> slot = 0;  ///< The newest decided slot.
  std::atomic<NodeId> leader = 0;
};

/// Formats each message as one JSON object per line (see LogStyle::json), omitting unknown fields.
/// A message's `source.line` must hold system::LogPeer::current() of the thread that logged it.
class JsonFormatter final : public spdlog::formatter {
 public:
  /// `state` is not owned.
  JsonFormatter(NodeId node, const LogState* state) : node_(node), state_(state) {}

  void format(const spdlog::details::log_msg& message, spdlog::memory_buf_t& to) override;
  [[nodiscard]] std::unique_ptr<spdlog::formatter> clone() const override {
    return std::make_unique<JsonFormatter>(node_, state_);
  }

 private:
  NodeId node_;
  const LogState* state_;
};

}  // namespace cairn::cli
