#pragma once
// Scans a range in descending key order. Nodes only read forward, so a first pass counts the keys
// and records where each part starts. The op then reads these segments from last to first and
// reverses each. With a limit it does so twice: without values to find the lowest key that is
// needed, and then with values.

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "api/ops/ascent.h"
#include "api/ops/source.h"

namespace cairn::ops {

class Descent final : public Source {
 public:
  using Source::Source;

 private:
  enum class Phase : std::uint8_t { kNew, kCounting, kFinding, kReading };

  void Advance() override;
  void Keep(std::vector<api::Entry> part);
  void HandOut();
  void NextSegment();

  Phase phase_ = Phase::kNew;
  std::optional<Ascent> read_;
  std::vector<std::string> starts_;  // Start keys of the remaining segments, ascending.
  std::string to_;                   // The end of the last remaining segment.
  // kFindingKeys: start keys of the needed segments, descending.
  std::vector<std::string> wanted_;
  std::deque<std::vector<api::Entry>> parts_;  // The buffered parts of the current segment.
  std::size_t bytes_ = 0;
};

}  // namespace cairn::ops
