#pragma once
// ChangeBatch holds one reply to the feed (watch_feed.h). It finds the changes of a range, and builds
// each event once for all watches.

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "api/range.h"
#include "node/ports/etcd/channel.h"

namespace cairn::ports::etcd {

class ChangeBatch {
 public:
  /// If the part has changes of whole revisions, the batch omits an unfinished revision after them.
  explicit ChangeBatch(api::RangePart part);
  ChangeBatch(const ChangeBatch&) = delete;
  ChangeBatch& operator=(const ChangeBatch&) = delete;

  /// These two return where the next batch starts, as in api::RangePart.
  [[nodiscard]] Revision revision() const { return part_.revision; }
  [[nodiscard]] std::uint32_t change_offset() const { return part_.change_offset; }
  /// Requires: the batch has changes.
  [[nodiscard]] Revision last_change() const { return part_.entries.back().revision; }
  /// Returns whether the changes are of a revision that continues in the next batch.
  [[nodiscard]] bool is_partial() const { return last_change() > revision(); }
  /// Returns the key of each change, sorted.
  [[nodiscard]] std::span<const std::string_view> keys() const { return keys_; }

  /// Returns the indexes of the changes in [from, to) after revision `after`, in order. They are
  /// valid until the next call.
  [[nodiscard]] std::span<const std::size_t> Find(std::string_view from, std::string_view to,
                                                  Revision after);
  /// Returns whether a previous value of these changes takes a further read (api/ops/watch.cc).
  [[nodiscard]] bool LacksPrevious(std::span<const std::size_t> changes) const;
  [[nodiscard]] bool IsDelete(std::size_t change) const { return part_.entries[change].deleted(); }
  /// Returns a WatchResponse that has only this event.
  [[nodiscard]] SharedChunk* EventOf(std::size_t change, bool with_previous);
  /// The header of the batch's messages. The first sender fills it in.
  [[nodiscard]] std::optional<SharedChunk>& header() { return header_; }

 private:
  api::RangePart part_;
  std::vector<std::size_t> by_key_;
  std::vector<std::string_view> keys_;  // Parallel to by_key_.
  std::vector<std::size_t> found_;
  std::vector<std::array<std::optional<SharedChunk>, 2>> events_;  // Without and with previous.
  std::optional<SharedChunk> header_;
};

}  // namespace cairn::ports::etcd
