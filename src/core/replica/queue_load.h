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

  [[nodiscard]] std::size_t bytes() const { return all_.bytes; }
  [[nodiscard]] bool IsFull() const { return !all_.Fits(1); }
  [[nodiscard]] bool HasRoomFor(const Author& author) const;

 private:
  struct Load {
    std::size_t requests = 0;
    std::size_t bytes = 0;

    /// Whether this load is below the queue's limits divided by `divisor`.
    [[nodiscard]] bool Fits(std::size_t part) const;
  };

  Load all_;
  std::map<Author, Load> of_authors_;  // Has no empty entries.
};

}  // namespace cairn::replica
