#pragma once
// Follows the first key of a queue (queue.h): the leader of an election. It puts that entry out at the
// beginning, whenever its value is written, and whenever another key has become first. An empty output
// comes about every second. After its first read it outlasts any time without a leader, and ends only if
// it is cancelled or denied.

#include <cstdint>
#include <optional>
#include <string>

#include "api/ops/op.h"
#include "api/ops/scan.h"
#include "api/ops/watch.h"

namespace cairn::ops {

class Observer final : public Compound {
 public:
  explicit Observer(const std::string& name, const Terms& terms = {});

  /// With an output: the revision of the last read. Entries that are newer come from changes since.
  [[nodiscard]] Revision revision() const { return revision_; }

 private:
  void Advance() override;
  [[nodiscard]] bool Survives(const Status& failure) const override;
  void Read();
  void TakeRead();
  void TakeChanges();
  /// Watches the first key, or the queue if it is empty.
  void Follow(Revision after);

  const Query query_;
  Revision revision_ = 0;
  std::string first_;  // empty: there is none
  Revision told_ = 0;  // the revision of the last entry in the output
  std::optional<Scan> scan_;
  std::optional<Watch> watch_;  // none: it reads
};

}  // namespace cairn::ops
