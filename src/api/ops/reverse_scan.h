#pragma once
// Scans a range in descending key order. Nodes only read forward, so a first pass counts the keys
// and records where each part starts. The op then reads these segments from last to first and
// reverses each. With a limit it does so twice: without values to find the lowest key that is
// needed, and then with values.

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "api/ops/forward_scan.h"
#include "api/ops/scan_strategy.h"

namespace cairn::ops {

class ReverseScan final : public ScanStrategy {
 public:
  using ScanStrategy::ScanStrategy;

 private:
  enum class Phase : std::uint8_t { kNew, kCounting, kFindingKeys, kReading };

  void Advance() override;
  void BufferPart(std::vector<api::Entry> part);
  void EmitPart();
  void NextSegment();

  Phase phase_ = Phase::kNew;
  std::optional<ForwardScan> forward_;
  std::vector<std::string> starts_;  // Start keys of the remaining segments, ascending.
  std::string to_;                   // The end of the last remaining segment.
  // kFindingKeys: start keys of the needed segments, descending.
  std::vector<std::string> needed_starts_;
  std::deque<std::vector<api::Entry>> parts_;  // The buffered parts of the current segment.
  std::size_t buffered_bytes_ = 0;
};

}  // namespace cairn::ops
