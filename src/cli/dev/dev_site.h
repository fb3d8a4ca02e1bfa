#pragma once
// What `cairn dev` sets up before it starts a node: its folder, its cluster file and its ports.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/common/types.h"
#include "base/text/json.h"
#include "cli/dev/held_ports.h"
#include "config/cluster.h"
#include "config/running_dev.h"

namespace cairn::cli {

inline constexpr char kDevLog[] = "/dev.log";

struct DevCommand {
  std::string directory = config::kDevFolder;  ///< Where the cluster file and the nodes' data are.
  NodeId nodes = 5;                            ///< Of a new cluster file.
  std::optional<std::uint16_t> port = {};      ///< Of the page; nothing: 8000, or a free one.
  std::string listen = {};  ///< The address of the page, HTTP and etcd's API; empty: loopback.
  bool free_ports = false;
  bool background = false;        ///< It implies free ports.
  Micros timeout = 60 * kSecond;  ///< Of a start in the background.
  int owner = 0;                  ///< The cluster stops when this process ends; 0: none.
  bool json = false;
  bool verbose = false;  ///< A terminal shows the whole log.
};

struct DevSite {
  std::string folder;  ///< Absolute.
  config::Cluster cluster;
  std::uint16_t port = 0;  ///< Of the page.
  std::string listen;      ///< As in DevCommand.
  bool background = false;
  bool is_new = false;    ///< No node has data, so the cluster is about to form.
  bool is_found = false;  ///< Commands in the working directory use this cluster unasked.
  HeldPorts ports;
  std::unique_ptr<config::DevPresence> presence;

  [[nodiscard]] std::string log() const { return folder + kDevLog; }
  [[nodiscard]] std::string page() const {
    return "http://127.0.0.1:" + std::to_string(port) + "/";
  }
};

/// Usage if the cluster file is wrong, or if the folder or the ports are in use.
Status PrepareDevSite(const DevCommand& command, DevSite* site);

/// How the user reaches the cluster: whole lines.
[[nodiscard]] std::string DevSiteText(const DevSite& site);
/// Fields: ok cluster_file log pid page nodes; each node has id host client_port http_port etcd_port.
[[nodiscard]] text::Json DevSiteJson(const DevSite& site);
/// Returns DevSiteJson for the present cluster file. Each node also has `pid`, which is null
/// unless `pids` has the node.
[[nodiscard]] Result<text::Json> DevStatusJson(const DevSite& site,
                                               const std::map<NodeId, int>& pids);
/// Returns whole lines for the result of DevStatusJson.
[[nodiscard]] std::string DevStatusText(const text::Json& status);

}  // namespace cairn::cli
