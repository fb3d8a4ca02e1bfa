#pragma once
// The interface between the client and its environment: connections, the clock and randomness. The
// real ones are net::ClientLink, the monotonic clock and getrandom. Tests provide their own, so
// that no test of a timeout has to wait.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/call.h"
#include "base/common/status.h"
#include "base/common/types.h"
#include "client/link/cluster_view.h"
#include "config/cluster.h"

namespace cairn::client {

/// One connection to one node, with the contract of net::ClientLink.
class Transport {
 public:
  virtual ~Transport() = default;

  /// Not ok: surely not sent.
  virtual Status Send(std::uint64_t id, const api::CallBody& body) = 0;
  virtual std::optional<api::ClientReply> Receive(int timeout_ms) = 0;
  /// True if the last reply answers a call that was not sent, because a key was refused.
  [[nodiscard]] virtual bool WasDropped() const { return false; }
  [[nodiscard]] virtual bool Connected() = 0;
  [[nodiscard]] virtual std::optional<Micros> ProgressAt() { return std::nullopt; }
  /// True while the first look-up of the host's name is running.
  [[nodiscard]] virtual bool IsResolving() const { return false; }
  /// Returns the host's name with its addresses, or an empty string if the host is an address.
  [[nodiscard]] virtual std::string DescribeName() const { return ""; }
  /// Whether a process listens at the node's port, even if it does not answer. May take 200 ms.
  [[nodiscard]] virtual bool IsListening() const { return false; }
  /// Later calls name the cluster by the hash of its block 1.
  virtual void MeantFor(const Hash& formed) = 0;
};

struct Environment {
  std::function<Result<std::unique_ptr<Transport>>(const config::NodeAddress& node)> connect;
  std::function<Micros()> now;  ///< Monotonic.
  std::function<void(Micros)> sleep;
  std::function<std::uint64_t()> random;
  /// Waits until a reply may have come on one of these connections, at most until that time; it may
  /// end early. `connect` must have created all of them. It also ends once the descriptor `wakeup`
  /// is readable, unless that is -1.
  std::function<void(const std::vector<Transport*>& transports, Micros until, int wakeup)> wait;

  /// The hash of block 1 (cluster_pin.h), if it is known from earlier, and the function that
  /// stores it once it becomes known. Not set: nothing is stored.
  std::optional<Hash> formed = std::nullopt;
  std::string kept_at = {};
  std::function<void(const Hash& formed)> keep = {};
  /// Where heads of clusters are remembered (client/head_store.h); empty: nowhere.
  std::string heads_at = {};
  std::optional<EarlierCluster> earlier = std::nullopt;  ///< Only while `formed` is not known.
  /// Clients with copies of one environment pass the table of members on to later ones, which may find
  /// no member in the cluster file. Any thread may call these. Not set: each client learns by itself.
  std::function<void(const KnownMembers& members)> keep_members = {};
  std::function<std::optional<KnownMembers>()> recall_members = {};
};

/// The real environment, for clients of this cluster.
[[nodiscard]] Environment RealEnvironment(const config::Cluster& cluster);

}  // namespace cairn::client
