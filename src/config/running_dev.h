#pragma once
// How other commands find a running `cairn dev`. It holds a lock on the file dev.lock in its folder, so one
// that was killed is never found. A symbolic link in $XDG_STATE_HOME/cairn/dev leads to that folder.

#include <memory>
#include <string>
#include <vector>

#include "common/status.h"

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

/// Makes this process one of RunningDevs.
class DevPresence {
 public:
  /// Usage if another process runs that folder. Requires: the folder exists.
  static Result<std::unique_ptr<DevPresence>> Claim(const RunningDev& dev);
  ~DevPresence();
  DevPresence(const DevPresence&) = delete;
  DevPresence& operator=(const DevPresence&) = delete;

  /// From now on nobody finds this process, and another one may claim the folder.
  void Withdraw() const;
  /// Whether somebody has deleted the folder.
  [[nodiscard]] bool IsDeleted() const;

 private:
  explicit DevPresence(int lock) : lock_(lock) {}

  const int lock_;
  std::string link_;  // empty: there is none
};

}  // namespace cairn::config
