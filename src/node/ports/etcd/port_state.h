#pragma once
// PortState is what all calls at an etcd port share: access to the node, the configuration, and the
// resource limits. Use it, and the limiters declared here, only on the port's thread.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/common/members.h"
#include "base/common/types.h"
#include "base/system/worker.h"
#include "core/engine/budget.h"
#include "node/ports/etcd/call_metrics.h"
#include "node/ports/etcd/channel.h"
#include "node/ports/etcd/concurrency_limiter.h"
#include "node/ports/etcd/lock_waiters.h"
#include "node/ports/etcd/rpc_status.h"
#include "node/ports/etcd/watch_feed.h"
#include "node/ports/task.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::ports::etcd {

/// Gives each client a share (core/engine/budget.h) of the connections, streams and request bodies
/// that long-lived calls hold. The HTTP server limits these too, but it does not know the clients,
/// and never closes a connection with an open call.
class StreamLimiter {
 public:
  explicit StreamLimiter(std::size_t max_connections);

  /// Counts a call until the last copy of the result is destroyed, which may outlive this object.
  /// Returns null if the client has used up its share. Anonymous calls are never rejected.
  [[nodiscard]] std::shared_ptr<void> Acquire(const Channel::Context& call);

 private:
  struct Budgets {
    engine::Budget connections;
    engine::Budget streams;
    engine::Budget body_bytes;
    // The number of open calls, by client name and connection.
    std::map<std::pair<std::string, const void*>, std::size_t> calls = {};
  };
  std::shared_ptr<Budgets> budgets_;
};

/// The default of etcd's --max-request-bytes.
inline constexpr std::size_t kEtcdMaxRequestBytes = std::size_t{1536} * 1024;
/// Fits the largest transaction in base64, with its surrounding JSON.
inline constexpr std::size_t kMaxWireRequestBytes = (std::size_t{2048} + 64) * 1024;
inline constexpr std::size_t kMaxWatchesPerPort = 20'000;

struct ServerConfig {
  NodeId self = 0;
  Hash cluster = {};                   ///< Hash of the genesis block.
  std::set<NodeId> tls_nodes = {};     ///< The nodes whose etcd port, if any, uses TLS.
  std::string scratch_directory = {};  ///< For the scratch files of snapshots.
  /// Rereads the cluster file and returns the node with this address, or else a Member with id 0
  /// and only this address. Returns kUsage if the file is invalid or allows no node on that host.
  std::function<Result<Member>(const std::string& host, std::uint16_t peer_port)> find_node = {};
  /// Returns the node's metrics in Prometheus' text format.
  std::function<std::string()> metrics = [] { return std::string(); };
  /// Returns the data size in bytes at which no space would be left for new blocks.
  std::function<std::uint64_t()> quota = [] { return std::uint64_t{0}; };
  /// How often an idle watch with `progress_notify` gets a progress notification.
  Micros progress_interval = 600 * kSecond;
  std::vector<std::uint16_t> extra_ports = {};  ///< Further etcd ports, in a crash test.
};

/// Like PortState::MemberId, for the cluster with this genesis block hash.
[[nodiscard]] std::uint64_t ComputeMemberId(const Hash& cluster, NodeId node, Slot added_slot);

struct PortState {
  Runner* runner = nullptr;
  ServerConfig config = {};
  std::function<void(const std::string&)> warn = [](const std::string&) {};  ///< Writes to the log.
  std::optional<Micros> last_retention_warning = std::nullopt;
  engine::Budget watches = engine::Budget(kMaxWatchesPerPort);  ///< Limits the number of watches.
  WatchFeed feed = WatchFeed(&runner->bridge());
  std::size_t buffered_bytes = 0;  ///< Total of the responses that jobs are building (job.h).
  /// Limits the writes that may return entries. A tiny request can produce a megabyte of result,
  /// which is held in three copies and can't be delayed once the write is applied.
  ConcurrencyLimiter result_limiter = ConcurrencyLimiter(64);
  std::shared_ptr<void> large_results = std::make_shared<bool>();  ///< Each permit is a copy.
  /// Limits the sorted and reverse ranges. Each holds up to ops::ScanQuery::max_buffer_bytes.
  ConcurrencyLimiter sort_limiter = ConcurrencyLimiter(16);
  /// What all sorted ranges together may hold beyond that: the heads of about 600,000 short keys.
  std::size_t spare_sort_bytes = std::size_t{128} << 20;
  LockWaiters waiters = LockWaiters(0);  ///< EtcdPort sets the limit: half its connections.
  StreamLimiter stream_limiter = StreamLimiter(10'000);  ///< EtcdPort sets the limit.
  /// Limits the keep-alives in flight, not counting the first of each stream.
  engine::Budget keep_alives = engine::Budget(4096);
  /// Limits the snapshots. Each has a scratch file with all keys and values.
  ConcurrencyLimiter snapshot_limiter = ConcurrencyLimiter(2);
  system::Worker disk_worker = system::Worker();  ///< Runs blocking disk I/O.
  // The next two count the calls that wait for `password_worker`, whose thread changes them too.
  std::atomic<std::size_t> waiting_logins = 0;
  std::atomic<std::size_t> waiting_passwords = 0;
  system::Worker password_worker = system::Worker();
  CallMetrics call_metrics = {};

  [[nodiscard]] Bridge& bridge() const { return runner->bridge(); }
  /// Returns a permit for a read-only transaction to take its result in one large part, or null.
  [[nodiscard]] std::shared_ptr<void> AcquireLargeResult() const;
  /// Returns true after a second without a leader. New requests that require a leader then fail.
  [[nodiscard]] bool IsLeaderless() const;
  /// Returns whether the node has been unable to receive changes for longer than an election takes.
  /// Watches and waiting calls that require a leader then end, so that their clients fail over.
  [[nodiscard]] bool IsStalled() const;
  /// Returns the error for a call that requires a leader. The engine never sees such a call, so in
  /// a crash test this also reports the name `call` to the test.
  [[nodiscard]] RpcStatus RejectWithoutLeader(std::string_view call) const;
  /// Returns a member's etcd id, which differs between clusters and between uses of one node id.
  [[nodiscard]] std::uint64_t MemberId(NodeId node, Slot added_slot) const;
  /// Fills a response header with `revision`, the cluster and member ids, and the current term.
  void FillHeader(Revision revision, etcdserverpb::ResponseHeader* header) const;
};

}  // namespace cairn::ports::etcd
