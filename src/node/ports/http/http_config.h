#pragma once
// HttpConfig is what the HTTP port knows about its node without calling the node's event loop.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/common/ballot.h"
#include "base/common/members.h"
#include "base/common/types.h"
#include "base/text/json.h"
#include "net/http/tls.h"
#include "node/ports/http/access_control.h"

namespace cairn::ports {

/// A line of the node's log.
struct LogLine {
  std::uint64_t number = 0;  ///< Counts up from 1.
  Micros time = 0;           ///< Wall-clock time.
  std::string level;         ///< "info", "warning" or "error".
  std::string text;
};

/// What the node found on its disk when its process started.
struct StartFacts {
  Micros time = 0;  ///< Wall-clock time.
  Incarnation incarnation = 0;
  Slot tip = 0;
  bool lost_chain = false;  ///< The node was a member, but has no blocks any more.
  /// What was damaged or missing: "ledger" (salvaged), "blocks" or "checkpoint" (fetched from other
  /// nodes), or "state" (rebuilt from the chain).
  std::set<std::string> repaired = {};
  Ballot promised = {};
  Ballot accepted = {};
  Slot decided = 0;
  Slot saved_state = 0;          ///< The slot of the state onto which blocks were replayed.
  bool from_checkpoint = false;  ///< That state came from the checkpoint.
  Slot replayed = 0;             ///< The number of replayed blocks.
  std::optional<std::uint64_t> keys = {};  ///< Count after the replay; empty if it took too long.
};

struct HttpConfig {
  NodeId self = 0;
  std::string cluster_name;
  bool allow_faults = false;
  bool has_keys = false;               ///< The cluster's links are encrypted with keys.
  net::http::TlsSource tls = nullptr;  ///< Null if this node serves plain HTTP.
  /// The HTTP addresses in the cluster file, by node id; port 0 means none. Index 0 is `cairn dev`.
  std::vector<HttpAddress> sites;
  /// The HTTP addresses in the chain's member table; empty until the port has fetched the table.
  std::vector<HttpAddress> table_sites = {};
  std::string listen_host = {};  ///< The address to bind; empty means the node's host.
  std::size_t max_connections = 256;
  bool checks_users = false;  ///< As in net::http::ServerOptions.
  // The three callbacks must be thread-safe.
  /// Returns a readable name for the author of a write, or "" if it is unknown.
  std::function<std::string(const Author&)> describe_author = [](const Author&) {
    return std::string();
  };
  /// Returns the metrics in Prometheus' text format.
  std::function<std::string()> metrics = [] { return std::string(); };
  /// Returns the recent log lines whose numbers are greater than `after`.
  std::function<std::vector<LogLine>(std::uint64_t after)> read_log = [](std::uint64_t) {
    return std::vector<LogLine>();
  };
  StartFacts start = {};
};

/// Computes `table_sites`. A member that the cluster file lacks is assumed to use TLS if this node
/// does.
[[nodiscard]] std::vector<HttpAddress> SitesOfMembers(const Members& table,
                                                      const HttpConfig& config);
/// Returns the sites of the cluster file, followed by those that only the member table has.
[[nodiscard]] std::vector<HttpAddress> AllSites(const HttpConfig& config);

[[nodiscard]] text::Json StartJson(const StartFacts& start);
[[nodiscard]] text::Json LogJson(const LogLine& line);
/// Lists the nodes of both the cluster file and the member table. A node's `url` is null if it
/// serves no HTTP, and `table_url` is present if the two disagree. `dev` is the URL of the page of
/// `cairn dev`, or null.
[[nodiscard]] text::Json ClusterJson(const HttpConfig& config);

}  // namespace cairn::ports
