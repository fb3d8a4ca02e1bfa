#pragma once
// The calls of clients and the replies of nodes, as plain structs. Each door translates them into
// the protocol of its clients (net/codec/client_codec.h: Protobuf).
// Every call carries an id that its client chose; the reply carries the same id. A call gets one
// reply (ChainCall: one part; the client asks again from the next slot).

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "api/answer.h"
#include "api/lease.h"
#include "api/manage.h"
#include "api/range.h"
#include "api/status_report.h"
#include "api/trace.h"
#include "base/common/block.h"
#include "base/common/types.h"
#include "base/common/version.h"

namespace cairn::api {

/// A client's first call: who is the node, and what is decided? (A session needs a base slot.)
struct Hello {};
/// A put or delete, applied exactly once for each (client, sequence).
struct Write {
  Request request;
  /// The caller may read the rest of the result from the past. This hint is not sent over a network.
  bool may_read_result = false;
};
/// A linearizable read.
struct Read {
  std::string key;
};
/// Reads what this node has, possibly old. A client must ask for this explicitly.
struct StaleRead {
  std::string key;
};
struct StatusCall {
  /// The nodes are to compare their states now. StatusReport::comparison shows the result later.
  bool compare = false;
};
/// Asks for the blocks first..last (inclusive) that this node has. A part may end earlier (size).
struct ChainCall {
  Slot first = 0;
  Slot last = 0;
  bool with_unchanged = false;  ///< Asks for ChainPart::unchanged. Only the HTTP port sets it.
};
struct FaultCall {
  enum class Kind : std::uint8_t {
    kFailLink = 1,
    kFixLink = 2,
    kFailProcess = 3,
    // Stops (node/faults/fault_injector.h).
    kDelay = 4,
    kHoldAccepted = 5,
    kHoldPromise = 6,
    kHoldDecided = 7,
    kRelease = 8,
    kPause = 9,
    kResume = 10,
    kCrashBeforeCommit = 11,
    kCrashAfterCommit = 12,
    kCrashNever = 13,
    kSlowDisk = 14,
    kFullDisk = 15,
    kFreeDisk = 16,
    kWipe = 17,
    // Faults of the client ports (node/faults/client_faults.h).
    kCutClients = 18,
    kBreakWatches = 19,
    kIntercept = 20,
    // Faults of syncs (node/faults/sync_faults.h).
    kFakeSync = 21,
    kRealSync = 22,
  };
  Kind kind = Kind::kFailLink;
  NodeId a = 0;          ///< Links only: one end, the node that is called.
  NodeId b = 0;          ///< Links: the other end. kDelay: towards this node; 0: towards all.
  std::uint32_t ms = 0;  ///< kDelay and kSlowDisk; 0 ends them.
  std::string interception = {};  ///< kIntercept: see proto/crashtest/crashtest.proto.
};

/// The cluster file has changed: the node reads its keys and clients again. The reply is FaultDone.
struct ReloadCall {};

/// The keys from `from` on and before `to`, for a proof of their entries (core/chain/statement.h).
struct EntriesQuery {
  std::string from = {};
  std::string to = {};      ///< Empty: there is no end.
  Revision revision = 0;    ///< 0: the newest.
  bool hash_only = false;   ///< Leave the values out.
  bool of_changes = false;  ///< Asks for all their changes up to `revision` instead.
  Revision first = 0;  ///< The first revision of the changes. 0: the oldest that is not pruned.
  std::uint64_t offset = 0;  ///< How many changes of that revision the earlier parts have.

  friend bool operator==(const EntriesQuery&, const EntriesQuery&) = default;
};

/// Asks for a signed head of the history, with its proof (core/chain/proof.h). It covers at least all that
/// the node has applied now. The reply is a ProofFile.
struct HeadCall {
  Slot slot = 0;   ///< The head must cover this one, too.
  Slot older = 0;  ///< The size of an older head, to compare with; 0: none.
  /// If the cluster has lost its proofs, the leader names the present keys as a recovery.
  bool recover = false;
  /// Asks for a proof of these entries under the head.
  std::optional<EntriesQuery> entries = {};
  /// The size of the head that the proof must continue (core/chain/audit.h), or 0.
  Slot after = 0;
};

/// Asks for the receipt of one request (core/chain/proof.h). The reply is a ProofFile.
struct ReceiptCall {
  Slot slot = 0;            ///< Of its block.
  std::uint32_t index = 0;  ///< Its place in the block, if neither key nor sequence is given.
  std::string key = {};     ///< The last request in the block that writes this key.
  ClientId client = 0;      ///< The session of the caller, and
  Sequence sequence = 0;    ///< the request in it; 0: none.
  bool hash_only = false;   ///< Leave the value out.
  /// To refresh a receipt: the encoded header of its block. The reply proves only this block, for which
  /// the node needs nothing but its history.
  std::string header = {};
  /// With `key`: the request that changed the key at this revision. 0: the last one in the block.
  Revision revision = 0;
  /// The caller can verify a receipt with the request's outcome, and gets one if a majority can sign it.
  bool with_outcome = false;
  Slot after = 0;  ///< As in HeadCall.
};

/// One step of a backup. The reply is a BackupPart. After each step but kDone, the node keeps its base where
/// it is for a minute.
struct BackupCall {
  enum class Step : std::uint8_t {
    kBlocks = 0,  ///< The decided blocks first..last; at least the first one.
    kHeads =
        1,  ///< The kept heads (core/replica/proofs/heads.h) of the sizes first..last, the smallest first.
    kDone = 2,  ///< A backup up to the slot `last` is complete. The node notes the time.
    kIndex =
        3,  ///< The piece number `first` of the index of the base's file (core/checkpoint/index.h).
    kParts = 4,  ///< The parts first..last of that file; at least the first one.
  };
  Step step = Step::kBlocks;
  Slot first = 0;
  Slot last = 0;
  Slot base = 0;             ///< For kIndex and kParts: the slot of the file.
  std::uint64_t backup = 0;  ///< A random number that all calls of one backup have.
};

/// What happened at this node? A client that asks again within two seconds or so misses nothing.
struct TraceCall {
  std::uint32_t kinds = kTraceAll;
  // From the last answer: the life of the node, and the last event.
  std::uint64_t life = 0;
  std::uint64_t after = 0;
  Micros within = 0;  ///< If the node is in another life now: how far back to begin.
  /// Asks for an event with the node's whole state. Only the HTTP port sets it, for a new viewer.
  bool wants_state = false;
};

/// Reads users and roles linearizably: one user with its roles, one role, or else all. The reply is
/// an Answer whose value is api::EncodeUsers (api/user_format.h).
struct UsersCall {
  std::optional<std::string> user = {};
  std::optional<std::string> role = {};
  /// Keeps the hashes of passwords and tokens. Only the node's own ports can set this.
  bool with_secrets = false;
};

using CallBody = std::variant<Hello, Write, Read, StaleRead, RangeCall, LeaseCall, StatusCall,
                              ChainCall, FaultCall, TraceCall, ReloadCall, HeadCall, ReceiptCall,
                              BackupCall, ManageCall, UsersCall>;
struct ClientCall {
  std::uint64_t id = 0;
  CallBody body;
};

struct Welcome {
  NodeId node = 0;
  std::string cluster_name;
  Hash cluster;  ///< Hash of the genesis block.
  Slot decided = 0;
  NodeId leader = 0;                       ///< 0: none known.
  ClusterVersion speaks = kFirstVersion;   ///< The greatest cluster version that the node runs.
  ClusterVersion version = kFirstVersion;  ///< The one that it has applied.
};
struct ChainPart {
  std::vector<BlockPtr> blocks;
  Slot tip = 0;  ///< The node's newest slot.
  Slot decided = 0;
  Slot base = 0;  ///< The blocks below it are pruned, except those that its checkpoint keeps.
  std::vector<Slot> unchanged = {};  ///< The applied blocks whose writes changed no key.
};
/// Maps the name of each setting that admits clients, such as `client "ann"`, to the setting's digest.
using AccessRules = std::map<std::string, Hash>;
struct FaultDone {
  std::string words;
  AccessRules access = {};  ///< Set after a ReloadCall.
  std::string calls = {};   ///< Set after kIntercept: a crashtest::InterceptedCalls.
};

/// A file that proves something without a node.
struct ProofFile {
  std::string text;
};

/// Blocks in their encoded form, notes of heads, or pieces of a base: each one as u32 length and bytes. The
/// client verifies them. If they end early, it asks again for the rest.
struct BackupPart {
  std::string items;
  // The answer to kHeads also describes the node's base, if it has one.
  Slot base = 0;
  Hash digest = {};
  std::uint64_t index_bytes = 0;
};

struct TracePart {
  std::uint64_t life = 0;
  std::uint64_t last = 0;  ///< All wanted events up to this one have been sent.
  Micros time = 0;         ///< Time of day, by the node's clock.
  bool gap = false;        ///< Events are missing before the first one.
  std::vector<TraceEvent> events = {};
  /// If the process ends after the last event: "before sync", "after sync", "failProcess", "wipe",
  /// "restart" or "stop", and the time of day.
  std::string crash = {};
  Micros crash_time = 0;
  /// For kTraceReplay, if the node has started within the requested time: what it found on its disk, as JSON.
  std::string start = {};
};
/// Events in one part. If a part has this many, there may be more.
inline constexpr std::size_t kMostTraceEvents = 50;

/// Writes, reads and all errors are answered with an Answer.
using ReplyBody = std::variant<Welcome, Answer, StatusReport, ChainPart, RangePart, FaultDone,
                               TracePart, ProofFile, BackupPart>;
struct ClientReply {
  /// The call's id. 0: the call could not be accepted, and the Answer says why.
  std::uint64_t id = 0;
  ReplyBody body;
  NodeId node = 0;             ///< The node that answers, by its frame; 0: not named.
  std::optional<Hash> formed;  ///< Hash of the cluster's block 1, if the node knows it as decided.
  Hash genesis = {};           ///< Hash of its block 0.
  Slot members_at = 0;         ///< The slot of the node's table of members; 0: it has none.
};

}  // namespace cairn::api
