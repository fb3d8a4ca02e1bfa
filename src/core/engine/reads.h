#pragma once
// Serves ranges, read-only transactions and the versions of a key from this node's own data.
//
// A linearizable read first gets a read point, which costs a quorum round (R9), and waits until the node has
// applied that slot. A read at a revision then uses the cheapest source that has the revision: the present
// state, a kept snapshot, the undo log (core/kv/undo_log.h), or the version index.

#include <map>
#include <optional>
#include <vector>

#include "core/engine/index_keeper.h"
#include "core/engine/range_counts.h"
#include "core/engine/snapshots.h"
#include "core/replica/effects.h"
#include "core/replica/proofs/statement_maker.h"

namespace cairn::engine {

class Reads {
 public:
  /// The pointers are not owned.
  Reads(const Environment* env, RangeReplies* replies, IndexKeeper* index)
      : env_(env), replies_(replies), index_(index), snapshots_(env) {}

  /// Replies to the range call or lets it wait, and returns the approximate size of the reply.
  std::size_t Serve(InboundCall& call, NodeId leader, const TimeIsUp& time_is_up);
  /// Returns the sources from which statements read blocks and entries. They refer to `time_is_up`.
  [[nodiscard]] replica::StatementSources ForStatements(const TimeIsUp& time_is_up);
  /// Turns the undo log on for at least this time. It costs each put a read.
  void ExpectRecentReads(Micros time = 60 * kSecond);

  /// Calls `request` once for each author of new linearizable reads. It returns the token of a read point.
  void RequestReadPoints(const std::function<replica::Token(const Author&)>& request);
  /// Returns false if the answer is not one of these read points.
  bool TakeReadPoint(const replica::LocalAnswer& answer);
  /// Queues the reads whose read points are applied. Call it in each turn, before any read.
  void Work(Micros now);

 private:
  struct Waiting {
    InboundCall call;
    Slot read_point = 0;
    Micros deadline = 0;
  };
  /// A statement for which this node has preferred a newer head.
  struct Declined {
    api::RangeCall range;
    Micros until = 0;
  };

  std::size_t ServeTransaction(InboundCall& call, NodeId leader);
  // Each Read function reads one part from its source, or returns nothing if the source lacks it.
  /// Tries every source but the index, the cheapest first.
  std::optional<api::RangePart> ReadRecent(const api::RangeCall& range,
                                           const kv::PartLimits& limits);
  std::optional<api::RangePart> ReadPresentOrSnapshot(const api::RangeCall& range,
                                                      const kv::PartLimits& limits);
  api::RangePart ReadPresent(const api::RangeCall& range, const kv::PartLimits& limits);
  /// `snapshot` may be null.
  std::optional<api::RangePart> ReadSnapshot(Snapshots::Snapshot* snapshot,
                                             const api::RangeCall& range,
                                             const kv::PartLimits& limits);
  /// Requires: ReadPresentOrSnapshot has returned nothing.
  std::optional<api::RangePart> ReadUndoLog(const api::RangeCall& range,
                                            const kv::PartLimits& limits);
  Result<api::RangePart> ReadIndex(const api::RangeCall& range, const TimeIsUp& time_is_up);
  [[nodiscard]] bool IsReadablePast(const api::RangeCall& range) const;
  /// Keeps a snapshot of the present state for later pages, if the cache has space.
  void PinPresent(bool is_spare);
  [[nodiscard]] api::RangePart ReadTable(const kv::TableView& table, const api::RangeCall& range,
                                         const kv::PartLimits& limits);
  [[nodiscard]] std::optional<api::RangePart> RewindKey(const api::RangeCall& range,
                                                        const kv::PartLimits& limits);
  /// See replica::StatementSources::prefers_newer_head.
  bool PrefersNewerHead(const api::RangeCall& range, bool is_of_the_head);

  const Environment* env_;
  RangeReplies* replies_;
  IndexKeeper* index_;
  Snapshots snapshots_;
  RangeCounts counts_;
  // A linearizable read passes through these three in order.
  std::map<Author, std::vector<InboundCall>> new_;
  std::map<replica::Token, std::vector<InboundCall>> requested_;
  std::vector<Waiting> waiting_;
  Micros undo_until_ = 0;    // 0: the undo log is off.
  Revision undo_since_ = 0;  // The revision at which it was turned on.
  std::vector<Declined> declined_;
};

}  // namespace cairn::engine
