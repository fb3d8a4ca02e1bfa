#pragma once
// A client of a cluster: puts, deletes and reads that survive the loss of nodes, and calls to
// single nodes.
//
// A client has a session: a random 64-bit id, and sequences from 1. Every request carries a
// session_base and a first_open. session_base is a decided slot that the client knew before the
// session's first request. first_open is the lowest open sequence: the request's own or, in a
// batch, perhaps an earlier one. The client never retries a request that it gave up, so the request
// can't be applied any more once a later one was. A session that was idle for long is replaced by a
// new one before the cluster evicts it.
//
// All calls are synchronous, and one thread makes them. How nodes are tried: exchange.h, batch.h.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/lease_id.h"
#include "client/link/batch.h"
#include "client/link/exchange.h"
#include "client/session.h"

namespace cairn::client {

/// The status report of a node, or why there is none.
struct NodeReport {
  NodeId node = 0;
  std::optional<api::StatusReport> report;
  std::string reason;  ///< Why there is no report.
  /// Not kOk: another node than the intended one answers there, or the node refuses this client.
  Code refused = Code::kOk;
};

/// What a range was, beside its entries.
struct RangeRead {
  std::uint64_t count = 0;  ///< Keys that were visited, or counted.
  Slot slot = 0;            ///< The state that was read.
  Revision revision = 0;
  /// The first key beyond the limit; nothing: there is none.
  std::optional<std::string> next = std::nullopt;
};

/// The reply as the type that success has; otherwise the node's refusal.
template <typename Reply>
Result<Reply> Expect(Result<api::ReplyBody> reply) {
  if (!reply.ok()) {
    return reply.status();
  }
  api::ReplyBody body = std::move(reply).value();
  if (auto* expected = std::get_if<Reply>(&body)) {
    return std::move(*expected);
  }
  const auto* answer = std::get_if<api::Answer>(&body);
  return answer != nullptr
             ? RefusalOf(*answer)
             : Status::Other("the node sent an unexpected type of reply; check its version");
}

/// Whether the node says that it can't read yet, because it repairs its disk or builds its index.
[[nodiscard]] bool IsNotReady(const Result<api::ReplyBody>& reply);

class Client {
 public:
  /// Requires: a cluster of at least one node; options.preferred one of them, or 0.
  Client(config::Cluster cluster, Options options, Environment environment);
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  /// Any of the operations below. A transaction's results are in the result's value
  /// (api/transaction_format.h).
  OperationResult Do(const Operation& operation);
  /// Usage if the key is empty or something exceeds its limit (common/limits.h).
  OperationResult Put(const std::string& key, const std::string& value);
  /// NotFound if the key did not exist.
  OperationResult Del(const std::string& key);
  /// Linearizable.
  OperationResult Get(const std::string& key);
  /// Runs many operations at once, in any order, each at most once. The results are in the order of
  /// the operations. The timeout is for progress: it expires when no operation was settled for that
  /// long.
  std::vector<OperationResult> Run(const std::vector<Operation>& operations);
  /// Like Get, but result.range has the whole entry. `node`: reads this node's own state, which may be
  /// old; 0: linearizable.
  OperationResult GetEntry(const std::string& key, NodeId node);
  /// Asks how long a lease still lives, and may keep it alive. The value is as api/lease.h says.
  OperationResult AskLease(const api::LeaseCall& lease);
  /// A random id for a new lease.
  [[nodiscard]] api::LeaseId NewLeaseId() const { return api::LeaseIdFrom(environment_.random()); }
  /// Reads this node's own state, which may be old.
  OperationResult GetStale(NodeId node, const std::string& key);
  /// The leader that this node follows; 0 if it knows none, or does not answer.
  NodeId LeaderAt(NodeId node);

  /// Asks for a proof file (chain/proof.h); it is in the result's value. `call`: a HeadCall or a
  /// ReceiptCall. It takes a tenth of a second, because a majority must sign.
  OperationResult Prove(const api::CallBody& call);
  /// The hash of block 1, if it is known yet.
  [[nodiscard]] const std::optional<Hash>& formed() const { return view_.formed; }
  /// Where this client remembers heads (client/head_memory.h); empty: nowhere.
  [[nodiscard]] const std::string& heads_at() const { return environment_.heads_at; }
  /// Asks for the receipt of the last request that Put, Del or Do has written. Its slot is 0 if there
  /// is none.
  [[nodiscard]] const api::ReceiptCall& last_write() const { return last_write_; }

  /// Visits the entries of the range in order, in bounded parts, all of which show the store at one
  /// revision. `read`, if not null, receives what the range was. `node`: the node whose state is read,
  /// which may be old; 0: a linearizable read at any node. Usage if a bound is longer than a key
  /// can be.
  Status Range(api::RangeCall range, NodeId node,
               const std::function<void(const api::Entry& entry)>& visit,
               RangeRead* read = nullptr);
  /// The same with the last key first. It counts the whole range before the first visit.
  Status RangeDescending(const api::RangeCall& range, NodeId node,
                         const std::function<void(const api::Entry& entry)>& visit,
                         RangeRead* read = nullptr);

  /// The first part of any range call (api/range.h), past ones included. `node`: reads this node's own
  /// data, which may be old; 0: any node.
  OperationResult ReadPart(const api::RangeCall& range, NodeId node);

  /// Visits the versions of the key, newest first, `limit` at most (0: all). NotFound if there are none.
  OperationResult History(const std::string& key, std::uint64_t limit,
                          const std::function<void(const api::Entry& version)>& visit);

  /// Reads what changed in the range after its revision and place, in order, and moves these two behind
  /// the changes that it returns: after an error the same call goes on at another node, and misses and
  /// repeats nothing. Waits for the first change, but no longer than 0.6 s; then there are none.
  OperationResult NextChanges(api::RangeCall* range);
  /// Reads the entry that the key had before the revision of this change, into result.range. There is
  /// none if the change creates the key.
  OperationResult ReadBefore(const api::Entry& change);
  /// The result's revision is that of the store: NextChanges from there on reads what changes from now on.
  /// `key`: any that this client may read.
  OperationResult ReadRevision(const std::string& key);

  /// The status reports of all nodes, ascending by id. All nodes are asked at once. It takes a
  /// second at most, however long the timeout is.
  std::vector<NodeReport> StatusOfAll();

  /// Asks this node only, until the timeout expires. `repeat` false: the call is sent at most once.
  Result<api::ReplyBody> Ask(NodeId node, const api::CallBody& body, bool repeat);
  /// Calls `ask` again while the node says that it is not ready, until the timeout expires.
  Result<api::ReplyBody> AskUntilReady(const std::function<Result<api::ReplyBody>()>& ask) const;
  /// Usage if another node answers.
  Status Hello(NodeId node);
  /// Requires: CheckNode(node).ok().
  [[nodiscard]] Link& link(NodeId node) { return links_.at(node); }

  /// For each operation from now on. Requires: above 0.
  void SetTimeout(Micros timeout) { options_.timeout = timeout; }
  [[nodiscard]] Micros timeout() const { return options_.timeout; }
  /// Asks `node` first from now on. Requires: CheckNode(node).ok().
  void Prefer(NodeId node) { options_.preferred = node; }
  [[nodiscard]] NodeId preferred() const { return options_.preferred; }
  /// From now on asks only `node`. Requires: CheckNode(node).ok().
  void UseOnly(NodeId node) {
    options_.preferred = node;
    options_.only_preferred = true;
  }
  /// From now on asks `node` first, over a new connection. Unavailable if it does not answer.
  Status Reconnect(NodeId node);

  /// Usage, with the list of nodes, if the cluster has no such node.
  [[nodiscard]] Status CheckNode(NodeId node) const;
  [[nodiscard]] const config::Cluster& cluster() const { return cluster_; }

 private:
  /// Reads the next part of the range, and moves `range` behind it, at the revision of the first one.
  OperationResult ReadNext(api::RangeCall* range, NodeId node);
  /// Requires: operation.write.
  OperationResult Write(const Operation& operation);
  void RenewSession();
  /// Starts a new session if this one was idle for too long.
  void FreshenSession();
  void CollectStatus(std::vector<NodeReport>* reports, Micros until);

  config::Cluster cluster_;
  Options options_;
  Environment environment_;
  Links links_;
  ClusterView view_;
  Session session_;
  api::ReceiptCall last_write_;
};

}  // namespace cairn::client
