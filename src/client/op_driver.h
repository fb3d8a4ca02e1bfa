#pragma once
// Drives an op (api/ops/op.h) on a client's loop: the op decides what is asked, and an exchange
// (link/exchange.h) decides which node is asked.

#include <functional>

#include "api/ops/op.h"
#include "client/link/exchange.h"

namespace cairn::client {

/// An exchange tries the nodes until its timeout, so an op does not repeat a call.
inline constexpr ops::Timeouts kDriverTimeouts = {.timeout = 0, .past_read_timeout = 0};

class OpDriver {
 public:
  /// The pointers are not owned. Requires: the op has kDriverTimeouts, apart from the timeout for the
  /// past, and the loop's session if it writes.
  OpDriver(Loop* loop, const Options& options, ops::Op* op, QueuePosition position = {})
      : loop_(loop), options_(options), op_(op), position_(position), first_(options.preferred) {}

  /// Runs the op on the loop, and calls `done` with the step that the caller must handle: kOutput or
  /// kEnd, and with `is_stale` also kWait and kCall. `done` may destroy this object.
  void Run(Callback<ops::Step> done, bool is_stale = false);
  /// Passes the result of the op's call to the op.
  void Deliver(const api::CallBody& call, OperationResult result);

  /// Returns the status of an op that has ended, with the slot, revision and node of the last reply.
  [[nodiscard]] OperationResult TakeResult();
  /// If set, receives the call for the receipt of each write that is applied.
  api::ReceiptCall* last_write = nullptr;

 private:
  void Advance();

  Loop* const loop_;
  const Options options_;
  ops::Op* const op_;
  const QueuePosition position_;
  NodeId first_;  // The node that the last call preferred.
  OperationResult last_;
  Callback<ops::Step> done_;
  bool is_stale_ = false;
};

}  // namespace cairn::client
