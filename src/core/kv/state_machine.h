#pragma once
// The key-value state: the result of replaying the chain. Apply depends only on the blocks (R11),
// not on a clock or on randomness: equal chains give equal tables, byte for byte.
//
// Requests of clients (kPut, kDel, kTxn, kLease, kRevoke, kCompact, kAuth) go through the sessions. Those of the cluster itself have
// client 0: kRevoke ends a lease that nobody kept alive; kForm, kReadmit and kRecover record the nodes' incarnations,
// kMembers the members, kIdentify the keys that sign heads; kRetain, kCheckpoint and kPrune are in retention.h. Any other request changes
// nothing and has the outcome kUsage, because all nodes must apply a decided block, and in the same
// way.
//
// The store has a revision: 1 when it is empty, and one more after each request that changed it.
// Only kSkip moves it further.
//
// A delete or the end of a lease may have any number of keys, so Apply may pause in the middle of a
// block. Where it pauses changes no result. The table's blocks stay whole, so a crash replays the block.
//
// In the table:
//   "a"                  u8 format version of the whole table (table_rows.h), u64 applied slot,
//                        hash of its block, u64 revision
//   "c"                  which incarnation each voter has, from the cluster's own requests (R7)
//   "d"                  incarnations that were replaced, oldest first: u32 node and u64
//                        incarnation each, the last kMaxReplaced
//   "e" slot (8, BE)     the effects of the block (see changes.h), and their pieces (see effects_chunk.h)
//   "f"                  u64 the first revision that can be read, after the first kCompact
//   "g"                  the revisions that were skipped (see skips.h)
//   "h"                  u64 the session horizon (see sessions.h)
//   "i"                  the keys that sign heads, as EncodeSigners writes them (base/common/signers.h)
//   "k" key              the entry of the key (see record.h)
//   "l", "m"             leases and their keys (see leases.h)
//   "n"                  the table of members, once the chain has one (base/common/members.h)
//   "p"                  the retention policy and the checkpoints (see retention.h)
//   "s" client (8, BE)   a session (see sessions.h)
//   "u"                  the users and roles (see user_rows.h)
//   "v"                  u32 the cluster version, unless it is 1

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/users.h"
#include "base/common/block.h"
#include "base/common/check.h"
#include "base/common/members.h"
#include "base/common/signers.h"
#include "base/common/status.h"
#include "base/common/version.h"
#include "core/kv/changes.h"
#include "core/kv/key_budget.h"
#include "core/kv/leases.h"
#include "core/kv/outcome.h"
#include "core/kv/recent_deletions.h"
#include "core/kv/recent_results.h"
#include "core/kv/retention.h"
#include "core/kv/sessions.h"
#include "core/kv/skips.h"
#include "core/kv/store.h"
#include "core/kv/table.h"
#include "core/kv/transaction.h"

namespace cairn::kv {

/// How far a table has applied the chain.
struct Position {
  Slot applied = 0;  ///< 0: only genesis is.
  Hash hash;         ///< Of the block at that slot; zero for genesis.
  Revision revision = 1;

  friend bool operator==(const Position&, const Position&) = default;
};
/// Like CheckFormat, but reads and checks only the position.
[[nodiscard]] Result<Position> PositionOf(const Table& table);
/// Integrity if the table has a format that this program does not know (the message names both
/// versions), or if its records about itself can't be read. Call it before making a StateMachine of
/// a table that outlives programs.
[[nodiscard]] Status CheckFormat(const Table& table);

/// The members by the table, like StateMachine::members. Nothing if their rows are damaged.
[[nodiscard]] std::optional<Members> MembersIn(const Table& table);

/// The operations that a state machine has applied since its construction.
struct AppliedCounts {
  std::uint64_t puts = 0;
  std::uint64_t deletes = 0;
  std::uint64_t transactions = 0;
};

class StateMachine {
 public:
  /// Loads the state from the table. An empty table is the state at genesis: applied() is 0, and
  /// genesis counts as applied. `table` is not owned and must outlive this object. The simulator sets
  /// a small `piece_keys`, so that a few keys make pieces and sweeps. Equal tables need equal ones.
  StateMachine(Table* table, std::uint64_t max_sessions, Micros session_rest = kSessionRest,
               std::size_t piece_keys = kMaxChunkKeys);

  /// Applies the block at applied() + 1 and returns an outcome for each of its requests. Requires:
  /// its parent is the block at applied(). Calls the table's EndBlock once, at the end.
  std::vector<Outcome> Apply(const Block& block);
  /// The same, but it returns nothing if it has paused, because the budget is spent.
  /// The next call, with the same block, goes on.
  std::optional<std::vector<Outcome>> Apply(const BlockPtr& block, KeyBudget* budget);
  /// Whether the block after applied() is half applied. Then the store must not be read, and the leases
  /// and sessions are those after some of its requests.
  [[nodiscard]] bool paused() const { return paused_ != nullptr; }
  /// Whether applying the next block may wait for the disk.
  [[nodiscard]] bool MayWait() const { return table_->MayWait(); }

  /// For an import, between two blocks: the caller has put the rows of a store with this revision into the
  /// table. No replay repeats that, so the next block must become the base of all nodes.
  void TakeRevision(Revision revision) { revision_ = applied_revision_ = revision; }

  /// These two require: not paused.
  [[nodiscard]] const Store& store() const {
    CAIRN_CHECK(!paused(), "no read sees half a block");
    return store_;
  }
  [[nodiscard]] std::optional<Entry> Get(std::string_view key) const { return store().Get(key); }
  /// See UndoLog::SetLimit.
  void SetUndoLimit(std::size_t bytes) { store_.undo_log().SetLimit(bytes); }
  /// Runs a transaction on the present store, without a block. Requires: api::IsReadOnly, and not paused.
  [[nodiscard]] TransactionOutcome Read(api::Transaction transaction,
                                        std::size_t max_result_bytes = kMaxTxnResultBytes);
  [[nodiscard]] const Leases& leases() const { return leases_; }
  /// The store's revision after the block at applied().
  [[nodiscard]] Revision revision() const { return applied_revision_; }

  /// The store can be read as it was from this revision on (api/compaction.h); 0: as it ever was.
  [[nodiscard]] Revision compacted() const { return applied_compacted_; }

  [[nodiscard]] const api::Users& users() const { return users_; }
  [[nodiscard]] const Skips& skips() const { return skips_; }
  [[nodiscard]] const Retention& retention() const { return retention_; }

  /// The rules for the next request.
  [[nodiscard]] ClusterVersion version() const { return version_; }

  /// What was recorded of the block when it was applied (changes.h). Requires: 0 < slot <= applied().
  [[nodiscard]] std::string EffectsOf(Slot slot) const;
  /// The effects of the block that Apply has just finished.
  [[nodiscard]] std::string_view last_effects() const { return effects_.bytes(); }
  /// Requires: those effects have a piece with this number.
  [[nodiscard]] std::unique_ptr<const EffectsChunk> PieceOf(Slot slot, std::size_t number) const {
    return std::make_unique<const EffectsChunk>(*table_, slot, number);
  }
  [[nodiscard]] const RecentDeletions& deletions() const { return deletions_; }

  /// The remembered outcome of a request, if it was applied and is still remembered (R10).
  /// kDenied if the session is another author's.
  [[nodiscard]] std::optional<Outcome> Recall(ClientId client, Sequence sequence,
                                              const Author& author = {}) const;
  /// What a transaction returned (api/transaction_format.h); empty if it is too long ago.
  [[nodiscard]] std::string ResultOf(ClientId client, Sequence sequence) const {
    return results_.Find(client, sequence);
  }
  /// Why a kAuth request has failed; OK if it has succeeded, or if it is too long ago.
  [[nodiscard]] Status UserErrorOf(ClientId client, Sequence sequence) const;
  /// False if a block of that time would refuse the request because its session has no room.
  [[nodiscard]] bool HasRoomFor(const Request& request, Micros time) const {
    return sessions_.HasRoomFor(request, time);
  }

  [[nodiscard]] Slot applied() const { return applied_; }
  /// Hash of the block at applied(); zero while that is genesis.
  [[nodiscard]] const Hash& applied_hash() const { return applied_hash_; }
  /// By the applied chain. It has no entry before block 1, and no addresses below cluster version 4.
  [[nodiscard]] const Members& members() const { return members_; }
  /// Voter -> incarnation by the applied chain; empty before block 1.
  [[nodiscard]] const std::map<NodeId, Incarnation>& incarnations() const { return incarnations_; }
  /// Who signs heads by the applied chain; nobody before the first kIdentify request.
  [[nodiscard]] const SignerList& signers() const { return signers_; }
  /// Whether the applied chain once named this incarnation of the node, and then another (R7).
  [[nodiscard]] bool IsReplaced(NodeId node, Incarnation incarnation) const;
  /// Whether all nodes were replaced in one step, with this incarnation or after it. The state does
  /// not tell that from readmissions of all nodes in the order of their ids, which count, too.
  [[nodiscard]] bool IsFromBeforeARecovery(NodeId node, Incarnation incarnation) const;
  [[nodiscard]] const AppliedCounts& counts() const { return counts_; }
  [[nodiscard]] std::size_t session_count() const { return sessions_.size(); }

 private:
  void Load();
  void BeginBlock(const Block& block);
  /// Applies the requests that have no outcome yet. False if it has paused.
  bool ApplyRequests(const Block& block, KeyBudget* budget);
  std::vector<Outcome> EndBlock(const Block& block);
  /// `place`: in the block. These return nothing if they have begun a transaction or the end of a lease,
  /// which Continue carries out.
  std::optional<Outcome> ApplyRequest(const Request& request, std::size_t place,
                                      const Block& block);
  std::optional<Outcome> ApplyOperation(const Request& request, std::size_t place, Slot slot);
  std::optional<Outcome> ApplyTransaction(const Request& request, std::size_t place, Slot slot);
  std::optional<Outcome> ApplyLease(const Request& request, std::size_t place, Slot slot);
  /// Returns nothing if it has paused.
  std::optional<Outcome> Continue(const Request& request, Slot slot, KeyBudget* budget);
  Outcome ApplyCompaction(const Request& request, std::size_t place, Slot slot);
  Outcome ApplyUsers(const Request& request, std::size_t place, Slot slot);
  Outcome ApplyMembers(const Block& block, std::size_t place);
  Outcome ApplySigners(const Request& request, Slot slot);
  Outcome ApplyVersion(const Request& request, Slot slot);
  Outcome ApplySkip(const Request& request, Slot slot);
  Outcome ApplyRetention(const Request& request, const Block& block);

  Table* table_;
  Store store_;
  Leases leases_;
  Sessions sessions_;
  Skips skips_{table_};
  RecentResults results_;
  RecentDeletions deletions_;
  AppliedCounts counts_;
  // Of the present block.
  EffectsRecorder effects_;
  std::vector<Outcome> outcomes_;
  BlockPtr paused_;
  std::unique_ptr<TransactionRun> transaction_;  // the one that has begun
  std::optional<api::LeaseId> ending_;           // the lease whose end has begun
  // After the last request.
  Revision revision_ = 1;
  Revision compacted_ = 0;
  ClusterVersion version_ = kFirstVersion;
  Retention retention_;
  api::Users users_;
  // After the last whole block.
  Revision applied_revision_ = 1;
  Revision applied_compacted_ = 0;
  Slot applied_ = 0;
  Hash applied_hash_;
  Members members_;
  std::map<NodeId, Incarnation> incarnations_;  // of its voters
  std::deque<std::pair<NodeId, Incarnation>> replaced_;
  SignerList signers_;
};

}  // namespace cairn::kv
