#pragma once
// Monitors the sync latency and the free space of the node's disk.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/common/types.h"
#include "core/replica/disks.h"

namespace cairn::node {

class DiskMonitor {
 public:
  /// `directory` is the node's data directory, as an absolute path.
  explicit DiskMonitor(std::string directory);

  /// Records how long a commit took to become durable.
  void RecordSync(Micros took) { syncs_.push_back(took); }
  /// Reports a committed block to the pacing (storage/files/pacing.h), unless free space is low.
  void RecordInflow(std::size_t bytes) const;
  /// Evaluates the recorded syncs every five seconds. Returns a warning with the device and the
  /// median and worst latency if they were slow, at most once a minute.
  std::optional<std::string> CheckLatency(Micros now);

  /// Compares the free space with the limits in base/common/limits.h, with hysteresis.
  /// `extra_reserve` is added to the reserve, in bytes. Calls statvfs at most once a second. If
  /// that fails, returns the previous result: the writes themselves will report the problem.
  replica::DiskSpace CheckFreeSpace(Micros now, std::uint64_t extra_reserve = 0);
  /// Returns the result of the last CheckFreeSpace, in bytes.
  [[nodiscard]] std::uint64_t free_bytes() const { return free_bytes_; }

 private:
  std::string directory_;
  std::string device_;
  std::vector<Micros> syncs_;
  Micros latency_checked_at_ = 0;
  Micros warned_at_ = 0;
  Micros space_checked_at_ = 0;
  std::uint64_t free_bytes_ = 0;
  bool may_pace_ = false;
  replica::DiskSpace space_ = replica::DiskSpace::kAvailable;
};

}  // namespace cairn::node
