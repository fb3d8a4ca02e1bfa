#pragma once
// A client of a cluster: puts, deletes and reads that survive the loss of nodes, and calls to
// single nodes.
//
// Each call starts on the client's event loop (link/loop.h), and blocks until it has ended. Copies of
// a client share the loop, and have their own options. One thread uses a client and all its copies;
// after Loop::StartThread, each thread may use its own copy.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/lease.h"
#include "api/ops/session.h"
#include "api/ops/watch.h"
#include "client/link/outcome.h"
#include "client/operation_queue.h"
#include "client/status_poll.h"

namespace cairn::client {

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
             ? RefusalStatus(*answer)
             : Status::Other("the node sent an unexpected type of reply; check its version");
}

/// Whether the node says that it can't read yet, because it repairs its disk or builds its index.
[[nodiscard]] bool IsNotReady(const Result<api::ReplyBody>& reply);

class Client {
 public:
  /// Requires: a cluster of at least one node; options.preferred one of them, or 0.
  Client(config::Cluster cluster, Options options, Environment environment);

  [[nodiscard]] Loop& loop() const { return shared_->loop; }
  /// Queues the operation, and returns at once (operation_queue.h).
  void Submit(Operation operation, Callback<OperationResult> done) const;
  /// Ends the queued operations of all copies, as OperationQueue::Close does.
  void Close() const;

  /// Any of the operations below. A transaction's results are in the result's value
  /// (api/transaction_format.h).
  OperationResult Do(const Operation& operation);
  /// Usage if the key is empty or something exceeds its limit (base/common/limits.h).
  OperationResult Put(const std::string& key, const std::string& value);
  /// NotFound if the key did not exist.
  OperationResult Del(const std::string& key);
  /// Linearizable.
  OperationResult Get(const std::string& key);
  /// Runs many operations at once, in any order, each at most once. The results are in the order of
  /// the operations. The timeout is for progress: it restarts when an earlier operation is settled.
  std::vector<OperationResult> Run(const std::vector<Operation>& operations);
  /// Like Get, but result.range has the whole entry. `node`: reads this node's own state, which may be
  /// old; 0: linearizable.
  OperationResult GetEntry(const std::string& key, NodeId node);
  /// Asks how long a lease still lives, and may keep it alive. The value is as api/lease.h says.
  OperationResult AskLease(const api::LeaseCall& lease);
  /// The result's value is api::EncodeUsers (api/user_format.h).
  OperationResult ReadUsers(const api::UsersCall& call) { return Call("list of users", call); }
  /// Has the leader bring about a state of the cluster. The result's value says what holds now.
  OperationResult Manage(const api::ManageCall& call);
  [[nodiscard]] const Environment& environment() const { return loop().environment(); }
  /// A random id for a new lease.
  [[nodiscard]] api::LeaseId NewLeaseId() const {
    return api::LeaseIdFromRandom(environment().random());
  }
  /// Reads this node's own state, which may be old.
  OperationResult GetStale(NodeId node, const std::string& key);
  /// The leader that this node follows; 0 if it knows none, or does not answer.
  NodeId LeaderAt(NodeId node);

  /// Asks for a proof file (core/chain/proof.h); it is in the result's value. `call`: a HeadCall or a
  /// ReceiptCall. It takes a tenth of a second, because a majority must sign.
  OperationResult Prove(const api::CallBody& call);
  /// The hash of block 1, if it is known yet.
  [[nodiscard]] std::optional<Hash> formed() const {
    return loop().Invoke([this] { return loop().view.formed; });
  }
  /// Where this client remembers heads (client/head_store.h); empty: nowhere.
  [[nodiscard]] const std::string& heads_at() const { return environment().heads_at; }
  /// Asks for the receipt of the last request that Put, Del or Do has written. Its slot is 0 if there
  /// is none.
  [[nodiscard]] const api::ReceiptCall& last_write() const { return last_write_; }

  /// Visits the entries of the range in order, in bounded parts, all of which show the store at one
  /// revision. `read`, if not null, receives what the range was. `node`: the node whose state is read,
  /// which may be old; 0: a linearizable read at any node. Usage if a bound is longer than a key
  /// can be.
  Status Range(const api::RangeCall& range, NodeId node,
               const std::function<void(const api::Entry& entry)>& visit,
               RangeRead* read = nullptr) {
    return Scan(range, false, node, visit, read);
  }
  /// The same with the last key first.
  Status RangeDescending(const api::RangeCall& range, NodeId node,
                         const std::function<void(const api::Entry& entry)>& visit,
                         RangeRead* read = nullptr) {
    return Scan(range, true, node, visit, read);
  }

  /// The first part of any range call (api/range.h), past ones included. `node`: reads this node's own
  /// data, which may be old; 0: any node.
  OperationResult ReadPart(const api::RangeCall& range, NodeId node);

  /// Visits the versions of the key, newest first, `limit` at most (0: all). NotFound if there are none.
  OperationResult History(const std::string& key, std::uint64_t limit,
                          const std::function<void(const api::Entry& version)>& visit);

  /// Reads what changed in the range after its revision and place, in order, and moves these two behind
  /// the changes that it returns: after an error the same call goes on at another node, and misses and
  /// repeats nothing. Waits for the first change, but no longer than 0.6 s; then there are none.
  /// `with_previous` asks for what they have replaced.
  OperationResult NextChanges(api::RangeCall* range);
  /// The result's revision is that of the store: NextChanges from there on reads what changes from now on.
  /// `key`: any that this client may read.
  OperationResult ReadRevision(const std::string& key);

  /// Runs the op to its end, or until `output` returns false after an output. `node`: the node that answers
  /// stale reads. The result has the status of the op, and the slot, revision and node of the last reply.
  /// Requires: the op has the terms below, and this client's session if it writes.
  OperationResult Drive(ops::Op& op, const std::function<bool()>& output, NodeId node = 0);
  static constexpr ops::Timeouts kTerms = kDriverTimeouts;
  /// The same for an op that waits for a node to build its index of versions.
  [[nodiscard]] ops::Timeouts PatientTerms() const;
  /// Call it right before the op that writes.
  [[nodiscard]] ops::Session* FreshSession();
  /// A watch of the range from its revision and place on, for Drive.
  [[nodiscard]] ops::WatchQuery WatchOf(const api::RangeCall& range) const;

  /// The status reports of all members, ascending by id. `with_others`: also of the file's nodes that are
  /// no members. All nodes are asked at once. It waits one second for a node that makes no progress, and
  /// another one if the reports name nodes or addresses that were not asked yet.
  std::vector<NodeReport> StatusOfAll(bool with_others = false);
  /// Asks the nodes for their table of members.
  void LearnMembers() { (void)StatusOfAll(); }
  /// The members, ascending, at the addresses that this client uses. Until it knows a table, these are the
  /// nodes of its file. Never empty.
  [[nodiscard]] std::vector<config::NodeAddress> nodes() const;

  /// Asks this node only, until the timeout expires. `repeat` false: the call is sent at most once.
  Result<api::ReplyBody> Ask(NodeId node, const api::CallBody& body, bool repeat);
  /// Calls `ask` again while the node says that it is not ready, until the timeout expires.
  /// `has_answered`: the node ran a moment ago, so silence may mean that it restarts to mend a block.
  Result<api::ReplyBody> AskUntilReady(const std::function<Result<api::ReplyBody>()>& ask,
                                       bool has_answered) const;
  /// Usage if another node answers.
  Status Hello(NodeId node);
  /// Requires: CheckNode(node).ok(), and the caller runs the loop.
  [[nodiscard]] Link& link(NodeId node) const { return loop().links.at(node); }

  /// For each operation from now on. Requires: above 0.
  void SetTimeout(Micros timeout) { options_.timeout = timeout; }
  [[nodiscard]] const Options& options() const { return options_; }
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

  /// Usage, with the list of nodes, if neither the file nor a known table has had such a node.
  [[nodiscard]] Status CheckNode(NodeId node) const;
  /// Like CheckNode, but asks for the table before it refuses.
  [[nodiscard]] Status FindNode(NodeId node);
  /// The cluster file, whose nodes need not be the members.
  [[nodiscard]] const config::Cluster& cluster() const { return loop().cluster(); }

 private:
  /// Requires: operation.write.
  OperationResult Write(const Operation& operation);
  /// Tries the nodes until one settles the call.
  OperationResult Call(const std::string& name, api::CallBody call);
  [[nodiscard]] NodeId KnownLeader() const {
    return loop().Invoke([this] { return loop().view.leader; });
  }
  Status Scan(const api::RangeCall& range, bool descending, NodeId node,
              const std::function<void(const api::Entry& entry)>& visit, RangeRead* read);

  struct Shared {
    Shared(config::Cluster cluster, Environment environment)
        : loop(std::move(cluster), std::move(environment)) {}
    ~Shared() { loop.StopThread(); }  // The thread uses the queue.
    Loop loop;
    OperationQueue queue{&loop};
  };

  std::shared_ptr<Shared> shared_;
  Options options_;
  api::ReceiptCall last_write_;
};

}  // namespace cairn::client
