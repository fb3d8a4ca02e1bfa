#pragma once
// Lets other commands find a running `cairn dev`. A symbolic link in $XDG_STATE_HOME/cairn/dev
// points to its folder. The process locks dev.lock there, so a killed process is never found. It
// claims its ports by binding abstract Unix sockets named after them. All users of the machine see
// these claims, even while the nodes are down, and the kernel drops them when the process exits.

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "base/system/file.h"

namespace cairn::config {

/// The default folder of `cairn dev`.
inline constexpr char kDevFolder[] = "cairn-dev";

/// The environment variable in which `cairn dev` passes the port of its web page to its nodes.
inline constexpr char kDevPortVariable[] = "CAIRN_DEV_PORT";
/// The variable in which `cairn dev` passes its --listen, for the nodes' HTTP and etcd ports.
inline constexpr char kDevListenVariable[] = "CAIRN_DEV_LISTEN";
/// The variable in which `cairn dev` passes the folder for the node's journal of syncs.
inline constexpr char kDevJournalVariable[] = "CAIRN_DEV_JOURNAL";
/// The variable with which `cairn crashtest` makes its node record client calls from the start. Its
/// value is a space-separated list of additional etcd ports.
inline constexpr char kCrashTestNodeVariable[] = "CAIRN_DEV_CRASHTEST";

struct RunningDev {
  std::string folder;           ///< Absolute.
  std::string started_in = {};  ///< The working directory that it serves; empty if none.
  bool is_local = false;  ///< Runs with --free-ports or in the background; not found elsewhere.

  [[nodiscard]] std::string file() const { return folder + "/cluster.toml"; }
};

/// Returns this user's running instances, and the instance in `directory`/kDevFolder, if any.
[[nodiscard]] std::vector<RunningDev> FindRunningDevs(const std::string& directory);

/// Returns true if another user's `cairn dev` has claimed the port and is not running in `folder`.
[[nodiscard]] bool IsPortClaimedByOtherUser(std::uint16_t port, const std::string& folder);

/// Makes this process visible to FindRunningDevs while the object exists.
class DevRegistration {
 public:
  /// Returns kUsage if another process is running in the folder. Requires: the folder exists.
  static Result<std::unique_ptr<DevRegistration>> Claim(const RunningDev& dev);
  ~DevRegistration();
  DevRegistration(const DevRegistration&) = delete;
  DevRegistration& operator=(const DevRegistration&) = delete;

  /// Returns false, and claims none of the ports, if another `cairn dev` has one of them.
  bool ClaimPorts(const std::vector<std::uint16_t>& ports);
  void ReleasePorts() { claims_.clear(); }
  /// Unregisters this process, so that another process may claim the folder and the ports.
  void Withdraw();
  /// Returns true if the lock file, and so presumably the folder, has been deleted.
  [[nodiscard]] bool IsDeleted() const;

 private:
  explicit DevRegistration(int lock) : lock_fd_(lock) {}

  const int lock_fd_;
  std::string link_;  // Empty if no link was created.
  std::mutex withdraw_mutex_;
  std::vector<system::FileDescriptor> claims_;
};

}  // namespace cairn::config
