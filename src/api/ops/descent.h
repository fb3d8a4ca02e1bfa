#pragma once
// A range in descending order of its keys. Nodes read upwards only, so a first pass counts the keys and notes
// where the parts begin. The op then reads these segments, the last one first, and reverses each. With a limit
// it does so twice: without values to find the lowest key that is wanted, and then with them.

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
  std::vector<std::string> starts_;  // of the segments that are left, ascending
  std::string to_;                   // the end of the last of them
  std::vector<std::string>
      wanted_;  // kFinding: starts of the segments with wanted keys, descending
  std::deque<std::vector<api::Entry>> parts_;  // of the present segment
  std::size_t bytes_ = 0;
};

}  // namespace cairn::ops
