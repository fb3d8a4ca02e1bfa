#pragma once
// Watches the node's disk: how long its syncs take, and how much room it has.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/common/types.h"
#include "core/replica/room.h"

namespace cairn::node {

class DiskWatch {
 public:
  /// `directory` is the node's data directory, as an absolute path.
  explicit DiskWatch(std::string directory);

  /// Records how long a commit took to become durable.
  void Note(Micros took) { syncs_.push_back(took); }
  /// Reports a committed block to the pacing (storage/files/pacing.h), unless the disk is short of space.
  void NoteInflow(std::size_t bytes) const;
  /// Returns a sentence with device, median and worst sync if syncs were slow since the last call;
  /// at most once a minute.
  std::optional<std::string> Complaint(Micros now);

  /// Applies the limits in base/common/limits.h, with hysteresis. Asks the system at most once a second.
  /// If the system gives no answer, the last result stands: the writes themselves will report the
  /// problem. `kept`: bytes by which the reserve is larger.
  replica::Room LookForRoom(Micros now, std::uint64_t kept = 0);
  /// Free bytes at the last check.
  [[nodiscard]] std::uint64_t free_bytes() const { return free_bytes_; }

 private:
  std::string directory_;
  std::string device_;
  std::vector<Micros> syncs_;
  Micros weighed_at_ = 0;
  Micros complained_at_ = 0;
  Micros looked_at_ = 0;
  std::uint64_t free_bytes_ = 0;
  bool may_pace_ = false;
  replica::Room room_ = replica::Room::kFree;
};

}  // namespace cairn::node
