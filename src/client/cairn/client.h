#pragma once
// The client library of cairn, a replicated key-value store that survives crashes.
//
//     std::string error;
//     const auto client = cairn::Client::Open({.cluster_file = "cluster.toml"}, &error);
//     if (client == nullptr) { … error is a sentence … }
//     if (const auto put = client->Put("key", "value"); !put.ok()) { … put.message … }
//
// A client may be used by many threads at once. It has two threads and one set of connections of its
// own. Every write is applied at most once, however often it is sent. A write whose outcome can't
// be known is always reported as kUnknown.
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
    /// The cluster file (docs/reference/configuration.md). Empty: the one that the commands find.
    std::string cluster_file;
    /// The client's key file, if the cluster file has keys. Empty: $CAIRN_KEY, else keys/client.key
    /// beside the cluster file, else cairn/client.key in $XDG_CONFIG_HOME.
    std::string key_file = {};
    /// For one operation, including all retries. For concurrent operations: the longest time in
    /// which none of them is settled.
    std::chrono::microseconds timeout = std::chrono::seconds(5);
    /// The node to ask first; 0: any.
    unsigned preferred_node = 0;
    /// Ranges ask the nodes in turn, so that all share the work. They are linearizable all the same.
    bool spread_ranges = false;
  };

  enum class Outcome : std::uint8_t {
    kOk,
    kNotFound,         ///< There is no such key; nothing was applied.
    kConditionFailed,  ///< A comparison of a transaction did not hold: `otherwise` was applied.
    kUsage,            ///< The request is invalid; nothing was applied.
    kUnavailable,      ///< Surely not applied; a retry may succeed later.
    kFull,             ///< Surely not applied: a disk or a table of the cluster is full.
    /// The write may be applied, now or later, even after a read has missed it. Repeat it only if it
    /// has a condition or if two copies do no harm.
    kUnknown,
    kDenied,
    kIntegrity,  ///< A node sent data that does not verify, or belongs to another cluster.
    kOther,
    // Nothing was applied:
    kNoLease,  ///< There is no such lease; it may have ended.
    kTooLarge,  ///< The range of a transaction, or a lease, has too many keys; or too many leases exist.
    kCompacted,       ///< The revision can no longer be read.
    kFutureRevision,  ///< The store has not reached the revision.
  };

  struct Reply {
    Outcome outcome = Outcome::kOk;
    std::string message;  ///< A sentence for a person, unless ok.
    std::string value;    ///< Gets only: any bytes, at most 1,552 KiB.
    /// The block in which a write was decided, or at which a get has read.
    std::uint64_t slot = 0;
    unsigned leader = 0;  ///< The current leader; 0: not known.
    /// The store's, right after a write or when a get or a range has read; 0: not known.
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
    std::uint64_t slot = 0;      ///< The block that last wrote the key,
    std::uint64_t revision = 0;  ///< and the revision that this made.
    std::uint64_t created = 0;   ///< The revision at which the key was created.
    std::uint64_t version = 0;   ///< The number of puts since then. Changes: 0 if it was deleted.
    std::uint64_t lease = 0;     ///< Its end deletes the key; 0: none.
    /// Of changes and of history: when that was, by the leader's clock, in microseconds since the Unix epoch.
    std::uint64_t time = 0;
  };

  /// One key, or the keys from `key` on and before `end` (empty: to the end).
  struct Keys {
    std::string key;
    std::optional<std::string> end = std::nullopt;
  };

  /// Compares what the store holds. An absent key has numbers of 0, and no value: a comparison of its
  /// value does not hold. Of a range, every key must satisfy it.
  struct Compare {
    enum class Field : std::uint8_t { kValue = 1, kVersion, kCreated, kRevision, kLease };
    enum class Relation : std::uint8_t { kEqual = 1, kNotEqual, kLess, kGreater };
    Keys keys;
    Field field = Field::kValue;
    Relation relation = Relation::kEqual;
    std::string value = {};    ///< The operand of kValue,
    std::uint64_t number = 0;  ///< and of the others.
  };

  struct Step {
    Operation::Kind kind = Operation::Kind::kPut;
    Keys keys;                ///< Puts: one key.
    std::string value = {};   ///< Puts only.
    std::uint64_t limit = 0;  ///< Gets: maximum number of entries; 0: none is set.
    bool previous = false;    ///< Puts and deletes: return what was replaced or deleted.
    std::uint64_t lease = 0;  ///< Puts: delete the key when this lease ends; 0: none.
    bool keep_value = false;  ///< Puts of a key that exists: leave its value as it is,
    bool keep_lease = false;  ///< and its lease. kNotFound if there is no such key.
    bool keys_only = false;   ///< Gets: leave the values out.
  };

  /// If all comparisons hold, the steps in `then` run, else those in `otherwise`: as a whole, at most
  /// once. Up to 128 of each, and as many bytes in all as one value may have.
  struct Transaction {
    std::vector<Compare> compares = {};
    std::vector<Step> then = {};
    std::vector<Step> otherwise = {};
  };

  struct TransactionReply {
    /// kOk, or kConditionFailed if `otherwise` ran. Any other outcome as for a put.
    Reply reply;
    struct Result {
      std::uint64_t count = 0;     ///< Keys found or deleted.
      bool more = false;           ///< Entries are missing: of the limit, or beyond 256 KiB in all.
      std::vector<Entry> entries;  ///< Those found, replaced or deleted.
    };
    /// One for each step that ran. Empty if an answer was lost, and the cluster remembers only the
    /// outcome when it is asked again.
    std::vector<Result> results;
  };

  /// What a watch reads, and how far it has come. It may be kept, even over a restart of the program,
  /// and continued by any client.
  struct Watch {
    Keys keys;
    std::uint64_t revision = 0;  ///< Changes after this revision come next,
    std::uint32_t skip = 0;      ///< except so many of the next one, which were read already.
    bool begun = false;  ///< Set by Next. A compaction (etcd's clients) does not end it then.
  };

  struct NodeStatus {
    unsigned node = 0;
    bool reachable = false;
    std::string role;           ///< "leader", "follower", "candidate", "learner", "forming".
    bool quorum = false;        ///< It leads with a majority, or hears a leader that does.
    std::uint64_t decided = 0;  ///< The last slot that it knows as decided.
    unsigned leader = 0;        ///< 0: none known.
    std::string message;        ///< Its situation, or why it can't be reached: a sentence.
  };

  struct Block {
    struct Request {
      /// "put", "del"; "genesis", "form", "readmit", "recover"; "hidden": this client's key has no access
      /// to it, and the value is its hash (32 bytes).
      std::string operation;
      std::string key;
      std::string value;
      std::uint64_t client = 0;
      std::uint64_t sequence = 0;
    };
    std::uint64_t slot = 0;
    std::string hash;        ///< SHA-256 of its header, 64 hexadecimal digits.
    std::string previous;    ///< Hash of the block before it.
    std::uint64_t time = 0;  ///< The leader's clock: microseconds since the Unix epoch.
    bool decided = false;
    std::vector<Request> requests;
  };

  /// What a receipt proves: the cluster decided this request.
  struct Proven {
    Block::Request request;  ///< Without a value if the receipt shows only its hash.
    std::string value_hash;  ///< SHA-256 of the value, 64 hexadecimal digits.
    std::uint64_t slot = 0;  ///< The request's block,
    std::uint64_t time =
        0;  ///< and its time: the leader's clock, microseconds since the Unix epoch.
    /// When a majority of the nodes signed: the median of their clocks, in the same unit.
    std::uint64_t signed_at = 0;
  };

  /// What a request did, as a majority of the nodes has signed it.
  struct ProvenOutcome {
    struct Change {
      std::string key;
      std::string value_hash;     ///< Of a put: SHA-256, 64 hexadecimal digits. Empty: a delete.
      std::uint64_t deleted = 0;  ///< The number of deleted keys from `key` to `last_key`.
      std::string last_key;
    };
    std::uint64_t revision = 0;  ///< 0: the request changed no key.
    std::vector<Change> changes;
  };

  /// All keys that existed in a range at one revision, as a majority of the nodes has signed them.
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
    std::string from;  ///< The range begins with this key,
    std::string to;    ///< and ends before this one. Empty: it has no end.
    std::string
        next;  ///< If not empty, the proof ends before this key, and the next part begins there.
    std::uint64_t revision = 0;
    bool is_newest = false;       ///< Whether that was the newest revision when the nodes signed.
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
    /// The last revision at which the cluster was restored or imported, if that is in the span, or 0.
    std::uint64_t skipped_after = 0;
    bool is_newest = false;
    /// The span runs from the empty store to the newest revision, crosses no restore, and has no overwrite
    /// or delete.
    bool is_append_only = false;
    std::uint64_t signed_at = 0;  ///< Of the oldest part.
    std::vector<Item> items;
  };

  /// Reads the cluster file. The first operation connects. Returns null, with a sentence in
  /// `error`, if the file can't be used.
  static std::unique_ptr<Client> Open(const Options& options, std::string* error);
  /// Waits for operations in flight. Those not yet sent are reported as kUnavailable.
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  Reply Put(const std::string& key, const std::string& value);
  /// kNotFound if the key did not exist.
  Reply Del(const std::string& key);
  /// Deletes any number of keys, and sets `deleted`, if not null, to that number; it may be 0. One
  /// transaction deletes all of them. Other operations of this client wait meanwhile.
  Reply DelRange(const Keys& keys, std::uint64_t* deleted = nullptr);
  /// Linearizable: it sees every write that was acknowledged before it began.
  Reply Get(const std::string& key);
  /// Visits the keys from `first` on and before `end` (empty: no upper end) in byte order.
  /// `Range(prefix, EndOfPrefix(prefix), …)` visits the keys that begin with the prefix. All entries
  /// show the store at one revision. `visit` is called on the client's thread; it must neither wait
  /// for this client nor throw.
  Reply Range(const std::string& first, const std::string& end,
              const std::function<void(const Entry&)>& visit);
  struct RangeOptions {
    std::uint64_t limit = 0;     ///< The most entries to visit; 0: all.
    std::uint64_t revision = 0;  ///< The store as it was at this revision; 0: as it is.
    bool keys_only = false;      ///< Leaves the values out.
    bool descending = false;     ///< The last key first. It counts the whole range before.
  };
  Reply Range(const Keys& keys, const RangeOptions& options,
              const std::function<void(const Entry&)>& visit);
  /// Sets `count` to the number of these keys.
  Reply Count(const Keys& keys, std::uint64_t* count);
  /// Visits the versions of the key, newest first, `limit` at most (0: all); of a deletion, `version` is 0.
  /// kNotFound if there are none.
  Reply History(const std::string& key, std::uint64_t limit,
                const std::function<void(const Entry&)>& visit);
  TransactionReply Transact(const Transaction& transaction);
  /// Does not wait; see RunAsync.
  std::future<TransactionReply> TransactAsync(const Transaction& transaction);

  /// Like Put, and sets `receipt` to the bytes of a receipt: it proves to anybody, years later and
  /// without a cluster, that the put was decided (docs/use/proofs.md). This takes up to 0.1 s longer,
  /// because a majority must sign. Other operations of this client wait meanwhile. If the put is ok and
  /// the receipt can't be had, `receipt` is empty and the message says why: try Receipt later.
  Reply Put(const std::string& key, const std::string& value, std::string* receipt);
  /// The receipt of the last write of the key. kNotFound if there is no such key.
  Reply Receipt(const std::string& key, std::string* receipt);
  /// The receipt of the put or delete that made the version which the key had at the revision.
  Reply ReceiptAt(const std::string& key, std::uint64_t revision, std::string* receipt);
  /// If a transaction has other values too, the key's receipt shows only hashes, unless `show` is true.
  void ShowWholeRequests(bool show);
  /// If true, later receipts leave out the outcome: they prove only that a request was decided.
  void OmitOutcomes(bool omit);
  /// Checks a receipt without a cluster, and sets `proven` if the reply is ok. `cluster_key`: the line
  /// that `cairn key` prints; get it from somebody you trust. kIntegrity: the message says what is wrong.
  static Reply CheckReceipt(const std::string& receipt, const std::string& cluster_key,
                            Proven* proven);
  /// The same for a cluster that was restored or recovered. `recoveries`: each SLOT:HASH that `cairn restore`
  /// or `cairn recover` has printed; get them from somebody you trust, too.
  static Reply CheckReceipt(const std::string& receipt, const std::string& cluster_key,
                            const std::vector<std::string>& recoveries, Proven* proven);
  /// Checks a receipt likewise, and sets what its request did. kUsage if the receipt has no outcome.
  static Reply CheckOutcome(const std::string& receipt, const std::string& cluster_key,
                            const std::vector<std::string>& recoveries, ProvenOutcome* outcome);

  /// Gets a proof of the key's value, or of its absence, at the revision. 0: the newest one.
  Reply ProveKey(const std::string& key, std::uint64_t revision, std::string* proof);
  /// Gets a proof of all keys that begin with the prefix. A long range has several parts.
  Reply ProvePrefix(const std::string& prefix, std::uint64_t revision,
                    std::vector<std::string>* parts);
  /// Checks such a proof without a cluster, like CheckReceipt. Compare its range with the one you expect.
  static Reply CheckEntries(const std::string& proof, const std::string& cluster_key,
                            const std::vector<std::string>& recoveries, ProvenEntries* entries);
  /// Gets a proof of all puts and deletes under the prefix, from revision `first` (0: the oldest that is not
  /// pruned) to `last` (0: the newest).
  Reply ProveChanges(const std::string& prefix, std::uint64_t first, std::uint64_t last,
                     std::vector<std::string>* parts);
  /// Checks all parts of such a proof without a cluster. Compare its range and span with those you expect.
  static Reply CheckChanges(const std::vector<std::string>& parts, const std::string& cluster_key,
                            const std::vector<std::string>& recoveries, ProvenChanges* changes);

  /// The options of `cairn verify` with the same names.
  struct Demands {
    std::optional<std::string> head = {};  ///< The content of any recent proof that you trust.
    bool newest = false;
    std::optional<std::string> prefix = {};
    std::vector<std::string> absent = {};  ///< Implies `newest`, unless `at` is set.
    std::optional<std::uint64_t> at = {};
  };
  /// Checks one proof of any kind, with all its parts. Returns kIntegrity if it fails a demand, lacks a part
  /// or belongs to a history that a restore abandoned. Only this check, with a head, notices retired keys.
  static Reply CheckDemands(const std::vector<std::string>& parts, const std::string& cluster_key,
                            const std::vector<std::string>& recoveries, const Demands& demands);

  struct LeaseOptions {
    /// For so long the cluster waits for a program that no longer keeps its lease alive: 1 s to a year.
    std::chrono::seconds life = std::chrono::seconds(10);
    /// Called once, on a thread of the lease, when the lease is lost. It must not destroy the lease.
    std::function<void()> lost = nullptr;
  };
  /// Makes a lease that keeps itself alive, and sets `lease` if the reply is ok. Keys that are put with
  /// its id (Step::lease) exist as long as the object does.
  Reply HoldLease(const LeaseOptions& options, std::unique_ptr<Lease>* lease);
  /// Waits until no other program holds the lock `name`, and takes it; programs that wait get it in
  /// turn. The lock is held until the object is destroyed, or its lease is lost. kUnavailable: it was
  /// not free within `patience`. `cairn lock` takes the same locks.
  Reply Lock(const std::string& name, std::chrono::microseconds patience,
             const LeaseOptions& options, std::unique_ptr<Lease>* lock);

  /// Makes a lease that nobody keeps alive, and sets `lease` to its id. It ends when it was not kept
  /// alive for `life`; then the keys that were put with it are deleted.
  Reply GrantLease(std::chrono::seconds life, std::uint64_t* lease);
  /// Gives the lease its full life again. kNoLease if it has ended.
  Reply KeepAlive(std::uint64_t lease);
  /// Ends the lease now. kNoLease if it has ended before.
  Reply EndLease(std::uint64_t lease);
  struct LeaseState {
    std::uint64_t id = 0;
    std::chrono::seconds life{};       ///< As granted.
    std::chrono::microseconds left{};  ///< Until it ends, if nobody keeps it alive.
  };
  /// Sets `leases` to the leases that this client may see, the first 50,000 by id.
  Reply Leases(std::vector<LeaseState>* leases);

  /// Sets `changes` to those that come next, in order, and moves the watch on. Waits for the first one,
  /// but no longer than 0.6 s: no changes is a normal reply. After an error, call again: nothing is
  /// missed. Only kCompacted lasts: then the reply's revision is the first one whose changes can be read.
  /// Other operations of this client wait meanwhile: use a separate client to watch.
  /// `previous`, if not null, gets an element for each change: what the key had before that revision, or
  /// nothing if the change creates the key.
  /// Reading them may wait some seconds for the index of versions.
  Reply Next(Watch* watch, std::vector<Entry>* changes,
             std::vector<std::optional<Entry>>* previous = nullptr);

  /// The first key after all keys that begin with the prefix; empty: there is none.
  static std::string EndOfPrefix(const std::string& prefix);
  /// Runs many operations at once. The replies are in the order of the operations.
  std::vector<Reply> Run(const std::vector<Operation>& operations);

  /// Like Run, but does not wait. At most 65,536 operations or 64 MiB of them may be queued; beyond
  /// that the reply is kUnavailable at once.
  std::future<Reply> RunAsync(Operation operation);
  /// `done` is called once: on the client's thread, or on the caller's if nothing could be sent. It
  /// must neither wait for this client nor throw.
  void RunAsync(Operation operation, std::function<void(Reply)> done);

  /// Which blocks a cluster keeps (docs/operate/disk.md).
  struct Policy {
    enum class Kind : std::uint8_t {
      kAll,        ///< All blocks. This is the default.
      kCompacted,  ///< Blocks are deleted when a client has compacted past them.
      kPeriod,     ///< The blocks of the last one to two periods.
    };
    Kind kind = Kind::kAll;
    std::chrono::seconds period{};  ///< kPeriod only: at least 1 s.
    /// The hashes of pruned blocks are deleted too, so their receipts can't be refreshed.
    bool drop_hashes = false;
  };
  /// Sets the policy. kDenied unless this client is an admin.
  Reply Retain(const Policy& policy);
  /// Sets `policy` to the cluster's, as the node that has applied most knows it.
  Reply ReadPolicy(Policy* policy);
  /// Deletes all blocks that are decided so far, under any policy, and with them all old revisions. The
  /// present keys stay. For admins. It returns when the cluster has agreed on a checkpoint, whose slot is
  /// in the reply; the nodes free the space afterwards. kUnknown: that took longer than `patience`,
  /// and may still happen. Other operations of this client wait meanwhile.
  Reply Prune(std::chrono::microseconds patience = std::chrono::hours(1));

  /// How a node is reached: its [[node]] table of the cluster file (docs/operate/members.md).
  struct NodeAddress {
    std::string host = {};
    std::uint16_t client_port = 0;
    std::uint16_t peer_port = 0;
    std::uint16_t http_port = 0;  ///< 0: none, like the next.
    std::uint16_t etcd_port = 0;
    std::string key = {};  ///< The public half of its key, in base64; empty: none.
  };
  struct MemberStatus {
    unsigned node = 0;
    std::string role =
        {};  ///< "voter", "learner", or "joining": it gets a vote once it has caught up.
    NodeAddress address = {};
    bool connected = false;    ///< The leader hears it.
    std::uint64_t behind = 0;  ///< Decided blocks that it lacks, if it is connected.
  };
  struct Membership {
    std::vector<MemberStatus> members = {};  ///< Ascending by id.
    unsigned bears = 0;                      ///< How many of the connected voters may fail.
    bool change_open = false;  ///< A voter has come or gone, and the next one must wait.
    std::string waits = {};    ///< What that change, or a joining node, waits for.
  };
  /// Sets `membership` if the reply is ok. kUnavailable without a majority.
  Reply ListMembers(Membership* membership);

  // The next four are for admins. The message of a refusal names the next step.
  // kUnknown: the change has taken longer than the timeout or `patience`, and may still happen; it is safe
  // to call again. Other operations of this client wait meanwhile.

  /// Returns when the cluster has the node. Start it with a file that has the cluster key. Unless it is a
  /// `learner`, the leader gives it a vote once it has caught up; PromoteMember waits for that.
  Reply AddMember(unsigned node, const NodeAddress& address, bool learner = false);
  /// Returns when the node votes.
  Reply PromoteMember(unsigned node, std::chrono::microseconds patience = std::chrono::hours(1));
  /// Returns when the cluster has the node's new address and key.
  Reply UpdateMember(unsigned node, const NodeAddress& address);
  /// Returns when the node may be switched off.
  Reply RemoveMember(unsigned node, std::chrono::microseconds patience = std::chrono::minutes(1));

  /// The status of all members, ascending by id; takes about a second at most.
  std::vector<NodeStatus> Status();
  /// Visits the blocks first..last of one node's chain (0: any node that answers) in order, and
  /// verifies each. It ends early, with kOk, where the node's chain ends. `visit` is called on the
  /// client's thread; it must neither wait for this client nor throw. Other operations of this
  /// client wait meanwhile: use a separate client to read a long chain.
  Reply Chain(unsigned node, std::uint64_t first, std::uint64_t last,
              const std::function<void(const Block&)>& visit);

  class Impl;  ///< Not for users.
  explicit Client(std::unique_ptr<Impl> impl);

 private:
  std::unique_ptr<Impl> impl_;
};

/// A lease that keeps itself alive: a thread with connections of its own renews it at a third of its
/// life, at any node. It does not need the client that made it. It may be used by many threads.
class Lease {
 public:
  /// Ends the lease, and deletes its keys. If no node answers within a third of its life, the cluster
  /// does so when its time is over.
  ~Lease();
  Lease(const Lease&) = delete;
  Lease& operator=(const Lease&) = delete;

  [[nodiscard]] std::uint64_t id() const;
  /// False from the moment at which only a third of its life is left, because no node could be reached
  /// or this program slept: end within that time what must not go on without the lease. A lost lease
  /// stays lost.
  [[nodiscard]] bool held() const;
  /// Locks: the fencing token. It grows from holder to holder. Send it along with all that the lock
  /// protects, and refuse a lower one there than the last: a holder may be too slow to see that it has
  /// lost the lock.
  [[nodiscard]] std::uint64_t token() const;

  class Impl;  ///< Not for users.
  explicit Lease(std::unique_ptr<Impl> impl);

 private:
  std::unique_ptr<Impl> impl_;
};

}  // namespace cairn
