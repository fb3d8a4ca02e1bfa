#include "api/transmissions.h"

namespace cairn::api {

bool Transmissions::RecordAnswer(const Answer& answer) {
  in_flight_ -= in_flight_ > 0 ? 1 : 0;
  if (answer.refusal != ChangeRefusal::kNone) {
    return true;
  }
  // If two blocks hold a write, the later one may apply it after the earlier one returned kFull.
  const bool decided = answer.slot > 0 && answer.code != Code::kFull;
  const bool lost = answer.code == Code::kUnknownOutcome && !(write_ && decided);
  const bool retry = lost || answer.code == Code::kUnavailable ||
                     // This node certainly did not apply it, but an earlier one may have.
                     (answer.code != Code::kOk && !decided && IsInDoubt());
  lost_ = lost_ || lost;
  refused_ = refused_ || retry;
  return !retry;
}

Code Transmissions::TimeoutCode() const {
  return IsInDoubt() ? Code::kUnknownOutcome : Code::kUnavailable;
}

}  // namespace cairn::api
