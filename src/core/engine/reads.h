#pragma once
// Serves ranges, read-only transactions and the versions of a key from this node's own data.
//
// A linearizable read first gets a read point (Raft's read index) by a quorum round (R9), and waits
// until the node has applied that slot. A read at a revision uses the cheapest source that has it:
// the current state, a cached snapshot, the undo log (core/kv/undo_log.h) or the version index.

#include <map>
#include <optional>
#include <vector>

#include "core/engine/index_manager.h"
#include "core/engine/range_count_cache.h"
#include "core/engine/snapshot_cache.h"
#include "core/replica/effects.h"
#include "core/replica/proofs/statement_maker.h"

namespace cairn::engine {

class Reads {
 public:
  /// The pointers are not owned.
  Reads(const Environment* env, RangeReplies* replies, IndexManager* index)
      : env_(env), replies_(replies), index_(index), snapshots_(env) {}

  /// Takes the call, and defers it again with `has_read_point` once its read point is applied.
  std::size_t AwaitReadPoint(InboundCall& call);
  /// Answers the range call or lets it wait. Returns the approximate size of the reply.
  std::size_t Serve(InboundCall& call, NodeId leader, const TimeIsUp& time_is_up);
  /// Returns the sources of blocks and entries for statements. `time_is_up` must outlive them.
  [[nodiscard]] replica::StatementSources MakeStatementSources(const TimeIsUp& time_is_up);
  /// Enables the undo log for at least this long. The log adds one read to each put.
  void ExpectRecentReads(Micros duration = 60 * kSecond);

  /// Calls `request` once per author of new linearizable reads. It must return its request's token.
  void RequestReadPoints(const std::function<replica::Token(const Author&)>& request);
  /// Handles the answer to such a request. Returns false if the token is unknown.
  bool OnReadPoint(const replica::LocalAnswer& answer);
  /// Defers the reads whose read points are at most `readable`. Call in each turn, before any read.
  void Poll(Micros now, Slot readable);

 private:
  struct WaitingRead {
    InboundCall call;
    Slot read_point = 0;
    Micros deadline = 0;
  };
  /// A statement that this node has declined in favor of a newer head.
  struct DeclinedStatement {
    api::RangeCall range;
    Micros expires_at = 0;
  };

  std::size_t ServeTransaction(InboundCall& call, NodeId leader);
  /// Tries every source but the index, cheapest first. This and the following functions read one
  /// part, and return nothing if their source lacks the revision.
  std::optional<api::RangePart> ReadRecent(const api::RangeCall& range,
                                           const kv::PartLimits& limits);
  std::optional<api::RangePart> ReadPresentOrSnapshot(const api::RangeCall& range,
                                                      const kv::PartLimits& limits);
  api::RangePart ReadPresent(const api::RangeCall& range, const kv::PartLimits& limits);
  /// `snapshot` may be null.
  std::optional<api::RangePart> ReadSnapshot(SnapshotCache::Snapshot* snapshot,
                                             const api::RangeCall& range,
                                             const kv::PartLimits& limits);
  /// Requires: ReadPresentOrSnapshot has returned nothing.
  std::optional<api::RangePart> ReadUndoLog(const api::RangeCall& range,
                                            const kv::PartLimits& limits);
  Result<api::RangePart> ReadIndex(const api::RangeCall& range, const TimeIsUp& time_is_up);
  [[nodiscard]] bool IsReadablePast(const api::RangeCall& range) const;
  /// Caches a snapshot of the current state for later pages, if the cache has space.
  void PinPresent(bool is_evictable);
  [[nodiscard]] api::RangePart ReadTable(const kv::TableView& table, const api::RangeCall& range,
                                         const kv::PartLimits& limits);
  [[nodiscard]] std::optional<api::RangePart> RewindKey(const api::RangeCall& range,
                                                        const kv::PartLimits& limits);
  /// Implements replica::StatementSources::prefers_newer_head.
  bool PrefersNewerHead(const api::RangeCall& range, bool is_at_head);

  const Environment* env_;
  RangeReplies* replies_;
  IndexManager* index_;
  SnapshotCache snapshots_;
  RangeCountCache counts_;
  // A linearizable read passes through these three queues in order.
  std::map<Author, std::vector<InboundCall>> new_reads_;
  std::map<replica::Token, std::vector<InboundCall>> requested_reads_;
  std::vector<WaitingRead> waiting_reads_;
  Micros undo_until_ = 0;    // 0 while the undo log is disabled.
  Revision undo_since_ = 0;  // The revision at which the undo log was enabled.
  std::vector<DeclinedStatement> declined_;
};

}  // namespace cairn::engine
