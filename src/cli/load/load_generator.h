#pragma once
// The load generator of `cairn bench`. It runs many logical clients over a few connections, in one
// thread that never blocks on a single reply.
//
//   closed loop   Each client starts its next operation as soon as the previous one finishes.
//   open loop     Operations are due at a fixed rate, and any idle client takes the next one.
//                 Latency counts from the due time, so a stalled cluster can't hide the delay.
//
// Each connection limits its operations in flight. The rest are queued here, where they can't be
// applied, and are never sent if their reply would come too late.
//
// Like an ordinary client, the generator follows changes of the members, and retries with the same
// sequence number: at the leader that the last reply named, or on the next connection.

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "cli/load/load_client.h"
#include "cli/load/load_connection.h"
#include "cli/load/load_result.h"
#include "client/link/route.h"

namespace cairn::load {

struct LoadOptions {
  LoadOp op = LoadOp::kPut;
  std::uint32_t clients = 1;       ///< 1 .. kMaxLoadClients
  std::size_t connections = 1;     ///< At least 1. Client i uses connection i % connections.
  std::vector<NodeId> nodes;       ///< Not empty. Connection i goes to nodes[i % nodes.size()].
  double rate = 0;                 ///< Operations per second; 0 selects the closed loop.
  std::uint64_t keys = 100'000;    ///< Size of the key space.
  std::size_t value_size = 100;    ///< Bytes.
  Micros warmup = 0;               ///< Not measured.
  Micros duration = 0;             ///< Measured. Ignored for kFill, which ends by itself.
  Micros timeout = 5'000'000;      ///< For one operation with all its retries.
  Micros try_timeout = 1'200'000;  ///< Time for a node to reply before the next one is tried.
  KeyPrefixes prefixes = {};
  /// Gets each write with its outcome, and its slot if it was applied.
  std::function<void(const Request& request, Code code, Slot slot)> on_write = nullptr;
  /// Is polled, and ends the run early by returning true.
  std::function<bool()> should_stop = nullptr;
};

struct LoadProgress {
  Micros elapsed = 0;            ///< Including the warm-up.
  Micros total = 0;              ///< Planned length of the run; 0 if unknown.
  std::uint64_t operations = 0;  ///< Successes so far, including the warm-up.
  std::uint64_t errors = 0;
  double rate = 0;  ///< Operations per second since the previous report.
};

class LoadGenerator {
 public:
  using ProgressCallback = std::function<void(const LoadProgress& progress)>;

  /// Requires: the options are as described above and name nodes of the cluster.
  LoadGenerator(config::Cluster cluster, LoadOptions options, client::Environment environment);
  LoadGenerator(const LoadGenerator&) = delete;
  LoadGenerator& operator=(const LoadGenerator&) = delete;

  /// Runs the load; the result counts failed operations. Returns an error only if no node accepts a
  /// connection within the timeout: a node's reason for refusing, or else kUnavailable.
  Result<LoadResult> Run(const ProgressCallback& on_progress);

 private:
  Status Connect();
  Status Open(NodeId node);
  [[nodiscard]] bool AllNodesReplied() const;
  [[nodiscard]] Status ConnectError() const;
  void AssignClients();
  void RequestMembers(const LoadConnection& connection);
  void HandleMembers(const api::StatusReport& report);
  void ConnectToMembers();

  void StartDueOperations(Micros now);
  void StartOperation(LoadClient& client, Micros due, Micros now);
  bool ReceiveReplies();
  void HandleReply(LoadConnection& from, const api::ClientReply& reply);
  void Transmit(LoadClient& client, Micros now);
  /// Removes the client from its connection's in-flight count or queue.
  void LeaveConnection(LoadClient& client);
  void SendQueued(std::size_t connection, Micros now);
  void SendAllQueued(Micros now);
  /// Returns true if the operation was never sent, and a reply would probably come too late.
  [[nodiscard]] bool IsTooLateToSend(const LoadClient& client, Micros now) const;
  [[nodiscard]] bool IsReplyOverdue(const LoadClient& client, Micros now) const;
  void RecordResponseTime(const LoadClient& client, Micros now);
  void Retry(LoadClient& client, Micros now);
  void BackOff(LoadClient& client, Micros now);
  void FinishOperation(LoadClient& client, Code code, Micros now);
  void Tick(Micros now);
  void CheckTimeouts(LoadClient& client, Micros now);
  void Wait(Micros now);
  void ReportProgress(Micros now);

  [[nodiscard]] Micros DueTime(std::uint64_t number) const;
  [[nodiscard]] bool IsOver(Micros now) const;
  void CountLate();
  /// Returns `connection` if it is ready, or else the next connection that is ready.
  [[nodiscard]] std::optional<std::size_t> FindReadyConnection(std::size_t connection) const;
  std::optional<std::size_t> ConnectionTo(NodeId node);

  config::Cluster cluster_;
  LoadOptions options_;
  client::Environment environment_;
  Workload workload_;
  std::vector<LoadConnection> connections_;
  std::vector<client::Transport*> transports_;
  std::deque<LoadClient> clients_;
  std::vector<std::uint32_t> idle_;  // Indexes of idle clients; the last one starts first.
  std::optional<LoadRecorder> recorder_;
  client::ClusterView view_;
  client::Links links_;    // Never opened; they only track the members and their addresses.
  Slot members_slot_ = 0;  // Slot of the newest member table that a node has reported.
  Micros next_members_call_ = 0;
  bool exhausted_ = false;  // The workload has no operations left.
  Micros start_ = 0;
  std::uint64_t started_ = 0;
  Micros next_tick_ = 0;
  Micros peak_response_time_ = 0;  // Longest recent wait for a reply; decays.
  ProgressCallback on_progress_;
  Micros next_progress_ = 0;
  LoadProgress last_progress_;
};

}  // namespace cairn::load
