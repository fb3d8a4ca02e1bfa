#pragma once
// Which cluster file a command uses if neither --config nor $CAIRN_CONFIG names one. It is the first of:
//
//   1  a local `cairn dev` (running_dev.h) of the working directory
//   2  cluster.toml
//   3  data/cluster.toml, then ../data/cluster.toml from the program: the places of a clone
//   4  a `cairn dev` of the working directory, then any other that is not local, unless ./cairn-dev is stopped
//   5  /etc/cairn/cluster.toml
//
// FindClusterFile of cluster.h applies this order.

#include <string>
#include <string_view>

#include "base/common/status.h"

namespace cairn::config {

/// How a file of `cairn init` begins.
inline constexpr std::string_view kInitMark = "# Written by `cairn init`.";
/// How a file of `cairn dev` begins.
inline constexpr std::string_view kDevMark = "# Written by `cairn dev`.";
/// By default, node N has this client port plus N.
inline constexpr unsigned kBaseClientPort = 5000;
inline constexpr char kSystemClusterFile[] = "/etc/cairn/cluster.toml";

/// Where the search begins; absolute paths.
struct SearchPlaces {
  std::string working;
  std::string program = {};  ///< The program's directory; empty: it is not known.
  std::string system_file = kSystemClusterFile;
};

/// Usage, naming the places, if there is no file, or if several `cairn dev` have the same rank.
[[nodiscard]] Result<std::string> SearchClusterFile(const SearchPlaces& places);

/// Whether the file begins with kInitMark or kDevMark, whichever is given.
[[nodiscard]] bool HasMark(const std::string& path, std::string_view mark);

/// Whether `flag` or $CAIRN_CONFIG names the file.
[[nodiscard]] bool IsClusterFileNamed(const std::string& flag);

/// FindClusterFile for a client. A `cairn dev` of another cluster may listen at an address of a file that was not
/// named. If the user has started it here, or reaches it through the file of a clone, this is its file. Else Usage.
/// A `cairn dev` in a terminal that has taken free ports counts as if it had the default ones.
[[nodiscard]] Result<std::string> FindClusterFileToAsk(const std::string& flag);

}  // namespace cairn::config
