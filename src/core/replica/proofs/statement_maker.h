#pragma once
// Computes a statement (core/chain/statement.h) from this node's own blocks and state, in short
// steps. Nodes with equal chains get equal statements, however far they have applied past the head.
//
// Entries are read from a recent state, or from the current state if no block after the head has
// changed their range. Only otherwise is the version index needed.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "api/range.h"
#include "base/common/block.h"
#include "core/chain/statement.h"
#include "core/kv/base.h"
#include "core/kv/state_machine.h"
#include "core/replica/proofs/change_scan.h"

namespace cairn::replica {

/// An outcome lists the deleted keys individually if there are at most this many.
inline constexpr std::size_t kMaxListedDeletes = 64;
/// A statement ends before an entry or event, other than its first, that would exceed either limit.
inline constexpr std::size_t kMaxStatementBytes = std::size_t{1536} << 10;  ///< In the proof file.
inline constexpr std::size_t kMaxHashedBytes = std::size_t{64} << 20;       ///< Of values.

/// Gives a statement access to the data and the key that a node stores outside the replica.
struct StatementSources {
  kv::Base base = {};
  /// Returns the root of the history of that size, if the node can compute it.
  std::function<std::optional<Hash>(Slot size)> history_root;
  /// Returns a decided block above the base.
  std::function<Result<BlockPtr>(Slot slot)> read_block;
  /// Reads a part of a range at an earlier revision. Returns kUnavailable while the index lags.
  std::function<Result<api::RangePart>(const api::RangeCall& call)> read_past;
  std::function<chain::Signature(const std::string& text)> sign;
  /// Like `read_past`, but returns nothing if it would need the index.
  std::function<std::optional<api::RangePart>(const api::RangeCall& call)> read_recent =
      [](const auto&) { return std::nullopt; };
  /// Called when `read_recent` lacks the revision. Returns true if it will have the revisions of
  /// later heads. The client should then retry, which costs far less than building the index.
  std::function<bool(const api::RangeCall& call, bool is_at_head)> prefers_newer_head =
      [](const auto&, bool) { return false; };
  /// Limits for one statement of changes. Must be equal on all nodes; the simulator lowers them.
  std::size_t max_events = chain::kMaxStatementItems;
  std::size_t max_scanned_bytes = std::size_t{16} << 20;
};

class StatementMaker {
 public:
  enum class Progress : std::uint8_t { kDone, kMore, kWaiting };

  /// With `keeps_values`, the result also has the values, of which the statement has only hashes.
  StatementMaker(chain::Head head, chain::Question question, bool keeps_values);

  /// Does a bounded amount of work. After an error, there is no statement.
  [[nodiscard]] Result<Progress> Step(const kv::StateMachine& machine,
                                      const StatementSources& sources);

  [[nodiscard]] const chain::Head& head() const { return head_; }
  /// Returns why Step last returned kWaiting.
  [[nodiscard]] const std::string& wait_reason() const { return wait_reason_; }
  /// Returns the statement without signatures. Requires: Step has returned kDone.
  [[nodiscard]] chain::SignedStatement TakeStatement();

 private:
  [[nodiscard]] Status CheckHead(const kv::StateMachine& machine, const StatementSources& sources);
  [[nodiscard]] Status ReadOutcome(const kv::StateMachine& machine,
                                   const StatementSources& sources);
  /// Checks whether the next unscanned block after the head has changed the range.
  void ScanBlock(const kv::StateMachine& machine, const StatementSources& sources);
  [[nodiscard]] Result<Progress> ReadEntries(const kv::StateMachine& machine,
                                             const StatementSources& sources);
  Progress AddPart(api::RangePart part);
  /// Returns false if the statement is full.
  bool AddEntry(api::Entry entry);
  [[nodiscard]] Result<Progress> ReadChanges(const kv::StateMachine& machine,
                                             const StatementSources& sources);
  /// Counts the bytes of an entry or event, and returns whether they are within the limits.
  bool ChargeBytes(std::string_view key, std::string_view value);

  chain::Head head_;
  chain::Statement statement_;
  std::optional<std::vector<std::string>> values_;
  std::string wait_reason_;
  bool has_begun_ = false;
  bool is_at_head_;                // The question names no revision.
  bool needs_index_ = false;       // The current state can't answer the question.
  Slot scanned_slot_ = 0;          // The last block that ScanBlock has checked.
  Revision scanned_revision_ = 0;  // The revision after that block.
  std::string next_key_;
  std::size_t statement_bytes_ = 0;
  std::size_t hashed_bytes_ = 0;
  std::optional<ChangeScan> scan_;
};

}  // namespace cairn::replica
