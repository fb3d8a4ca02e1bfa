#pragma once
// Counts the requests and bytes in a bounded queue, in total and per author. One author may fill
// only 1 / kAuthorPart of the queue (base/common/limits.h).

#include <cstddef>
#include <map>

#include "base/common/types.h"

namespace cairn::replica {

class QueueLoad {
 public:
  void Add(const Author& author, std::size_t bytes);
  /// Requires: a matching Add.
  void Remove(const Author& author, std::size_t bytes);
  void Clear() { *this = {}; }

  [[nodiscard]] std::size_t bytes() const { return total_.bytes; }
  [[nodiscard]] bool IsFull() const { return !total_.HasCapacity(1); }
  [[nodiscard]] bool HasCapacityFor(const Author& author) const;

 private:
  struct Load {
    std::size_t requests = 0;
    std::size_t bytes = 0;

    /// Whether this load is below the queue's limits divided by `divisor`.
    [[nodiscard]] bool HasCapacity(std::size_t divisor) const;
  };

  Load total_;
  std::map<Author, Load> by_author_;  // Has no empty entries.
};

}  // namespace cairn::replica
