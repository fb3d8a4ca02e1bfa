#pragma once
// Puts a load on a cluster: many logical clients over few connections, in one thread that never
// blocks on a single answer.
//
//   closed loop   every client begins its next operation as soon as the last one is settled
//   open loop     operations fall due at a fixed rate, and any idle client takes the next one. Its
//                 latency counts from when it was due, so a stalled cluster can't hide the delay
//
// The clients do not send everything at once. Operations for which a connection has no place wait
// here, where they are surely not applied, and those that would not be answered in time are not
// sent at all.
//
// Retries work as in an ordinary client: with the same sequence, to the leader that the last answer
// named, or over the next connection if a node can't do the operation, is silent or is gone. The load
// follows the table of members as such a client does, too.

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
  std::size_t connections = 1;     ///< At least 1; client i uses connection i modulo this number.
  std::vector<NodeId> nodes;       ///< Connection i goes to node i modulo their number. Not empty.
  double rate = 0;                 ///< Operations per second; 0: a closed loop.
  std::uint64_t keys = 100'000;    ///< Size of the key space.
  std::size_t value_size = 100;    ///< Bytes.
  Micros warmup = 0;               ///< Not measured.
  Micros duration = 0;             ///< Measured. Ignored for kFill, which ends by itself.
  Micros timeout = 5'000'000;      ///< For one operation with all its retries.
  Micros try_timeout = 1'200'000;  ///< For a node to answer; then another one is asked.
};

/// The progress of a run.
struct LoadProgress {
  Micros elapsed = 0;            ///< Including the warm-up.
  Micros total = 0;              ///< 0: unknown.
  std::uint64_t operations = 0;  ///< Successes so far, including the warm-up.
  std::uint64_t errors = 0;
  double rate = 0;  ///< Operations per second since the last call.
};

class Load {
 public:
  using OnProgress = std::function<void(const LoadProgress& progress)>;

  /// Requires: the options are as described above and name nodes of the cluster.
  Load(config::Cluster cluster, LoadOptions options, client::Environment environment);
  Load(const Load&) = delete;
  Load& operator=(const Load&) = delete;

  /// Unavailable if no node can be reached within the timeout; the nodes' reason if all refuse. The
  /// result contains the errors of single operations.
  Result<LoadResult> Run(const OnProgress& on_progress);

 private:
  Status Connect();
  Status Open(NodeId node);
  [[nodiscard]] bool AllAnswered() const;
  [[nodiscard]] Status NobodyToTrust() const;
  void AssignClients();
  void AskForMembers(const LoadConnection& connection);
  void TakeMembers(const api::StatusReport& report);
  void ConnectToMembers();

  void BeginDue(Micros now);
  void Begin(LoadClient& client, Micros due, Micros now);
  bool Receive();
  void Take(LoadConnection& from, const api::ClientReply& reply);
  void Transmit(LoadClient& client, Micros now);
  /// Gives up the client's place on its connection: its next transmission may use another one, or
  /// there is none.
  void Leave(LoadClient& client);
  void LetIn(std::size_t connection, Micros now);
  void LetAllIn(Micros now);
  /// True if the operation was never sent, and an answer would probably come too late.
  [[nodiscard]] bool TooLate(const LoadClient& client, Micros now) const;
  [[nodiscard]] bool Silent(const LoadClient& client, Micros now) const;
  void NoteAnswer(const LoadClient& client, Micros now);
  void TryAgain(LoadClient& client, Micros now);
  void Pause(LoadClient& client, Micros now);
  void Finish(LoadClient& client, Code code, Micros now);
  void Tick(Micros now);
  void Check(LoadClient& client, Micros now);
  void Wait(Micros now);
  void SayProgress(Micros now);

  [[nodiscard]] Micros DueAt(std::uint64_t number) const;
  [[nodiscard]] bool Over(Micros now) const;
  void CountLate();
  /// The connection itself if it is trusted, otherwise the next trusted one.
  [[nodiscard]] std::optional<std::size_t> TrustedFrom(std::size_t connection) const;
  std::optional<std::size_t> ConnectionTo(NodeId node);

  config::Cluster cluster_;
  LoadOptions options_;
  client::Environment environment_;
  LoadWork work_;
  std::vector<LoadConnection> connections_;
  std::vector<client::Transport*> transports_;
  std::deque<LoadClient> clients_;
  std::vector<std::uint32_t> idle_;  // the last one in the list begins first
  std::optional<LoadRecorder> recorder_;
  client::ClusterView view_;
  client::Links links_;  // They are never opened: they say who is a member, and where.
  Slot members_at_ = 0;  // of the newest table that a node has reported
  Micros next_members_call_ = 0;
  bool exhausted_ = false;  // no work is left
  Micros start_ = 0;
  std::uint64_t begun_ = 0;
  Micros next_tick_ = 0;
  Micros slow_ = 0;  // the longest wait for an answer lately
  OnProgress on_progress_;
  Micros next_progress_ = 0;
  LoadProgress said_;
};

}  // namespace cairn::load
