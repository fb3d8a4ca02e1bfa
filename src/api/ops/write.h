#pragma once
// One request, which is sent again until its outcome is certain (api/transmissions.h) and is applied at most
// once. After Cancel or the deadline it is never sent again, and it can't be applied after a write that
// began later in its session was acknowledged (session.h).

#include <memory>

#include "api/ops/call.h"
#include "api/ops/op.h"
#include "api/ops/session.h"
#include "api/transmissions.h"

namespace cairn::ops {

class Write final : public Op {
 public:
  /// The request needs op, key and value only. The session is not owned, and must outlive the write.
  Write(Session* session, Request request, const Terms& terms = {});
  ~Write() override;

  /// Before the request itself it may send Hello, and an empty transaction that fences an old session.
  [[nodiscard]] Step Next(Micros now) override;
  /// Takes the reply to any transmission.
  void Take(api::ReplyBody reply) override;
  void Cancel() override;
  void ExtendTimeout(Micros now) override;

  /// After the end; status() has its code and message.
  [[nodiscard]] api::Answer& answer() { return answer_; }
  [[nodiscard]] bool applied() const override;
  /// Its client is 0 until it is numbered.
  [[nodiscard]] Request& request() { return std::get<api::Write>(call_).request; }
  /// Sets api::Write::may_read_result.
  void ExpectToReadResult() { std::get<api::Write>(call_).may_read_result = true; }

  // A driver that keeps several transmissions open uses these in place of Next: Number, then for each
  // transmission Stamp, call() and Sent, and Take for each reply, until ended() or Cancel.
  /// True if the request has its number. False: try again when another write of the session has ended.
  [[nodiscard]] bool Number(Micros now);
  /// Session::Stamp, unless the write is in doubt.
  void Stamp(Slot decided);
  [[nodiscard]] const api::CallBody& call() const { return call_; }
  void Sent(Micros now);
  [[nodiscard]] const api::Transmissions& transmissions() const { return sent_; }

 private:
  enum class Phase : std::uint8_t { kNew, kPreparing, kOpen, kRefused, kPausing };

  [[nodiscard]] Step Prepare(Micros now);
  /// Ends the write before its first transmission.
  Step Refuse(const Status& why);
  void Finish();

  Session* session_;
  api::CallBody call_;
  api::Answer answer_;
  api::Transmissions sent_{true};
  std::unique_ptr<Call> hello_;
  std::unique_ptr<Write> fence_;
  bool is_fence_ = false;
  Phase phase_ = Phase::kNew;
  Micros began_ = 0;
  Micros now_ = 0;
  Micros sent_at_ = 0;
  Micros until_ = 0;
  Micros again_ = 0;
};

}  // namespace cairn::ops
