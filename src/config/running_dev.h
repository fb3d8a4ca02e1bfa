#pragma once
// How other commands find a running `cairn dev`. It holds a lock on the file dev.lock in its folder, so one
// that was killed is never found. A symbolic link in $XDG_STATE_HOME/cairn/dev leads to that folder.
// It also binds abstract Unix sockets that are named after its ports. All users of the machine see these
// claims, even while the nodes are down, and the kernel drops them when the process ends.

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "base/system/file.h"

namespace cairn::config {

/// The folder of `cairn dev`, unless the user names another one.
inline constexpr char kDevFolder[] = "cairn-dev";

struct RunningDev {
  std::string folder;           ///< Absolute.
  std::string started_in = {};  ///< The working directory that it serves; empty: none.
  bool is_local = false;        ///< Commands in other directories do not use it unasked.

  [[nodiscard]] std::string file() const { return folder + "/cluster.toml"; }
};

/// Those of this user, and the one in kDevFolder below `directory`.
[[nodiscard]] std::vector<RunningDev> RunningDevs(const std::string& directory);

/// Whether a `cairn dev` of another user has claimed the port for a folder other than `folder`.
[[nodiscard]] bool IsPortOfAnotherUser(std::uint16_t port, const std::string& folder);

/// Makes this process one of RunningDevs.
class DevPresence {
 public:
  /// Usage if another process runs that folder. Requires: the folder exists.
  static Result<std::unique_ptr<DevPresence>> Claim(const RunningDev& dev);
  ~DevPresence();
  DevPresence(const DevPresence&) = delete;
  DevPresence& operator=(const DevPresence&) = delete;

  /// Returns false, and claims none of the ports, if another `cairn dev` has one of them.
  bool ClaimPorts(const std::vector<std::uint16_t>& ports);
  void ReleasePorts() { claims_.clear(); }
  /// From now on nobody finds this process, and another one may claim the folder and the ports.
  void Withdraw();
  /// Whether somebody has deleted the folder.
  [[nodiscard]] bool IsDeleted() const;

 private:
  explicit DevPresence(int lock) : lock_(lock) {}

  const int lock_;
  std::string link_;  // empty: there is none
  std::mutex withdrawing_;
  std::vector<system::FileDescriptor> claims_;
};

}  // namespace cairn::config
