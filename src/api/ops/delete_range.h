#pragma once
// Deletes a key or a range. At cluster version 1 a range that is too large for one transaction is deleted in
// ascending steps, each with a revision of its own. After a failure, deleted() keys are gone.
//
// The output is the deleted entries, if they are asked for. It begins when all are deleted.

#include <memory>
#include <string>
#include <vector>

#include "api/ops/op.h"
#include "api/ops/scan.h"
#include "api/ops/transact.h"
#include "api/transaction.h"

namespace cairn::ops {

class DeleteRange final : public Compound {
 public:
  enum class Steps : std::uint8_t {
    kIfNeeded,
    kNone,    ///< Fail with kTooLarge instead.
    kAlways,  ///< The caller knows that one transaction is too small.
  };

  DeleteRange(Session* session, api::TxnDelete what, Steps steps = Steps::kIfNeeded,
              const Terms& terms = {});

  [[nodiscard]] bool applied() const override;
  // These are final before the first output.
  [[nodiscard]] std::uint64_t deleted() const { return deleted_; }
  /// Transactions that were applied.
  [[nodiscard]] std::uint64_t steps() const { return steps_; }
  [[nodiscard]] bool in_steps() const { return how_ == Steps::kAlways; }
  /// The answer to the last transaction, with revision and slot.
  [[nodiscard]] const api::Answer& answer() const { return answer_; }

  /// Puts the deleted entries out again, and sends no write. Requires: there was an output, or a good end.
  void Restart();

 private:
  enum class Phase : std::uint8_t { kNew, kWhole, kMeasuring, kDeleting, kReading };
  /// What one step has deleted.
  struct Gone {
    std::string from;
    std::string to;
    Revision revision = 0;
  };

  void Advance() override;
  [[nodiscard]] bool Survives(const Status& failure) const override;
  void Delete(Phase phase, api::TxnDelete what);
  void Measure();
  void TakeWhole();
  void TakeStep();
  void ReadGone();

  Session* session_;
  api::TxnDelete what_;  // in steps: what is left
  Steps how_;
  Phase phase_ = Phase::kNew;
  std::uint64_t keys_a_step_;
  std::uint64_t deleted_ = 0;
  std::uint64_t steps_ = 0;
  api::Answer answer_;
  std::unique_ptr<Transact> transact_;
  std::unique_ptr<Scan> scan_;
  std::vector<Gone> gone_;
  std::size_t next_gone_ = 0;
};

}  // namespace cairn::ops
