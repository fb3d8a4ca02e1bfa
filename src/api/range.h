#pragma once
// Entries of the store, and ranges of them: the call and its reply.

#include <cstdint>
#include <string>
#include <vector>

#include "base/common/types.h"

namespace cairn::api {

/// A key and what the store holds under it.
struct Entry {
  std::string key = {};
  std::string value = {};
  Slot slot = 0;              ///< Of the block that last wrote it.
  Revision revision = 0;      ///< At which it was last written (etcd: mod_revision).
  Revision created = 0;       ///< At which it was created (etcd: create_revision).
  std::uint64_t version = 0;  ///< Number of puts since then: 1 after the first one.
  std::uint64_t lease = 0;    ///< 0: none.
  // Only of older versions and of changes:
  Micros time = 0;     ///< Of that block.
  Author author = {};  ///< Who wrote it.

  /// Among versions and changes: the key was deleted.
  [[nodiscard]] bool deleted() const { return version == 0; }
  friend bool operator==(const Entry&, const Entry&) = default;
};

/// What a range call asks for.
enum class View : std::uint8_t {
  kPresent = 0,   ///< The entries as they are.
  kAt = 1,        ///< The entries as they were at `revision`, which has been reached.
  kVersions = 2,  ///< The versions of the key `from` up to `revision`, newest first.
  kChanges = 3,   ///< What changed after `revision`, in order.
};

/// Bounds, inclusive, on the revisions of the entries that a range returns. 0: no bound.
struct RevisionFilter {
  Revision least = 0;
  Revision most = 0;
  Revision least_created = 0;
  Revision most_created = 0;

  [[nodiscard]] bool Admits(Revision revision, Revision created) const {
    return revision >= least && (most == 0 || revision <= most) && created >= least_created &&
           (most_created == 0 || created <= most_created);
  }
  friend bool operator==(const RevisionFilter&, const RevisionFilter&) = default;
};

/// Asks for the keys from `from` (inclusive) to `to` (exclusive), in byte order. A reply holds a
/// part of them; the client asks for more from RangePart::next. Each part is the state at a slot.
struct RangeCall {
  std::string from = {};
  std::string to = {};      ///< Empty: there is no upper end.
  std::uint64_t limit = 0;  ///< Maximum number of entries; 0: the caller sets no limit.
  bool keys_only = false;   ///< The values are left out.
  bool count_only = false;  ///< Only RangePart::count is wanted.
  bool stale = false;       ///< Read what this node has, possibly old; otherwise linearizable (R9).
  View view = View::kPresent;
  Revision revision = 0;      ///< See View.
  std::uint32_t place = 0;    ///< kChanges: leave out so many changes of the next revision.
  std::uint32_t wait_ms = 0;  ///< kChanges: how long to wait for the first one.
  /// The caller continues from a part that it has. What was compacted since then does not end it. With
  /// kPresent: it will continue from this part, even if the limit ends it.
  bool goes_on = false;
  /// kChanges: RangePart::previous is wanted.
  bool with_previous = false;
  /// kPresent and kAt: other keys are counted, but not returned, and `limit` does not count them.
  RevisionFilter filter = {};
  /// kPresent and kAt: the part does not end at the limit, but goes on counting. If it has a `next` and
  /// `limit` entries, the caller counts the rest with `count_only`.
  bool counts_rest = false;
  /// kPresent and kAt: the range has only the keys of this lease; 0: it has all. A client with
  /// prefixes may name any range, and gets those of its keys that lie in it.
  std::uint64_t lease = 0;
  /// kPresent: an encoded transaction without puts and deletes, which the node runs instead of reading the
  /// range. The reply is an Answer, as for a write.
  std::string transaction = {};
  /// kAt: only these keys of the range are read, in this order. RangePart::count tells how many of them the
  /// reply covers. Only the node's own ports can set this field; the client protocol lacks it.
  std::vector<std::string> keys = {};
};
inline constexpr std::uint32_t kMostWaitMs = 60'000;

struct RangePart {
  std::vector<Entry> entries = {};
  std::uint64_t count = 0;  ///< Number of keys that this part covers.
  std::string next = {};    ///< Where the rest begins; empty: there is none.
  Slot slot = 0;            ///< The slot at which it was read,
  /// and the store's revision there. kVersions: continue below this one, unless it is 0. kChanges:
  /// all changes up to this one were sent,
  Revision revision = 0;
  std::uint32_t place = 0;  ///< and so many changes of the next one.
  Revision compacted = 0;   ///< The first revision that can be read; 0: all can (api/compaction.h).
  /// kChanges with `with_previous`: what each entry has replaced; one without a key if it has
  /// replaced nothing.
  std::vector<Entry> previous = {};
};

/// Whether a node whose store is at revision `reached` must find a read point (R9) before it serves the
/// call. Changes that come late are still the next ones, and a revision that was reached never changes.
[[nodiscard]] bool NeedsReadPoint(const RangeCall& call, Revision reached);

/// The first key after all that begin with the prefix; empty: there is none.
[[nodiscard]] std::string EndOfPrefix(std::string prefix);
/// The first key after `key`.
[[nodiscard]] inline std::string KeyAfter(const std::string& key) { return key + '\0'; }

}  // namespace cairn::api
