#pragma once
// Sends the replies to range calls, and limits how many calls wait for a change or for the index.

#include "core/engine/budget.h"
#include "core/engine/environment.h"

namespace cairn::engine {

/// The size of a reply without entries, and of an entry without its key and value, rounded up.
inline constexpr std::size_t kSmallReplyBytes = 256;

/// Requires, like all functions in this file, that the body of the call is an api::RangeCall.
[[nodiscard]] inline api::RangeCall& RangeOf(InboundCall& call) {
  return std::get<api::RangeCall>(call.body);
}

class RangeReplies {
 public:
  explicit RangeReplies(const Environment* env) : env_(env) {}

  /// Returns the limits for one part of the reply.
  [[nodiscard]] kv::PartLimits LimitsFor(const InboundCall& call) const;
  /// Sends the part, and returns its approximate size.
  std::size_t Send(const InboundCall& call, api::RangePart part);
  /// Sends the error, and returns its approximate size.
  std::size_t Refuse(const InboundCall& call, const Status& error);

  /// Returns whether BeginWait would succeed.
  [[nodiscard]] bool CanWait(const InboundCall& call) const {
    return waiting_.Allows(call.caller.get());
  }
  /// Counts the call as waiting. If too many calls wait, it refuses the call and returns false.
  [[nodiscard]] bool BeginWait(const InboundCall& call);
  /// Ends the wait. Sends `error`, or if that is OK, defers the call to be served again.
  void EndWait(InboundCall call, const Status& error = Status::Ok());

 private:
  const Environment* env_;
  Budget waiting_{20'000};  // Each call may hold two keys.
};

}  // namespace cairn::engine
