#include "api/ops/list_versions.h"

namespace cairn::ops {

void ListVersions::Advance() {
  Revision from = 0;  // Starts at the newest version.
  if (call_) {
    api::RangePart& part = call_->part();
    count_ += part.entries.size();
    slot_ = part.slot;
    compacted_ = part.compacted;
    from = part.revision;
    if (!part.entries.empty()) {
      Emit(std::move(part.entries));
    }
    if (from == 0 || (limit_ != 0 && count_ >= limit_)) {
      return End({});
    }
  }
  Await(&call_.emplace(api::RangeCall{.from = key_,
                                      .to = api::KeyAfter(key_),
                                      .limit = limit_ == 0 ? 0 : limit_ - count_,
                                      .view = api::View::kVersions,
                                      .revision = from},
                       timeouts()));
}

}  // namespace cairn::ops
