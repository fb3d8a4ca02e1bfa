#include "api/transmissions.h"

namespace cairn::api {

bool Transmissions::Settles(const Answer& answer) {
  open_ -= open_ > 0 ? 1 : 0;
  if (answer.refusal != ChangeRefusal::kNone) {
    return true;
  }
  // A later block may apply a write that an earlier one refused for lack of room, if both hold it.
  const bool decided = answer.slot > 0 && answer.code != Code::kFull;
  const bool lost = answer.code == Code::kUnknownOutcome && !(write_ && decided);
  const bool again = lost || answer.code == Code::kUnavailable ||
                     // Surely not applied by that node, but perhaps by an earlier one.
                     (answer.code != Code::kOk && !decided && Doubtful());
  lost_ = lost_ || lost;
  refused_ = refused_ || again;
  return !again;
}

Code Transmissions::Unsettled() const {
  return Doubtful() ? Code::kUnknownOutcome : Code::kUnavailable;
}

}  // namespace cairn::api
