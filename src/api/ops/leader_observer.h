#pragma once
// Observes the leader of an election, which is the first key of a queue (wait_in_queue.h). Outputs
// that entry at the start, whenever its value is written, and whenever another key becomes first.
// While nothing changes, it outputs an empty list about once a second. After its first read the op
// retries while the cluster is unavailable, and after a compaction. Any other failure ends it.

#include <cstdint>
#include <optional>
#include <string>

#include "api/ops/op.h"
#include "api/ops/scan.h"
#include "api/ops/watch.h"

namespace cairn::ops {

class LeaderObserver final : public CompositeOp {
 public:
  explicit LeaderObserver(const std::string& name, const Timeouts& timeouts = {});

  /// Returns the revision of the last scan. Newer entries in an output come from the watch.
  [[nodiscard]] Revision revision() const { return revision_; }

 private:
  void Advance() override;
  [[nodiscard]] bool HandlesFailure(const Status& failure) const override;
  void StartScan();
  void OnScanOutput();
  void OnChanges();
  /// Watches the first key, or the queue if it is empty.
  void StartWatch(Revision after);

  const ScanQuery query_;
  Revision revision_ = 0;
  std::string leader_key_;         // Empty if the queue is empty.
  Revision emitted_revision_ = 0;  // The revision of the last entry that was output.
  std::optional<Scan> scan_;
  std::optional<Watch> watch_;  // Unset while the op scans.
};

}  // namespace cairn::ops
