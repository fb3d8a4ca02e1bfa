#include "core/engine/watches.h"

#include <algorithm>
#include <utility>

#include "base/common/check.h"

namespace cairn::engine {
namespace {

/// New blocks are decoded for this long after a watch call, because the client will call again.
constexpr Micros kFollowDuration = 5 * kSecond;

}  // namespace

std::size_t Watches::Serve(InboundCall& call, bool receives_blocks, const TimeIsUp& time_is_up) {
  api::RangeCall& range = RangeOf(call);
  const Revision seen =
      call.seen_by_client.value_or(range.revision + (range.change_offset > 0 ? 1 : 0));
  const std::vector<kv::Skip>& skips = env_->machine->skips().all();
  if (range.selector && !skips.empty() && range.revision < skips.back().to) {
    // Whether a watch may continue depends on its own revision.
    return replies_->Refuse(call, {Code::kCompacted, "the cluster was restored"});
  }
  // A waiting watch may have advanced into revisions that a restore has since discarded or made
  // uncertain. It can continue if its client has seen none of them.
  if (const kv::Skip* const skip = env_->machine->skips().FindDiverging(range.revision);
      skip != nullptr && seen <= skip->common_until) {
    range.revision = skip->common_until;
    call.collected = nullptr;
  }
  const Micros now = env_->clock->Now();
  follow_deadline_ = now + kFollowDuration;
  if (!range.selector && lagging_.TryAdd(call)) {
    return kSmallReplyBytes;
  }
  if (std::optional<api::RangePart> collected = lagging_.TakeReply(call)) {
    return replies_->Send(call, *std::move(collected));
  }
  kv::KeyFilter filter;
  if (range.selector) {
    selectors_.insert(range.selector);
    range.selector->BeginRead(env_->machine->revision());
    filter = std::bind_front(&api::ChangeSelector::WantsChange, range.selector.get());
  }
  Result<api::RangePart> part = index_->Read(range, replies_->LimitsFor(call), time_is_up, filter);
  if (!part.ok()) {
    return range.selector ? replies_->Refuse(call, part.status())
                          : index_->WaitOrRefuse(call, part.status());
  }
  const bool is_up_to_date = part->entries.empty() && part->revision >= env_->machine->revision();
  const Micros deadline = call.wait_deadline.value_or(now + Micros{range.wait_ms} * 1000);
  if (is_up_to_date && range.wait_ms > 0 && now < deadline &&
      !(range.reports_progress && part->revision > seen)) {
    call.seen_by_client = seen;
    call.wait_deadline = deadline;
    range.revision = std::max(range.revision, part->revision);
    range.change_offset = part->change_offset;
    CAIRN_CHECK(range.revision >= followed_revision_,
                "a watch waits only for blocks that are still to follow");
    if (replies_->BeginWait(call)) {
      waiting_.Add(std::move(call), deadline);
    }
    return kSmallReplyBytes;
  }
  if (is_up_to_date && !range.stale && !receives_blocks) {
    return replies_->Refuse(
        call, Status::Unavailable("this node hears of no leader, or its disk is full, so it may "
                                  "not learn what changes: ask another one"));
  }
  return replies_->Send(call, std::move(part).value());
}

std::size_t Watches::size() const {
  std::size_t count = waiting_.size() - waiting_.num_with_selector() + lagging_.size();
  for (const auto& selector : selectors_) {
    count += selector->CountWatches();
  }
  return count;
}

void Watches::Poll(Micros now, const TimeIsUp& time_is_up) {
  const kv::StateMachine& machine = *env_->machine;
  if (waiting_.empty() && now >= follow_deadline_) {
    followed_slot_ = machine.applied();
    followed_revision_ = machine.revision();
    return;
  }
  if (const kv::Base& base = env_->storage->Base(); followed_slot_ < base.slot) {
    Wake(waiting_.TakeAll());
    followed_slot_ = base.slot;
    followed_revision_ = base.revision;
  }
  for (bool more = true; more && followed_slot_ < machine.applied();) {
    is_blocked_ = !FollowBlock();
    more = !is_blocked_ && !time_is_up();
  }
  if (waiting_.empty()) {
    return;
  }
  ReportProgress(waiting_.TakeDue(now));
  std::vector<ReturnAddress> interrupted;
  env_->clients->ListInterrupted(&interrupted);
  for (const ReturnAddress& call : interrupted) {
    ReportProgress(waiting_.TakeCall(call));
  }
}

bool Watches::FollowBlock() {
  const Result<const kv::Changes*> read = index_->ChangesIn(followed_slot_ + 1);
  if (!read.ok()) {
    return false;
  }
  const kv::Changes& changes = *read.value();
  // A node that catches up may hold watches at revisions that a restore has skipped.
  if (changes.before() != followed_revision_) {
    Wake(waiting_.TakeAll());
  }
  for (const kv::Change& change : changes.inline_changes()) {
    Wake(waiting_.TakeOverlapping(change.key, change.key));
  }
  // Only the first and last key of each chunk of a long delete are known here. A watch between them
  // is woken, and waits again if none of its keys was deleted.
  for (const kv::ChunkSpan& span : changes.chunks()) {
    Wake(waiting_.TakeOverlapping(span.first_key, span.last_key));
  }
  ++followed_slot_;
  followed_revision_ = changes.revision();
  return true;
}

void Watches::ReportProgress(WaitingWatches::CallList calls) {
  for (InboundCall& call : calls) {
    RangeOf(call).wait_ms = 0;
  }
  Wake(std::move(calls));
}

void Watches::Wake(WaitingWatches::CallList calls) {
  for (InboundCall& call : calls) {
    if (api::RangeCall& range = RangeOf(call); range.revision < followed_revision_) {
      range.revision = followed_revision_;
      range.change_offset = 0;
    }
    replies_->EndWait(std::move(call));
  }
}

}  // namespace cairn::engine
