#pragma once
// Defines the entries of the store, and the call and the reply that read a range of them.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/types.h"

namespace cairn::api {

/// A key with its value and metadata.
struct Entry {
  std::string key = {};
  std::string value = {};
  Slot slot = 0;              ///< The block that last wrote the key.
  Revision revision = 0;      ///< The revision of the last write (etcd: mod_revision).
  Revision created = 0;       ///< The revision of the creation (etcd: create_revision).
  std::uint64_t version = 0;  ///< Number of puts since the creation, starting at 1.
  std::uint64_t lease = 0;    ///< 0 if there is none.
  // Set only for past versions and for changes.
  Micros time = 0;     ///< The time of the block.
  Author author = {};  ///< The author of the write.
  /// With RangeCall::may_omit_values: the size of the value, if `value` lacks it.
  std::size_t omitted_bytes = 0;

  /// Returns true if this version or change is a delete.
  [[nodiscard]] bool deleted() const { return version == 0; }
  friend bool operator==(const Entry&, const Entry&) = default;
};

enum class View : std::uint8_t {
  kPresent = 0,   ///< The current entries.
  kAt = 1,        ///< The entries at `revision`, which the store must have reached.
  kVersions = 2,  ///< The versions of the key `from` up to `revision`, newest first.
  kChanges = 3,   ///< The changes after `revision`, in order.
};

/// Inclusive bounds on an entry's `revision` and `created`. 0 means no bound.
struct RevisionFilter {
  Revision min_revision = 0;
  Revision max_revision = 0;
  Revision min_created = 0;
  Revision max_created = 0;

  [[nodiscard]] bool Matches(Revision revision, Revision created) const {
    return revision >= min_revision && (max_revision == 0 || revision <= max_revision) &&
           created >= min_created && (max_created == 0 || created <= max_created);
  }
  friend bool operator==(const RevisionFilter&, const RevisionFilter&) = default;
};

/// Selects the changes for a call that serves many watches. The selection may change at any time.
class ChangeSelector {
 public:
  virtual ~ChangeSelector() = default;

  /// Precedes all questions about the changes up to `revision`.
  virtual void BeginRead(Revision revision) = 0;
  [[nodiscard]] virtual bool WantsChange(std::string_view key) const = 0;
  [[nodiscard]] virtual bool WantsPrevious(std::string_view key) const = 0;
  [[nodiscard]] virtual std::size_t CountWatches() const = 0;
};

/// Reads the keys in [from, to), in byte order. A reply holds one part of the range, read at a
/// single slot. The client requests the rest from RangePart::next.
struct RangeCall {
  std::string from = {};
  std::string to = {};      ///< Empty means no upper bound.
  std::uint64_t limit = 0;  ///< Maximum number of entries; 0 means no limit.
  bool keys_only = false;
  bool count_only = false;  ///< Returns only RangePart::count.
  bool stale = false;       ///< Reads the node's local state; otherwise linearizable (R9).
  View view = View::kPresent;
  Revision revision = 0;            ///< See View.
  std::uint32_t change_offset = 0;  ///< kChanges: skips this many changes of the next revision.
  std::uint32_t wait_ms = 0;        ///< kChanges: how long to wait for the first change.
  /// The call continues an earlier read, so a compaction since then does not fail it. With
  /// kPresent, the caller will continue from this part even if the limit ends it. Proto: `goes_on`.
  bool is_continuation = false;
  /// kChanges: fills RangePart::previous.
  bool with_previous = false;
  /// kPresent and kAt: entries that don't match appear in `count`, but don't use up `limit`.
  RevisionFilter filter = {};
  /// kPresent and kAt: keeps counting keys beyond the limit. If the part has `limit` entries and a
  /// `next`, the caller counts the rest with `count_only`.
  bool counts_rest = false;
  /// kPresent and kAt: if not 0, selects only the keys of this lease. A client that is limited to
  /// prefixes may then name any range, and gets only the keys that it may read.
  std::uint64_t lease = 0;
  /// kPresent: an encoded read-only transaction, which the node runs instead of reading the range.
  /// The reply is an Answer, as for a write.
  std::string transaction = {};

  // Only the node's own ports can set the remaining fields; the client protocol lacks them.
  /// kAt: reads only these keys of the range, in this order. RangePart::count is the number that
  /// the reply covers.
  std::vector<std::string> keys = {};
  /// kPresent and kAt: the node may replace any value with Entry::omitted_bytes.
  bool may_omit_values = false;
  /// With `transaction`: the result may have kLargeTxnResultBytes.
  bool allows_large_result = false;
  /// kChanges: narrows the range and `with_previous`. Such a call waits only for new changes. It
  /// fails where another call would wait for the index, and if the store has since been restored.
  std::shared_ptr<ChangeSelector> selector = nullptr;
  /// kChanges: any new revision ends the wait, even if none of its changes is selected.
  bool reports_progress = false;
};
inline constexpr std::uint32_t kMaxWaitMs = 60'000;
inline constexpr std::size_t kLargeTxnResultBytes = std::size_t{4} << 20;

struct RangePart {
  std::vector<Entry> entries = {};
  std::uint64_t count = 0;  ///< Number of keys that this part covers.
  std::string next = {};    ///< The start key of the next part; empty at the end of the range.
  Slot slot = 0;            ///< The slot at which the part was read.
  /// The store's revision at `slot`. kVersions: the revision of the next call; 0 at the end.
  /// kChanges: the last revision whose changes were all sent.
  Revision revision = 0;
  /// kChanges: the number of the next revision's changes that were covered.
  std::uint32_t change_offset = 0;
  Revision compacted = 0;  ///< The first readable revision (api/compaction.h); 0: all are.
  /// kChanges with `with_previous`: the version that each entry replaced; an empty key if none.
  std::vector<Entry> previous = {};
};

/// Returns true if a node at revision `reached` needs a read point (Raft's read index, R9). Changes
/// need none, as late ones are still in order; nor does a reached revision, which never changes.
[[nodiscard]] bool NeedsReadPoint(const RangeCall& call, Revision reached);

/// Returns the first key after all keys with the prefix; empty if there is none.
[[nodiscard]] std::string EndOfPrefix(std::string prefix);
/// Returns the first key after `key`.
[[nodiscard]] inline std::string KeyAfter(const std::string& key) { return key + '\0'; }

}  // namespace cairn::api
