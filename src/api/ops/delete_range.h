#pragma once
// Deletes a key or a range in one transaction, and outputs the deleted entries if asked to.

#include "api/ops/op.h"
#include "api/ops/transact.h"
#include "api/transaction.h"

namespace cairn::ops {

class DeleteRange final : public CompositeOp {
 public:
  DeleteRange(Session* session, api::TxnDelete del, const Timeouts& timeouts = {});

  [[nodiscard]] bool applied() const override { return transact_.applied(); }
  // deleted() and answer() are final before the first output.
  [[nodiscard]] std::uint64_t deleted() const { return transact_.output_info().count; }
  [[nodiscard]] const api::Answer& answer() const { return transact_.answer(); }

  /// Outputs the deleted entries again, without a write. Requires: an output or a successful end.
  void Restart();

 private:
  void Advance() override;
  [[nodiscard]] bool HandlesFailure(const Status& /*failure*/) const override { return true; }

  Transact transact_;
};

}  // namespace cairn::ops
