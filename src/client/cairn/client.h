#pragma once
// The client library of cairn, a replicated key-value store that survives crashes.
//
//     std::string error;
//     const auto client = cairn::Client::Open({.cluster_file = "cluster.toml"}, &error);
//     if (client == nullptr) { … report error … }
//     if (const auto put = client->Put("key", "value"); !put.ok()) { … report put.message … }
//
// A Client is thread-safe, and has its own background threads and connections. A call that waits,
// such as Next, delays no other call. Every write is applied at most once, however often the client
// resends it. A write whose outcome can't be determined is always reported as kUnknown, and may
// still be applied.
//
// Concurrent operations are applied in any order. If the order matters, wait for the first reply
// before you start the second operation.

#include <chrono>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace cairn {

class Lease;

class Client {
 public:
  struct Options {
    /// The cluster file (docs/reference/configuration.md). If empty, it is found as `cairn` does.
    std::string cluster_file;
    /// The client's key file, if the cluster uses keys. Defaults to $CAIRN_KEY, else
    /// keys/client.key beside the cluster file, else cairn/client.key in $XDG_CONFIG_HOME or
    /// ~/.config.
    std::string key_file = {};
    /// The timeout for one operation, including all retries. For concurrent operations, it restarts
    /// whenever an earlier one finishes.
    std::chrono::microseconds timeout = std::chrono::seconds(5);
    /// The node to try first; 0 means any.
    unsigned preferred_node = 0;
    /// Sends range reads to the nodes in rotation, to spread the load. They stay linearizable.
    bool spread_ranges = false;
  };

  enum class Outcome : std::uint8_t {
    kOk,
    kNotFound,         ///< There is no such key; nothing was applied.
    kConditionFailed,  ///< A transaction's comparison failed; `otherwise` was applied.
    kUsage,            ///< The request is invalid; nothing was applied.
    kUnavailable,      ///< Definitely not applied; a retry may succeed later.
    kFull,             ///< Definitely not applied: a disk or a table of the cluster is full.
    /// The write may be applied, now or later, even after a read has missed it. Repeat it only if
    /// it is conditional or if applying it twice does no harm.
    kUnknown,
    kDenied,
    kIntegrity,  ///< A node sent data that fails verification, or belongs to another cluster.
    kOther,
    // With the remaining outcomes, nothing was applied.
    kNoLease,         ///< There is no such lease; it may have ended.
    kTooLarge,        ///< Too many keys in a transaction's range or on a lease, or too many leases.
    kCompacted,       ///< The revision can no longer be read.
    kFutureRevision,  ///< The store has not reached the revision.
  };

  struct Reply {
    Outcome outcome = Outcome::kOk;
    std::string message;  ///< Describes the error, for people.
    std::string value;    ///< Gets only: any bytes, at most 1,552 KiB.
    /// The block in which a write was decided, or at which a get was served.
    std::uint64_t slot = 0;
    unsigned leader = 0;  ///< The current leader; 0 if unknown.
    /// The store's revision right after a write, or at the time of a read; 0 if unknown.
    std::uint64_t revision = 0;

    [[nodiscard]] bool ok() const { return outcome == Outcome::kOk; }
  };

  struct Operation {
    enum class Kind : std::uint8_t { kPut, kDel, kGet };
    Kind kind = Kind::kPut;
    std::string key;    ///< 1 to 4,096 bytes of any kind.
    std::string value;  ///< Puts only: at most 1,552 KiB.
  };

  struct Entry {
    std::string key;
    std::string value;
    std::uint64_t slot = 0;      ///< The block that last wrote the key.
    std::uint64_t revision = 0;  ///< The revision of that write.
    std::uint64_t created = 0;   ///< The revision at which the key was created.
    std::uint64_t version = 0;   ///< Puts since the key's creation; 0 marks a deletion.
    std::uint64_t lease = 0;     ///< The key is deleted when this lease ends; 0 if none.
    /// Next and History only: the leader's time of the write, in Unix microseconds.
    std::uint64_t time = 0;
  };

  /// The single key `key` or, if `end` is set, the range [key, end). An empty `end` is unbounded.
  struct Keys {
    std::string key;
    std::optional<std::string> end = std::nullopt;
  };

  /// A condition of a transaction. An absent key has 0 in all numeric fields, and fails every
  /// comparison of its value. For a range, every key must satisfy the condition.
  struct Compare {
    enum class Field : std::uint8_t { kValue = 1, kVersion, kCreated, kRevision, kLease };
    enum class Relation : std::uint8_t { kEqual = 1, kNotEqual, kLess, kGreater };
    Keys keys;
    Field field = Field::kValue;
    Relation relation = Relation::kEqual;
    std::string value = {};    ///< The operand for Field::kValue.
    std::uint64_t number = 0;  ///< The operand for the other fields.
  };

  struct Step {
    Operation::Kind kind = Operation::Kind::kPut;
    Keys keys;                ///< A put takes a single key.
    std::string value = {};   ///< Puts only.
    std::uint64_t limit = 0;  ///< Gets: maximum number of entries; 0 means no limit.
    bool previous = false;    ///< Puts and deletes: return what was replaced or deleted.
    std::uint64_t lease = 0;  ///< Puts: delete the key when this lease ends; 0 for none.
    bool keep_value = false;  ///< Puts: keep the value. kNotFound if the key is absent.
    bool keep_lease = false;  ///< Puts: keep the lease. kNotFound if the key is absent.
    bool keys_only = false;   ///< Gets: omit the values.
  };

  /// Atomically runs `then` if all comparisons hold, or else `otherwise`. Each list has at most 128
  /// elements, and the whole transaction has the size limit of one value.
  struct Transaction {
    std::vector<Compare> compares = {};
    std::vector<Step> then = {};
    std::vector<Step> otherwise = {};
  };

  struct TransactionReply {
    /// kOk if `then` ran, kConditionFailed if `otherwise` ran, or an error as for Put.
    Reply reply;
    struct Result {
      std::uint64_t count = 0;     ///< Keys found or deleted.
      bool more = false;           ///< Entries were cut off by `limit`, or at 256 KiB in total.
      std::vector<Entry> entries;  ///< The entries that were found, replaced or deleted.
    };
    /// One result for each step that ran. Empty if the reply was lost, and the cluster could report
    /// only the outcome on the retry.
    std::vector<Result> results;
  };

  /// The keys and the position of a watch. It can be saved, even across a restart of the
  /// application, and resumed by any client.
  struct Watch {
    Keys keys;
    std::uint64_t revision = 0;  ///< The changes after this revision come next.
    std::uint32_t skip = 0;      ///< Changes of the next revision that were already read.
    bool begun = false;  ///< Set by Next. From then on, a compaction does not end the watch.
  };

  struct NodeStatus {
    unsigned node = 0;
    bool reachable = false;
    std::string role;           ///< "leader", "follower", "candidate", "learner", "forming".
    bool quorum = false;        ///< The node leads a majority, or follows a leader that does.
    std::uint64_t decided = 0;  ///< The last slot that the node knows as decided.
    unsigned leader = 0;        ///< 0 if unknown.
    std::string message;        ///< Describes the node's state, or why it is unreachable.
  };

  struct Block {
    struct Request {
      /// For example "put" or "del", or the cluster's own "genesis", "form", "readmit" or
      /// "recover". "hidden" if this client may not read the request; `value` is then its 32-byte
      /// hash.
      std::string operation;
      std::string key;
      std::string value;
      std::uint64_t client = 0;
      std::uint64_t sequence = 0;
    };
    std::uint64_t slot = 0;
    std::string hash;        ///< SHA-256 of the header, 64 hexadecimal digits.
    std::string previous;    ///< Hash of the previous block.
    std::uint64_t time = 0;  ///< The leader's clock: microseconds since the Unix epoch.
    bool decided = false;
    std::vector<Request> requests;
  };

  /// What a receipt proves: the cluster decided this request.
  struct Proven {
    Block::Request request;  ///< The value is empty if the receipt shows only its hash.
    std::string value_hash;  ///< SHA-256 of the value, 64 hexadecimal digits.
    std::uint64_t slot = 0;  ///< The request's block.
    /// The block's time, as in Block.
    std::uint64_t time = 0;
    /// When a majority signed: the median of their clocks, in microseconds since the Unix epoch.
    std::uint64_t signed_at = 0;
  };

  /// The changes that a request made, as signed by a majority of the nodes.
  struct ProvenOutcome {
    struct Change {
      std::string key;
      std::string value_hash;     ///< SHA-256, 64 hexadecimal digits; empty for a delete.
      std::uint64_t deleted = 0;  ///< The number of deleted keys from `key` to `last_key`.
      std::string last_key;
    };
    std::uint64_t revision = 0;  ///< 0 if the request changed no key.
    std::vector<Change> changes;
  };

  /// All keys that existed in a range at one revision, as signed by a majority of the nodes.
  struct ProvenEntries {
    struct Item {
      std::string key;
      std::string value;  ///< Empty if the proof has only the hash.
      std::string value_hash;
      std::uint64_t created = 0;
      std::uint64_t revision = 0;
      std::uint64_t version = 0;
      std::uint64_t lease = 0;
    };
    std::string from;  ///< The start of the range, inclusive.
    std::string to;    ///< The end of the range, exclusive; empty if unbounded.
    /// If not empty, the key at which the proof's next part begins.
    std::string next;
    std::uint64_t revision = 0;
    bool is_newest = false;       ///< `revision` was the newest when the nodes signed.
    std::uint64_t signed_at = 0;  ///< As in Proven.
    std::vector<Item> items;
  };

  /// Every put and delete of a range of keys in a span of revisions, oldest first.
  struct ProvenChanges {
    struct Item {
      std::string key;
      std::string value;       ///< Empty if the proof has only the hash.
      std::string value_hash;  ///< Empty for a delete.
      std::uint64_t revision = 0;
      std::uint64_t time = 0;  ///< As in Proven.
      std::string author;      ///< The first 20 characters of the client's public key, or empty.
    };
    std::string from;  ///< The range, as in ProvenEntries.
    std::string to;
    std::uint64_t first_revision = 0;
    std::uint64_t last_revision = 0;
    /// The last revision in the span at which the cluster was restored or imported, or 0.
    std::uint64_t skipped_after = 0;
    bool is_newest = false;
    /// The span runs from the empty store to the newest revision, crosses no restore, and has no
    /// overwrite or delete.
    bool is_append_only = false;
    std::uint64_t signed_at = 0;  ///< As in Proven, for the oldest part.
    std::vector<Item> items;
  };

  /// Creates a client, which connects on its first operation. Returns null and sets `error` if the
  /// options, the cluster file or the key file are invalid.
  static std::unique_ptr<Client> Open(const Options& options, std::string* error);
  /// Ends the client's operations: those in flight get a second to finish, and the others fail with
  /// kUnavailable. Leases, and a Lock that waits, continue.
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  Reply Put(const std::string& key, const std::string& value);
  /// Returns kNotFound if the key did not exist.
  Reply Del(const std::string& key);
  /// Deletes any number of keys in one transaction, and sets `deleted`, if not null, to their
  /// count, which may be 0.
  Reply DelRange(const Keys& keys, std::uint64_t* deleted = nullptr);
  /// Reads linearizably: the read sees every write that was acknowledged before it began.
  Reply Get(const std::string& key);
  /// Visits the keys in [first, end) in byte order, all at one revision. An empty `end` is
  /// unbounded; `Range(prefix, EndOfPrefix(prefix), …)` visits the keys with a prefix. `visit` runs
  /// on the caller's thread.
  Reply Range(const std::string& first, const std::string& end,
              const std::function<void(const Entry&)>& visit);
  struct RangeOptions {
    std::uint64_t limit = 0;     ///< Maximum number of entries; 0 means no limit.
    std::uint64_t revision = 0;  ///< The revision to read; 0 means the newest.
    bool keys_only = false;      ///< Omits the values.
    bool descending = false;     ///< Reverse order. This first counts the whole range.
  };
  Reply Range(const Keys& keys, const RangeOptions& options,
              const std::function<void(const Entry&)>& visit);
  /// Sets `count` to the number of keys in the range.
  Reply Count(const Keys& keys, std::uint64_t* count);
  /// Visits up to `limit` (0: all) versions of the key, newest first. A deletion has `version` 0.
  /// Returns kNotFound if there are no versions.
  Reply History(const std::string& key, std::uint64_t limit,
                const std::function<void(const Entry&)>& visit);
  TransactionReply Transact(const Transaction& transaction);
  /// Like Transact, but returns immediately; see RunAsync.
  std::future<TransactionReply> TransactAsync(const Transaction& transaction);

  /// Like Put, and sets `receipt` to a file that proves offline, to anybody, that the put was
  /// decided (docs/use/proofs.md). Takes up to 0.1 s longer, because a majority must sign.
  /// If only the receipt fails, the reply is ok, `receipt`
  /// is empty, and the message gives the reason; call Receipt later.
  Reply Put(const std::string& key, const std::string& value, std::string* receipt);
  /// Fetches the receipt of the key's last write. Returns kNotFound if there is no such key.
  Reply Receipt(const std::string& key, std::string* receipt);
  /// Fetches the receipt of the put or delete that produced the key's version at `revision`.
  Reply ReceiptAt(const std::string& key, std::uint64_t revision, std::string* receipt);
  /// By default, a key's receipt shows only hashes of the other values in the same transaction. If
  /// `show` is true, later receipts show those values.
  void ShowWholeRequests(bool show);
  /// If `omit` is true, later receipts prove only that a request was decided, not its outcome.
  void OmitOutcomes(bool omit);
  /// Verifies a receipt offline, and sets `proven` on success. `cluster_key` is the line that
  /// `cairn key` prints; get it from a source that you trust. Returns kIntegrity for a bad receipt.
  static Reply CheckReceipt(const std::string& receipt, const std::string& cluster_key,
                            Proven* proven);
  /// Verifies a receipt of a cluster that was restored or recovered. `recoveries` lists each
  /// SLOT:HASH that `cairn restore` or `cairn recover` printed; these need a trusted source too.
  static Reply CheckReceipt(const std::string& receipt, const std::string& cluster_key,
                            const std::vector<std::string>& recoveries, Proven* proven);
  /// Like CheckReceipt, but sets the request's `outcome`. Returns kUsage if the receipt has none.
  static Reply CheckOutcome(const std::string& receipt, const std::string& cluster_key,
                            const std::vector<std::string>& recoveries, ProvenOutcome* outcome);

  /// Fetches a proof of the key's value, or of its absence, at `revision` (0: the newest).
  Reply ProveKey(const std::string& key, std::uint64_t revision, std::string* proof);
  /// Fetches a proof of all keys that begin with `prefix`. A long range has several parts.
  Reply ProvePrefix(const std::string& prefix, std::uint64_t revision,
                    std::vector<std::string>* parts);
  /// Verifies a proof of keys offline, like CheckReceipt. Check that its range is what you expect.
  static Reply CheckEntries(const std::string& proof, const std::string& cluster_key,
                            const std::vector<std::string>& recoveries, ProvenEntries* entries);
  /// Fetches a proof of all puts and deletes under `prefix`, from revision `first` (0: the oldest
  /// that is not pruned) to `last` (0: the newest).
  Reply ProveChanges(const std::string& prefix, std::uint64_t first, std::uint64_t last,
                     std::vector<std::string>* parts);
  /// Verifies a whole proof of changes offline. Check that its range and span are what you expect.
  static Reply CheckChanges(const std::vector<std::string>& parts, const std::string& cluster_key,
                            const std::vector<std::string>& recoveries, ProvenChanges* changes);

  /// Requirements on a proof. They match the options of `cairn verify` with the same names.
  struct Demands {
    std::optional<std::string> head = {};  ///< The content of any recent proof that you trust.
    bool newest = false;
    std::optional<std::string> prefix = {};
    std::vector<std::string> absent = {};  ///< Implies `newest`, unless `at` is set.
    std::optional<std::uint64_t> at = {};
  };
  /// Verifies one proof of any kind, with all its parts. Returns kIntegrity if it fails a demand,
  /// lacks a part, or belongs to a history that a restore abandoned. This is the only check that
  /// detects retired keys, and only if `demands.head` is set.
  static Reply CheckDemands(const std::vector<std::string>& parts, const std::string& cluster_key,
                            const std::vector<std::string>& recoveries, const Demands& demands);

  struct LeaseOptions {
    /// The time to live: how long the lease lasts without a renewal. From 1 s to 365 days.
    std::chrono::seconds life = std::chrono::seconds(10);
    /// Called once, on a thread of its own, if the lease is lost. It must not destroy the lease.
    std::function<void()> lost = nullptr;
  };
  /// Creates a lease that renews itself, and sets `lease` on success. Keys that are put with its id
  /// (Step::lease) exist until the object is destroyed or the lease is lost.
  Reply HoldLease(const LeaseOptions& options, std::unique_ptr<Lease>* lease);
  /// Acquires the lock `name`; waiters get it in the order of their arrival. The lock is held until
  /// `lock` is destroyed or its lease is lost. Returns kUnavailable if the timeout `patience`
  /// expires first. `cairn lock` uses the same locks.
  Reply Lock(const std::string& name, std::chrono::microseconds patience,
             const LeaseOptions& options, std::unique_ptr<Lease>* lock);

  /// Creates a lease that the caller must renew, and sets `lease` to its id. The lease expires
  /// after `life` without a KeepAlive, which deletes the keys that were put with it.
  Reply GrantLease(std::chrono::seconds life, std::uint64_t* lease);
  /// Renews the lease for its full time to live. Returns kNoLease if it has ended.
  Reply KeepAlive(std::uint64_t lease);
  /// Revokes the lease, and deletes its keys. Returns kNoLease if it has already ended.
  Reply EndLease(std::uint64_t lease);
  struct LeaseState {
    std::uint64_t id = 0;
    std::chrono::seconds life{};       ///< The time to live that was granted.
    std::chrono::microseconds left{};  ///< Time until expiry, unless the lease is renewed.
  };
  /// Sets `leases` to the leases that this client may see, the first 50,000 by id.
  Reply Leases(std::vector<LeaseState>* leases);

  /// Sets `changes` to the next changes, in order, and advances `watch`. Waits up to 0.6 s for the
  /// first change, so an empty result is normal. After an error, call again: no change is missed.
  /// Only kCompacted is permanent; the reply's revision is then the first with readable changes.
  ///
  /// If `previous` is not null, it gets each change's previous entry, or nullopt if the change
  /// created the key. Reading these may wait several seconds for a node's version index.
  Reply Next(Watch* watch, std::vector<Entry>* changes,
             std::vector<std::optional<Entry>>* previous = nullptr);

  /// Returns the first key after all keys that begin with `prefix`, or "" if there is none.
  static std::string EndOfPrefix(const std::string& prefix);
  /// Runs many operations at once. The replies are in the order of the operations.
  std::vector<Reply> Run(const std::vector<Operation>& operations);

  /// Queues one operation and returns immediately. Fails with kUnavailable if the queue already has
  /// 65,536 operations or would exceed 64 MiB.
  std::future<Reply> RunAsync(Operation operation);
  /// Calls `done` exactly once: on the client's thread, or on the caller's if the operation was not
  /// sent. `done` must not throw or wait for this client. The client's other calls wait for it.
  void RunAsync(Operation operation, std::function<void(Reply)> done);

  /// The retention policy: which blocks a cluster keeps (docs/operate/disk.md).
  struct Policy {
    enum class Kind : std::uint8_t {
      kAll,        ///< All blocks. This is the default.
      kCompacted,  ///< Blocks are deleted when a client has compacted past them.
      kPeriod,     ///< The blocks of the last one to two periods.
    };
    Kind kind = Kind::kAll;
    std::chrono::seconds period{};  ///< kPeriod only: at least 1 s.
    /// Also deletes the hashes of pruned blocks, so their receipts can't be refreshed.
    bool drop_hashes = false;
  };
  /// Sets the retention policy. Returns kDenied unless this client is an admin.
  Reply Retain(const Policy& policy);
  /// Reads the retention policy from the most up-to-date node.
  Reply ReadPolicy(Policy* policy);
  /// Deletes all blocks decided so far, whatever the policy, and with them all old revisions. The
  /// current keys stay. Returns when the cluster has agreed on a checkpoint, whose slot is in the
  /// reply; the nodes free the space afterwards. Returns kUnknown if the timeout `patience`
  /// expires; the prune may still happen. Admins only.
  Reply Prune(std::chrono::microseconds patience = std::chrono::hours(1));

  /// A node's address, as in its [[node]] table in the cluster file (docs/operate/members.md).
  struct NodeAddress {
    std::string host = {};
    std::uint16_t client_port = 0;
    std::uint16_t peer_port = 0;
    std::uint16_t http_port = 0;  ///< 0 if none.
    std::uint16_t etcd_port = 0;  ///< 0 if none.
    std::string key = {};         ///< The node's public key in base64; empty if none.
  };
  struct MemberStatus {
    unsigned node = 0;
    /// "voter", "learner", or "joining" (votes once it has caught up).
    std::string role = {};
    NodeAddress address = {};
    bool connected = false;    ///< The leader is connected to the node.
    std::uint64_t behind = 0;  ///< Decided blocks that the node lacks, if it is connected.
  };
  struct Membership {
    std::vector<MemberStatus> members = {};  ///< Ascending by id.
    unsigned bears = 0;                      ///< How many of the connected voters may fail.
    bool change_open = false;  ///< A change of voters is in progress; the next must wait.
    std::string waits = {};    ///< What that change, or a joining node, waits for.
  };
  /// Sets `membership` on success. Returns kUnavailable if there is no majority.
  Reply ListMembers(Membership* membership);

  // The next four methods require an admin. kUnknown means that the timeout (`patience`, or else
  // the client's) expired and the change may still happen; it is safe to call again.

  /// Adds a node; start it with a cluster file that has the cluster key. Unless it is a `learner`,
  /// it becomes a voter once it has caught up. PromoteMember waits for that.
  Reply AddMember(unsigned node, const NodeAddress& address, bool learner = false);
  /// Makes the node a voter, and returns when it votes.
  Reply PromoteMember(unsigned node, std::chrono::microseconds patience = std::chrono::hours(1));
  /// Changes the node's address and key.
  Reply UpdateMember(unsigned node, const NodeAddress& address);
  /// Removes the node, and returns when it may be switched off.
  Reply RemoveMember(unsigned node, std::chrono::microseconds patience = std::chrono::minutes(1));

  /// Returns the status of all members, by id. Waits about a second for unreachable nodes.
  std::vector<NodeStatus> Status();
  /// Verifies and visits the blocks first..last of a node's chain, in order. Node 0 means any node
  /// that replies. Stops early, with kOk, at the end of the chain. `visit` runs on the caller's
  /// thread.
  Reply Chain(unsigned node, std::uint64_t first, std::uint64_t last,
              const std::function<void(const Block&)>& visit);

  class Impl;  ///< Internal.
  explicit Client(std::unique_ptr<Impl> impl);

 private:
  std::unique_ptr<Impl> impl_;
};

/// A lease that renews itself after each third of its time to live, through any node. The leases
/// of a Client share one thread and its connections, and may outlive the Client. It is thread-safe.
class Lease {
 public:
  /// Revokes the lease, which deletes its keys. Waits at most a third of the time to live; if no
  /// node replies, the lease expires by itself.
  ~Lease();
  Lease(const Lease&) = delete;
  Lease& operator=(const Lease&) = delete;

  [[nodiscard]] std::uint64_t id() const;
  /// Returns false once only a third of the time to live is left, because no node was reachable or
  /// this process was suspended. Stop the work that needs the lease within that remaining time. A
  /// lost lease stays lost.
  [[nodiscard]] bool held() const;
  /// Returns a lock's fencing token, which grows from holder to holder. Send it with every request
  /// to the protected resource, and have the resource reject a token lower than the last one it
  /// saw: a holder may be too slow to notice that it has lost the lock.
  [[nodiscard]] std::uint64_t token() const;

  class Impl;  ///< Internal.
  explicit Lease(std::unique_ptr<Impl> impl);

 private:
  std::unique_ptr<Impl> impl_;
};

}  // namespace cairn
