#pragma once
// Finds the cluster file when neither --config nor $CAIRN_CONFIG is set. FindClusterFile
// (cluster.h) uses the first match:
//
//   1  a local `cairn dev` (RunningDev::is_local) of the working directory
//   2  ./cluster.toml
//   3  ./data/cluster.toml, then ../data/cluster.toml relative to the binary, as in a checkout
//   4  any `cairn dev` of the working directory, then a non-local one from elsewhere, unless this
//      directory has a stopped one
//   5  /etc/cairn/cluster.toml

#include <string>
#include <string_view>

#include "base/common/status.h"

namespace cairn::config {

/// The start of a file written by `cairn init`.
inline constexpr std::string_view kInitMarker = "# Written by `cairn init`.";
/// The start of a file written by `cairn dev`.
inline constexpr std::string_view kDevMarker = "# Written by `cairn dev`.";
/// By default, node N has this client port plus N.
inline constexpr unsigned kBaseClientPort = 5000;
inline constexpr char kSystemClusterFile[] = "/etc/cairn/cluster.toml";

/// The absolute paths from which the search starts.
struct SearchPaths {
  std::string working_dir;
  std::string binary_dir = {};  ///< Empty if unknown.
  std::string system_file = kSystemClusterFile;
};

/// Applies the search order. Returns kUsage if there is no match, if several `cairn dev` tie, or if
/// ./cluster.toml is untrusted. Returns kUnavailable if a stopped `cairn dev` blocks step 4.
[[nodiscard]] Result<std::string> SearchClusterFile(const SearchPaths& paths);

/// Returns true if the file starts with `marker`, such as kInitMarker or kDevMarker.
[[nodiscard]] bool StartsWithMarker(const std::string& path, std::string_view marker);

/// Returns true if `flag` or $CAIRN_CONFIG specifies the file.
[[nodiscard]] bool IsClusterFileExplicit(const std::string& flag);

/// Like FindClusterFile, but checks whether a `cairn dev` of another cluster uses the ports of the
/// file that the search found. If so, returns that `cairn dev`'s file if it was started in this
/// directory or the search found a checkout's default file, and otherwise kUsage. A non-local
/// `cairn dev` that fell back to free ports is treated as if it had the default ports.
[[nodiscard]] Result<std::string> FindClusterFileForClient(const std::string& flag);

}  // namespace cairn::config
