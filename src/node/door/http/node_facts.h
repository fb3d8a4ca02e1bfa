#pragma once
// What the HTTP door knows of its node without asking the node's loop.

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
#include "node/door/http/guard.h"

namespace cairn::door {

/// A line of the node's log.
struct LogLine {
  std::uint64_t number = 0;  ///< Ascending, from 1.
  Micros time = 0;           ///< Time of day.
  std::string level;         ///< "info", "warning", "error".
  std::string text;
};

/// What the node found on its disk when its process started.
struct StartFacts {
  Micros time = 0;  ///< Time of day.
  Incarnation incarnation = 0;
  Slot tip = 0;
  bool lost_chain = false;  ///< It was a member, and has no blocks any more.
  /// What was damaged or missing: "ledger" (built anew from what could be read), "blocks" (fetched from
  /// other nodes), "checkpoint" (likewise), "state" (rebuilt from the chain).
  std::set<std::string> repaired = {};
  Ballot promised = {};
  Ballot accepted = {};
  Slot decided = 0;
  Slot saved_state = 0;  ///< The slot of the state onto which blocks were replayed.
  Slot replayed = 0;     ///< The number of those blocks.
  std::optional<std::uint64_t> keys = {};  ///< After the replay; empty if counting took too long.
};

struct HttpFacts {
  NodeId self = 0;
  std::string cluster_name;
  bool allow_faults = false;
  bool has_keys = false;               ///< The links of the cluster have keys.
  net::http::TlsSource tls = nullptr;  ///< Null: this node serves HTTP in the clear.
  /// Where the nodes serve HTTP, by node; port 0: it does not. `sites[0]` is that of `cairn dev`.
  std::vector<HttpAddress> sites;
  /// The same by the chain's table; empty while the door knows none.
  std::vector<HttpAddress> table_sites = {};
  std::string listen = {};  ///< The address at which this node listens; empty: its host.
  std::size_t most_connections = 256;
  bool checks_users = false;  ///< As in net::http::ServerOptions.
  /// Who wrote something, in words; empty: nobody knows. Any thread may call it, and the others.
  std::function<std::string(const Author&)> name_of = [](const Author&) { return std::string(); };
  /// The metrics in Prometheus' text format.
  std::function<std::string()> metrics = [] { return std::string(); };
  /// The newest lines of the log after the line with this number.
  std::function<std::vector<LogLine>(std::uint64_t after)> log = [](std::uint64_t) {
    return std::vector<LogLine>();
  };
  StartFacts start = {};
};

/// For HttpFacts::table_sites. A member that the file lacks is taken to speak TLS if this node does.
[[nodiscard]] std::vector<HttpAddress> SitesOf(const Members& table, const HttpFacts& facts);
/// Those of the file, and then those that only the table has.
[[nodiscard]] std::vector<HttpAddress> AllSites(const HttpFacts& facts);

/// Fields: time incarnation tip lost_chain repaired promised accepted decided saved_state replayed keys.
[[nodiscard]] text::Json StartJson(const StartFacts& start);
/// Fields: number time level text.
[[nodiscard]] text::Json LogJson(const LogLine& line);
/// Fields: name self allow_faults dev nodes. `dev` is the address of the page of `cairn dev`, or
/// null. The nodes are those of the file and of the table. Each has id, url (null if it serves no HTTP) and
/// proxy_urls, and table_url if the table has it elsewhere than the file.
[[nodiscard]] text::Json ClusterJson(const HttpFacts& facts);

}  // namespace cairn::door
