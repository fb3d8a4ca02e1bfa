#pragma once
// PortState is what all calls at an etcd port share: access to the node, the configuration, and the
// resource limits. Use it only on the port's thread.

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
#include "node/door/etcd/pace.h"
#include "node/door/etcd/places.h"
#include "node/door/etcd/refusal.h"
#include "node/door/etcd/waiters.h"
#include "node/door/task.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::door::etcd {

/// The default of etcd's --max-request-bytes.
inline constexpr std::size_t kEtcdRequestBytes = std::size_t{1536} * 1024;
/// Fits the largest transaction in base64, with its surrounding JSON.
inline constexpr std::size_t kMostRequestBytes = (std::size_t{2048} + 64) * 1024;
inline constexpr std::size_t kMostWatchesOfAPort = 20'000;

struct Facts {
  NodeId self = 0;
  Hash cluster = {};          ///< Hash of the genesis block.
  std::set<NodeId> tls = {};  ///< The nodes whose etcd port, if any, uses TLS.
  std::string folder = {};    ///< For the scratch files of snapshots.
  /// Rereads the cluster file and returns the node with this address, or else a Member with id 0
  /// and only this address. Returns kUsage if the file is invalid or allows no node on that host.
  std::function<Result<Member>(const std::string& host, std::uint16_t peer_port)> look_up = {};
  /// Returns the node's metrics in Prometheus' text format.
  std::function<std::string()> metrics = [] { return std::string(); };
  /// Returns the data size in bytes at which no space would be left for new blocks.
  std::function<std::uint64_t()> quota = [] { return std::uint64_t{0}; };
  /// How often an idle watch with `progress_notify` gets a progress notification.
  Micros progress_every = 600 * kSecond;
  std::vector<std::uint16_t> more_ports = {};  ///< Further etcd ports, in a crash test.
};

/// Like PortState::MemberId, for the cluster with this genesis block hash.
[[nodiscard]] std::uint64_t MemberIdIn(const Hash& cluster, NodeId node, Slot admitted);

/// Shared by all watch streams of a port.
struct Watches {
  Pace pace = {};
  engine::Budget budget = engine::Budget(kMostWatchesOfAPort);  ///< Limits the number of watches.
};

struct Port {
  Runner* runner = nullptr;
  Facts facts = {};
  std::function<void(const std::string&)> warn = [](const std::string&) {};  ///< Writes to the log.
  std::optional<Micros> advised = std::nullopt;
  Watches watches = {};
  std::size_t kept_bytes = 0;  ///< Total of the responses that jobs are building (job.h).
  /// Limits the writes that may return entries. A tiny request can produce a megabyte of result,
  /// which is held in three copies and can't be delayed once the write is applied.
  Places results = Places(64);
  /// Limits the ranges that are not in ascending key order. Each holds up to ops::Query::memory.
  Places sorts = Places(16);
  Waiters waiters = Waiters(0);               ///< EtcdPort sets the limit: half its connections.
  OpenStreams streams = OpenStreams(10'000);  ///< EtcdPort sets the limit.
  /// Limits the keep-alives in flight, not counting the first of each stream.
  engine::Budget keep_alives = engine::Budget(4096);
  /// Limits the snapshots. Each has a scratch file with all keys and values.
  Places snapshots = Places(2);
  system::Worker disk = system::Worker();  ///< Runs blocking disk I/O.
  CallCounts calls = {};

  [[nodiscard]] Bridge& bridge() const { return runner->bridge(); }
  /// Returns true after a second without a leader. New requests that require a leader then fail.
  [[nodiscard]] bool IsLeaderless() const;
  /// Returns whether the node has been unable to receive changes for longer than an election takes.
  /// Watches and waiting calls that require a leader then end, so that their clients fail over.
  [[nodiscard]] bool IsStalled() const;
  /// Returns the error for a call that requires a leader. The engine never sees such a call, so in
  /// a crash test this also reports the name `call` to the test.
  [[nodiscard]] Refusal RefuseWithoutLeader(std::string_view call) const;
  /// Returns a member's etcd id, which differs between clusters and between uses of one node id.
  [[nodiscard]] std::uint64_t MemberIdOf(NodeId node, Slot admitted) const;
  /// Fills a response header with `revision`, the cluster and member ids, and the current term.
  void Head(Revision revision, etcdserverpb::ResponseHeader* header) const;
};

}  // namespace cairn::door::etcd
