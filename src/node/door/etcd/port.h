#pragma once
// What all calls at the etcd port share: the way to the node, and the facts that responses tell.
// It belongs to the thread of the port.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/members.h"
#include "base/system/worker.h"
#include "core/engine/budget.h"
#include "node/door/etcd/call_counts.h"
#include "node/door/etcd/open_streams.h"
#include "node/door/etcd/places.h"
#include "node/door/etcd/refusal.h"
#include "node/door/etcd/waiters.h"
#include "node/door/etcd/watches.h"
#include "node/door/task.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::door::etcd {

/// The default of etcd's --max-request-bytes.
inline constexpr std::size_t kEtcdRequestBytes = std::size_t{1536} * 1024;
/// The largest transaction, as base64 and with what stands around it.
inline constexpr std::size_t kMostRequestBytes = (std::size_t{2048} + 64) * 1024;

struct Facts {
  NodeId self = 0;
  Hash cluster = {};          ///< Hash of the genesis block.
  std::set<NodeId> tls = {};  ///< The nodes whose etcd port has TLS, if they have such a port.
  std::string folder = {};    ///< Where a snapshot has its scratch file.
  /// The node with this host and peer port in the cluster file, as that is now. If there is none, the
  /// result has the id 0 and only these two. Usage if the file is wrong, or allows no node at that host.
  std::function<Result<Member>(const std::string& host, std::uint16_t peer_port)> look_up = {};
  /// The node's metrics in Prometheus' text format.
  std::function<std::string()> metrics = [] { return std::string(); };
  /// The size at which the node's data would leave no room for new blocks, in bytes.
  std::function<std::uint64_t()> quota = [] { return std::uint64_t{0}; };
  /// A quiet watch with `progress_notify` hears this often how far it has come.
  Micros progress_every = 600 * kSecond;
  std::vector<std::uint16_t> more_ports = {};  ///< The further etcd ports of a crash test's node.
};

/// As Port::MemberIdOf. `cluster`: the hash of the genesis block.
[[nodiscard]] std::uint64_t MemberIdIn(const Hash& cluster, NodeId node, Slot admitted);

struct Port {
  Runner* runner = nullptr;
  Facts facts = {};
  std::function<void(const std::string&)> warn = [](const std::string&) {};  ///< Writes to the log.
  std::optional<Micros> advised = std::nullopt;  ///< When the log last named `cairn retain`.
  Watches watches = {};
  std::size_t kept_bytes = 0;  ///< Of the responses that are being built (job.h).
  /// For writes that may return entries. A few bytes of request can cause a megabyte of result, which
  /// exists three times and can't wait once the write is applied.
  Places results = Places(64);
  /// For ranges in another order than that of their keys. Each holds up to ops::Query::memory.
  Places sorts = Places(16);
  Waiters waiters = Waiters(0);               ///< The door gives them half of its connections.
  OpenStreams streams = OpenStreams(10'000);  ///< The door sets the number of its connections.
  /// The keep-alives that the node is working on, beyond the first of each stream.
  engine::Budget keep_alives = engine::Budget(4096);
  /// For snapshots. Each has a scratch file with all keys and values.
  Places snapshots = Places(2);
  system::Worker disk = system::Worker();  ///< For jobs that wait for the disk.
  CallCounts calls = {};

  [[nodiscard]] Bridge& bridge() const { return runner->bridge(); }
  /// Whether the node has had no leader for a second. New requests that require a leader are then refused.
  [[nodiscard]] bool IsLeaderless() const;
  /// Whether the node has received no changes for longer than an election takes. Open watches and waiting
  /// calls that require a leader then end, so that their clients move to another node.
  [[nodiscard]] bool IsStalled() const;
  /// Returns the refusal of a call that requires a leader. The engine never sees that call, so in a crash test
  /// this also reports its name to the test.
  [[nodiscard]] Refusal RefuseWithoutLeader(std::string_view call) const;
  /// A number that names the member among those of all clusters, also among earlier ones with its id.
  [[nodiscard]] std::uint64_t MemberIdOf(NodeId node, Slot admitted) const;
  /// Fills the header of a response, with the node's present term. `revision`: that of the write, or
  /// the store's.
  void Head(Revision revision, etcdserverpb::ResponseHeader* header) const;
};

}  // namespace cairn::door::etcd
