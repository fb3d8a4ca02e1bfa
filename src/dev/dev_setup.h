#pragma once
// Prepares the folder, the cluster file and the ports of `cairn dev` before any node starts.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/common/types.h"
#include "base/text/json.h"
#include "config/cluster.h"
#include "config/running_dev.h"
#include "dev/reserved_ports.h"

namespace cairn::dev {

inline constexpr char kDevLog[] = "/dev.log";

struct DevOptions {
  std::string directory = config::kDevFolder;  ///< Holds the cluster file and the nodes' data.
  NodeId nodes = 5;                            ///< The size of a new cluster.
  std::optional<std::uint16_t> port = {};      ///< The page's port; by default 8000 or a free one.
  /// The address for the page, HTTP and etcd's API; empty means loopback.
  std::string listen = {};
  bool free_ports = false;
  bool insecure = false;          ///< Writes `insecure = true` into the cluster file.
  bool background = false;        ///< Implies `free_ports`.
  Micros timeout = 60 * kSecond;  ///< How long to wait until the cluster serves.
  int owner = 0;                  ///< The cluster stops when this pid exits; 0 means none.
  bool json = false;
  bool verbose = false;  ///< Shows the whole log on a terminal.
};

struct DevSetup {
  std::string folder;  ///< Absolute.
  config::Cluster cluster;
  std::uint16_t port = 0;  ///< The page's port.
  std::string listen;      ///< As in DevOptions.
  bool background = false;
  bool is_new = false;  ///< No node has data, so the cluster is about to form.
  /// Commands in the working directory use this cluster by default.
  bool is_default_cluster = false;
  ReservedPorts ports;
  std::unique_ptr<config::DevRegistration> registration;

  [[nodiscard]] std::string log_path() const { return folder + kDevLog; }
  [[nodiscard]] std::string page_url() const {
    return "http://127.0.0.1:" + std::to_string(port) + "/";
  }
};

/// Returns kUsage if the cluster file is invalid, or if the folder or the ports are in use.
Status PrepareDevSetup(const DevOptions& options, DevSetup* setup);

/// Returns lines that tell the user how to reach the cluster.
[[nodiscard]] std::string DevSetupText(const DevSetup& setup);
/// Returns `ok`, `cluster_file`, `log`, `pid`, `page` and `nodes`. Each node has `id`, `host`,
/// `client_port`, `http_port` and `etcd_port`.
[[nodiscard]] text::Json DevSetupJson(const DevSetup& setup);
/// Like DevSetupJson, but reads the current cluster file. Each node also has `pid`, which is null
/// unless `pids` has the node.
[[nodiscard]] Result<text::Json> DevStatusJson(const DevSetup& setup,
                                               const std::map<NodeId, int>& pids);
/// Formats the result of DevStatusJson as lines of text.
[[nodiscard]] std::string DevStatusText(const text::Json& status);

}  // namespace cairn::dev
