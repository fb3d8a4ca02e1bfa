#pragma once
// Finds the put or delete that produced a key's version at a given revision, so that the caller can
// request a receipt for that write.

#include <optional>
#include <string>
#include <utility>

#include "api/ops/call.h"
#include "api/ops/op.h"

namespace cairn::ops {

class FindWrite final : public CompositeOp {
 public:
  /// If `revision` is 0, finds the put of the key's current value. Ends with kNotFound if there is
  /// no such write, and with kFutureRevision or kCompacted if the revision can't be read.
  FindWrite(std::string key, Revision revision, const Timeouts& timeouts = {})
      : CompositeOp(timeouts), key_(std::move(key)), revision_(revision) {}

  /// Returns the call that requests the write's receipt. Requires: the op has succeeded.
  [[nodiscard]] const api::ReceiptCall& receipt_call() const { return receipt_call_; }

 private:
  void Advance() override;
  void Read(api::View view, Revision revision);

  std::string key_;
  Revision revision_;
  std::optional<Call> call_;
  api::ReceiptCall receipt_call_;
};

}  // namespace cairn::ops
