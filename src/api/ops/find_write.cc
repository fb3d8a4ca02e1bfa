#include "api/ops/find_write.h"

#include "base/text/text.h"

namespace cairn::ops {

void FindWrite::Read(api::View view, Revision revision) {
  Await(&call_.emplace(api::RangeCall{.from = key_,
                                      .to = api::KeyAfter(key_),
                                      .limit = 1,
                                      .keys_only = true,
                                      .view = view,
                                      .revision = revision},
                       timeouts()));
}

void FindWrite::Advance() {
  if (!call_) {
    // Try the current version first: reading older versions makes the node build its index.
    return Read(api::View::kPresent, 0);
  }
  const api::RangePart& part = call_->part();
  const bool is_present = std::get<api::RangeCall>(call_->call()).view == api::View::kPresent;
  if (is_present && revision_ > part.revision) {
    End({Code::kFutureRevision, "the store has not reached revision " + std::to_string(revision_) +
                                    "; it is at " + std::to_string(part.revision)});
  } else if (!is_present && revision_ < part.compacted) {
    End({Code::kCompacted, "revision " + std::to_string(revision_) +
                               " is compacted; the first one that can be read is " +
                               std::to_string(part.compacted)});
  } else if (!part.entries.empty() &&
             (revision_ == 0 || part.entries.front().revision <= revision_)) {
    const api::Entry& version = part.entries.front();
    receipt_call_ = {.slot = version.slot, .key = key_, .revision = version.revision};
    End({});
  } else if (revision_ == 0) {
    End(Status::NotFound("there is no key " + text::Quote(key_) +
                         "; for its delete or an earlier version, name a revision"));
  } else if (is_present) {
    Read(api::View::kVersions, revision_);
  } else {
    End(Status::NotFound("the key " + text::Quote(key_) + " has no version up to revision " +
                         std::to_string(revision_) +
                         (part.compacted == 0 ? "" : " that is not compacted") +
                         "; `cairn history` lists its versions"));
  }
}

}  // namespace cairn::ops
