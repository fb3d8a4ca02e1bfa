#include "core/replica/queue_load.h"

#include "base/common/check.h"
#include "base/common/limits.h"

namespace cairn::replica {

bool QueueLoad::Load::Fits(std::size_t part) const {
  return requests < kMaxQueuedRequests / part && bytes < kMaxQueuedBytes / part;
}

void QueueLoad::Add(const Author& author, std::size_t bytes) {
  ++all_.requests;
  all_.bytes += bytes;
  if (!author.IsNone()) {
    Load& own = of_authors_[author];
    ++own.requests;
    own.bytes += bytes;
  }
}

void QueueLoad::Remove(const Author& author, std::size_t bytes) {
  CAIRN_CHECK(all_.requests > 0 && all_.bytes >= bytes, "what leaves a queue was in it");
  --all_.requests;
  all_.bytes -= bytes;
  if (const auto own = of_authors_.find(author); own != of_authors_.end()) {
    own->second.bytes -= bytes;
    if (--own->second.requests == 0) {
      of_authors_.erase(own);
    }
  }
}

bool QueueLoad::HasRoomFor(const Author& author) const {
  const auto own = of_authors_.find(author);
  return !IsFull() && (own == of_authors_.end() || own->second.Fits(kAuthorPart));
}

}  // namespace cairn::replica
