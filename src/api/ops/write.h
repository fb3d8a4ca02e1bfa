#pragma once
// Sends one request, and retries until its outcome is certain (api/transmissions.h). The request is
// applied at most once. After Cancel or the deadline it is never sent again, and it can't be
// applied after a later write of its session was acknowledged (session.h).

#include <memory>

#include "api/ops/call.h"
#include "api/ops/op.h"
#include "api/ops/session.h"
#include "api/transmissions.h"

namespace cairn::ops {

/// Returns true for the empty transaction with which a Write fences an old session (session.h).
[[nodiscard]] bool IsFence(const Request& request);

class Write final : public Op {
 public:
  /// Only the request's op, key and value must be set. The session must outlive the write.
  Write(Session* session, Request request, const Timeouts& timeouts = {});
  ~Write() override;

  /// May first send an empty transaction that fences an old session, and a Hello.
  [[nodiscard]] Step Next(Micros now) override;
  /// Accepts the reply to any transmission of the request.
  void OnReply(api::ReplyBody reply) override;
  void Cancel() override;
  void ExtendTimeout(Micros now) override;

  /// Returns the answer once the op has ended. status() has the same code and message.
  [[nodiscard]] api::Answer& answer() { return answer_; }
  [[nodiscard]] bool applied() const override;
  /// The request's `client` is 0 until it has a sequence number.
  [[nodiscard]] Request& request() { return std::get<api::Write>(call_).request; }
  /// Hints that the caller may read the rest of the result from past revisions (api::Write).
  void ExpectToReadResult() { std::get<api::Write>(call_).may_read_result = true; }

  // A driver with several transmissions in flight replaces Next by AssignSequence, then StampBase,
  // call() and OnSent for each transmission and OnReply for each reply, until ended() or Cancel.
  /// Returns true if the request is numbered. If not, retry when another write has ended.
  [[nodiscard]] bool AssignSequence(Micros now);
  /// Calls Session::StampBase unless the write is in doubt.
  void StampBase(Slot decided);
  [[nodiscard]] const api::CallBody& call() const { return call_; }
  void OnSent(Micros now);

 private:
  enum class Phase : std::uint8_t { kNew, kPreparing, kInFlight, kRefused, kBackingOff };

  [[nodiscard]] Step Prepare(Micros now);
  /// Ends the write before its first transmission.
  Step FailUnsent(const Status& reason);
  void Finish();

  Session* session_;
  api::CallBody call_;
  api::Answer answer_;
  api::Transmissions transmissions_{true};
  std::unique_ptr<Call> hello_;
  std::unique_ptr<Write> fence_;
  bool is_fence_ = false;
  Phase phase_ = Phase::kNew;
  Micros started_at_ = 0;
  Micros now_ = 0;
  Micros sent_at_ = 0;
  Micros call_deadline_ = 0;
  Micros retry_at_ = 0;
};

}  // namespace cairn::ops
