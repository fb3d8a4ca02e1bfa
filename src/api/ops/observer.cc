#include "api/ops/observer.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "api/ops/queue.h"

namespace cairn::ops {

Observer::Observer(const std::string& name, const Terms& terms)
    : Compound(terms), query_(FirstInQueue(name)) {}

bool Observer::Survives(const Status& failure) const {
  return revision_ != 0 &&
         (failure.code() == Code::kUnavailable || failure.code() == Code::kCompacted);
}

void Observer::Advance() {
  if (!scan_) {
    Read();
  } else if (!(watch_ ? watch_->status() : scan_->status()).ok()) {
    Read();
    Emit({});
  } else {
    watch_ ? TakeChanges() : TakeRead();
  }
}

void Observer::Read() {
  watch_.reset();
  Await(&scan_.emplace(query_, terms()));
}

void Observer::TakeRead() {
  revision_ = scan_->summary().revision;
  std::vector<api::Entry> entries = std::exchange(scan_->entries(), {});
  const std::string before = std::exchange(first_, entries.empty() ? "" : entries.front().key);
  Follow(revision_);
  if (!entries.empty() && (first_ != before || entries.front().revision != told_)) {
    told_ = entries.front().revision;
    Emit(std::move(entries));
  }
}

void Observer::TakeChanges() {
  std::vector<api::Entry> changes = std::exchange(watch_->entries(), {});
  if (first_.empty()) {
    // The first change in an empty queue creates a leader. The new watch starts at that change.
    if (!changes.empty()) {
      first_ = changes.front().key;
      Follow(changes.front().revision - 1);
      changes.clear();
    }
  } else if (const auto end = std::ranges::find_if(changes, &api::Entry::deleted);
             end != changes.end()) {
    changes.erase(end, changes.end());
    Read();
  }
  told_ = changes.empty() ? told_ : changes.back().revision;
  Emit(std::move(changes));
}

void Observer::Follow(Revision after) {
  Await(&watch_.emplace(WatchQuery{.from = first_.empty() ? query_.from : first_,
                                   .to = first_.empty() ? query_.to : api::KeyAfter(first_),
                                   .after = Position{.revision = after},
                                   .stale = true,
                                   .goes_on = true},
                        terms()));
}

}  // namespace cairn::ops
