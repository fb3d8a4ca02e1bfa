#pragma once
// How much waits in a queue: in all, and for each author. A queue is bounded, and one author may fill a
// kAuthorPart-th of it (base/common/limits.h).

#include <cstddef>
#include <map>

#include "base/common/types.h"

namespace cairn::replica {

class QueueLoad {
 public:
  void Add(const Author& author, std::size_t bytes);
  /// Requires: it was added.
  void Remove(const Author& author, std::size_t bytes);
  void Clear() { *this = {}; }

  [[nodiscard]] std::size_t bytes() const { return all_.bytes; }
  [[nodiscard]] bool IsFull() const { return !all_.Fits(1); }
  /// Whether the queue takes another request of this author.
  [[nodiscard]] bool HasRoomFor(const Author& author) const;

 private:
  struct Load {
    std::size_t requests = 0;
    std::size_t bytes = 0;

    /// Whether another request fits into this part of a queue.
    [[nodiscard]] bool Fits(std::size_t part) const;
  };

  Load all_;
  std::map<Author, Load> of_authors_;  // none is empty
};

}  // namespace cairn::replica
