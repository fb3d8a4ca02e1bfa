#pragma once
// What a scan is asked for, and what it finds beside the entries.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "api/range.h"
#include "api/transaction.h"

namespace cairn::ops {

/// Entries that are equal in this field come in ascending order of their keys, in both directions.
enum class SortBy : std::uint8_t { kKey, kVersion, kCreated, kRevision, kValue };

/// Which entries of a range are returned, and how: filtered first, then sorted, then cut to the limit.
struct Shape {
  std::uint64_t limit = 0;  ///< 0: none.
  bool keys_only = false;
  bool count_only = false;  ///< No entries; implies `counts`.
  bool counts = false;      ///< Summary::count and Summary::more are wanted.
  bool finds_next = false;  ///< Summary::next and Summary::more are wanted.
  api::RevisionFilter filter = {};
  SortBy sort = SortBy::kKey;
  bool descending = false;
};

class Overlay;

struct Query {
  std::string from = {};
  std::string to = {};  ///< Exclusive. Empty: there is no upper end.
  Shape shape = {};
  std::uint64_t lease = 0;  ///< The range has only the keys of this lease; 0: it has all.
  Revision revision = 0;    ///< As the store was then; 0: as it is.
  bool stale = false;       ///< Read what the node has, possibly old.
  bool goes_on =
      false;  ///< The revision was readable before, so a compaction since does not matter.
  bool finds_present =
      false;  ///< With a revision: Summary::present is wanted. It takes one more call.
  /// Bytes of entries that a sorted or descending scan holds. A larger result takes further passes.
  std::size_t memory = std::size_t{4} << 20;
  /// Changes that are laid over what is read (overlay.h).
  std::shared_ptr<const Overlay> overlay = {};
};

struct Summary {
  // Known from the first output on.
  Revision revision = 0;  ///< At which the entries were read.
  Revision present = 0;   ///< The store's revision when the scan began.
  Slot slot = 0;          ///< At which the first part was read.
  // Known at the end.
  std::uint64_t returned = 0;            ///< Entries in the output.
  std::uint64_t count = 0;               ///< Keys in the range, whatever the filter and the limit.
  bool more = false;                     ///< The limit has left entries out.
  std::optional<std::string> next = {};  ///< The key of the first of those.
};

/// The end of the span, exclusive; empty: there is none.
[[nodiscard]] inline std::string EndOf(const api::KeySpan& span) {
  return span.to ? *span.to : api::KeyAfter(span.from);
}

/// Asks for the store's revision (RangePart::revision and RangePart::compacted), and reads nothing. The key
/// is any that the caller may read.
[[nodiscard]] api::RangeCall RevisionCall(const std::string& key, bool stale = false);

/// Whether `a` comes before `b` in the output.
[[nodiscard]] bool Precedes(const Shape& shape, const api::Entry& a, const api::Entry& b);

}  // namespace cairn::ops
