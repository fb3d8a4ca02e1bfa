#pragma once
// Keeps a journal of syncs for each node of `cairn dev`, and uses it to cut the node's power.

#include <filesystem>
#include <map>
#include <mutex>
#include <string>

#include "base/common/status.h"
#include "config/cluster.h"

namespace cairn::dev {

/// Returns the newest modification time in the directory.
[[nodiscard]] std::filesystem::file_time_type LastChangeIn(const std::string& directory);

/// Thread-safe.
class DevPower {
 public:
  /// `dev_folder` is the folder of the cluster file.
  explicit DevPower(const std::string& dev_folder) : journals_(dev_folder + "/dev.synced") {}

  /// Call this before the node starts. Returns the folder of its new journal, or "" if the cluster
  /// allows no faults.
  std::string BeforeStart(const config::Cluster& cluster, NodeId node);
  void AfterExit(NodeId node);
  /// Discards what the node has not synced, and returns a sentence on the loss.
  /// Requires: the node has exited.
  Result<std::string> Discard(NodeId node);
  /// Returns the last result of Discard, or "" if the node has started since.
  [[nodiscard]] std::string LastLoss(NodeId node);
  /// Deletes the journals, which may keep deleted files on the disk.
  void RemoveJournals();

 private:
  struct Disk {
    std::string directory;
    std::filesystem::file_time_type changed_at_exit = {};
    std::string loss = {};
  };

  const std::filesystem::path journals_;
  std::mutex mutex_;
  std::map<NodeId, Disk> disks_;
};

}  // namespace cairn::dev
