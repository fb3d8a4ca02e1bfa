#include "core/replica/queue_load.h"

#include "base/common/check.h"
#include "base/common/limits.h"

namespace cairn::replica {

bool QueueLoad::Load::HasCapacity(std::size_t divisor) const {
  return requests < kMaxQueuedRequests / divisor && bytes < kMaxQueuedBytes / divisor;
}

void QueueLoad::Add(const Author& author, std::size_t bytes) {
  ++total_.requests;
  total_.bytes += bytes;
  if (!author.IsNone()) {
    Load& author_load = by_author_[author];
    ++author_load.requests;
    author_load.bytes += bytes;
  }
}

void QueueLoad::Remove(const Author& author, std::size_t bytes) {
  CAIRN_CHECK(total_.requests > 0 && total_.bytes >= bytes, "what leaves a queue was in it");
  --total_.requests;
  total_.bytes -= bytes;
  if (const auto author_load = by_author_.find(author); author_load != by_author_.end()) {
    author_load->second.bytes -= bytes;
    if (--author_load->second.requests == 0) {
      by_author_.erase(author_load);
    }
  }
}

bool QueueLoad::HasCapacityFor(const Author& author) const {
  const auto author_load = by_author_.find(author);
  return !IsFull() &&
         (author_load == by_author_.end() || author_load->second.HasCapacity(kAuthorPart));
}

}  // namespace cairn::replica
