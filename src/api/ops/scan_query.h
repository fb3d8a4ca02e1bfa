#pragma once
// Defines the parameters of a scan (scan.h) and the summary that it returns besides the entries.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "api/range.h"
#include "api/transaction.h"

namespace cairn::ops {

/// Ties are broken by ascending key, even in a descending scan.
enum class SortBy : std::uint8_t { kKey, kVersion, kCreated, kRevision, kValue };

/// Selects and orders a scan's entries: they are filtered, then sorted, then cut to the limit.
struct ScanShape {
  std::uint64_t limit = 0;  ///< 0 means no limit.
  bool keys_only = false;
  bool count_only = false;   ///< Returns no entries; implies `wants_count`.
  bool wants_count = false;  ///< Computes ScanSummary::count and ScanSummary::more.
  bool wants_next = false;   ///< Computes ScanSummary::next and ScanSummary::more.
  api::RevisionFilter filter = {};
  SortBy sort = SortBy::kKey;
  bool descending = false;
};

class Overlay;

struct ScanQuery {
  std::string from = {};
  std::string to = {};  ///< Exclusive; empty means no upper bound.
  ScanShape shape = {};
  std::uint64_t lease = 0;  ///< If not 0, selects only the keys attached to this lease.
  Revision revision = 0;    ///< The revision to read at; 0 means the current one.
  bool stale = false;       ///< Reads the node's local state, which may be out of date.
  /// The revision was readable before, so ignore later compactions.
  bool is_continuation = false;
  /// With `revision`: sets ScanSummary::current_revision, which costs one more call.
  bool wants_current_revision = false;
  /// Limits the buffer of a sorted or reverse scan. A larger result takes further passes.
  std::size_t max_buffer_bytes = std::size_t{4} << 20;
  /// If not null, a sorted scan borrows from this budget before it takes a further pass.
  std::size_t* spare_buffer_bytes = nullptr;
  /// Changes to apply on top of the entries that are read (overlay.h).
  std::shared_ptr<const Overlay> overlay = {};
};

struct ScanSummary {
  // Valid from the first output on.
  Revision revision = 0;          ///< The revision at which the entries were read.
  Revision current_revision = 0;  ///< The store's revision when the scan began.
  Slot slot = 0;                  ///< The slot at which the first part was read.
  // Valid once the scan has ended.
  std::uint64_t returned = 0;            ///< Entries in the output.
  std::uint64_t count = 0;               ///< Keys in the range, ignoring the filter and the limit.
  bool more = false;                     ///< The limit cut off entries.
  std::optional<std::string> next = {};  ///< The first key that the limit cut off.
};

/// Returns the exclusive end of the span; empty means no upper bound.
[[nodiscard]] inline std::string EndOf(const api::KeySpan& span) {
  return span.to ? *span.to : api::KeyAfter(span.from);
}

/// Returns a call that reads no entries, only RangePart::revision and RangePart::compacted. `key`
/// is any key that the caller may read.
[[nodiscard]] api::RangeCall RevisionCall(const std::string& key, bool stale = false);

/// Returns true if `a` comes before `b` in the output.
[[nodiscard]] bool Precedes(const ScanShape& shape, const api::Entry& a, const api::Entry& b);

}  // namespace cairn::ops
