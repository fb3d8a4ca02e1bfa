#pragma once
// A cache of key counts, which makes a paged list take linear time. Each page of etcd's API reports
// the number of keys up to the end of the range. The first page counts them. A later page subtracts
// the keys between a cached position and its own start, so other nodes may serve pages in between.
//
// The keys at a revision never change, so entries are never invalidated. Counts are the same for
// all callers: only a lease's range is narrowed to a caller's prefixes, and it bypasses the cache.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>

#include "api/range.h"
#include "base/common/status.h"

namespace cairn::engine {

class RangeCountCache {
 public:
  using PartReader = std::function<Result<api::RangePart>(const api::RangeCall&)>;

  /// Evicts the oldest entries when the cache exceeds `max_bytes`.
  explicit RangeCountCache(std::size_t max_bytes = std::size_t{256} << 10)
      : max_bytes_(max_bytes) {}

  /// Returns the first part of the range. `read` must read the store at `revision`. It is called
  /// once or twice and its errors are returned, so a compacted revision is refused even if its
  /// count is cached. Only calls with `counts_rest` use the cache.
  [[nodiscard]] Result<api::RangePart> Read(const api::RangeCall& call, Revision revision,
                                            const PartReader& read);
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  /// At `revision`, there are `count` keys in [from, next), or in [from, to) if `next` is empty.
  struct Span {
    Revision revision = 0;
    std::string to;
    std::string from;
    std::string next;
    std::uint64_t count = 0;

    [[nodiscard]] std::size_t bytes() const {
      return sizeof(Span) + to.size() + from.size() + next.size();
    }
  };

  /// Returns the fully counted span that starts closest before or at `call.from`, or null.
  [[nodiscard]] const Span* FindNearest(const api::RangeCall& call, Revision revision) const;
  /// Reads the entries of the call, and derives the count from `cached`.
  [[nodiscard]] Result<api::RangePart> ReadAfter(Span cached, const api::RangeCall& call,
                                                 const PartReader& read);
  /// Records an uncached part, joined with the span that it continues.
  void Record(const api::RangeCall& call, Revision revision, const api::RangePart& part);
  void Insert(Span span);

  std::size_t max_bytes_;
  std::size_t bytes_ = 0;
  std::deque<Span> spans_;  // Oldest first.
};

}  // namespace cairn::engine
