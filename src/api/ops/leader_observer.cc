#include "api/ops/leader_observer.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "api/ops/wait_in_queue.h"

namespace cairn::ops {

LeaderObserver::LeaderObserver(const std::string& name, const Timeouts& timeouts)
    : CompositeOp(timeouts), query_(FirstInQueueQuery(name)) {}

bool LeaderObserver::HandlesFailure(const Status& failure) const {
  return revision_ != 0 &&
         (failure.code() == Code::kUnavailable || failure.code() == Code::kCompacted);
}

void LeaderObserver::Advance() {
  if (!scan_) {
    StartScan();
  } else if (!(watch_ ? watch_->status() : scan_->status()).ok()) {
    StartScan();
    Emit({});
  } else {
    watch_ ? OnChanges() : OnScanOutput();
  }
}

void LeaderObserver::StartScan() {
  watch_.reset();
  Await(&scan_.emplace(query_, timeouts()));
}

void LeaderObserver::OnScanOutput() {
  revision_ = scan_->summary().revision;
  std::vector<api::Entry> entries = std::exchange(scan_->entries(), {});
  const std::string previous_leader =
      std::exchange(leader_key_, entries.empty() ? "" : entries.front().key);
  StartWatch(revision_);
  if (!entries.empty() &&
      (leader_key_ != previous_leader || entries.front().revision != emitted_revision_)) {
    emitted_revision_ = entries.front().revision;
    Emit(std::move(entries));
  }
}

void LeaderObserver::OnChanges() {
  std::vector<api::Entry> changes = std::exchange(watch_->entries(), {});
  if (leader_key_.empty()) {
    // The first change in an empty queue creates a leader. The new watch starts at that change.
    if (!changes.empty()) {
      leader_key_ = changes.front().key;
      StartWatch(changes.front().revision - 1);
      changes.clear();
    }
  } else if (const auto end = std::ranges::find_if(changes, &api::Entry::deleted);
             end != changes.end()) {
    changes.erase(end, changes.end());
    StartScan();
  }
  emitted_revision_ = changes.empty() ? emitted_revision_ : changes.back().revision;
  Emit(std::move(changes));
}

void LeaderObserver::StartWatch(Revision after) {
  Await(
      &watch_.emplace(WatchQuery{.from = leader_key_.empty() ? query_.from : leader_key_,
                                 .to = leader_key_.empty() ? query_.to : api::KeyAfter(leader_key_),
                                 .after = WatchPosition{.revision = after},
                                 .stale = true,
                                 .is_continuation = true},
                      timeouts()));
}

}  // namespace cairn::ops
