#include "core/engine/range_replies.h"

#include <utility>

#include "core/kv/readable.h"

namespace cairn::engine {

kv::PartLimits RangeReplies::LimitsFor(const InboundCall& call) const {
  const auto& range = std::get<api::RangeCall>(call.body);
  kv::PartLimits limits = env_->sizes.part_limits;
  // Each part waits for a turn of the loop, so small parts fall behind busy writers.
  if (call.takes_large_parts && (range.counts_rest || range.with_previous || range.selector)) {
    limits.bytes = kLargePartBytes;
    limits.block_bytes = 2 * kLargePartBytes;
  }
  return limits;
}

std::size_t RangeReplies::Send(const InboundCall& call, api::RangePart part) {
  std::size_t bytes = kSmallReplyBytes;
  for (const auto* entries : {&part.entries, &part.previous}) {
    for (const api::Entry& entry : *entries) {
      bytes += kSmallReplyBytes + entry.key.size() + entry.value.size();
    }
  }
  env_->clients->ReplyWithRange(call.address, std::move(part));
  return bytes;
}

std::size_t RangeReplies::Refuse(const InboundCall& call, const Status& error) {
  api::Answer answer = api::AnswerFromStatus(error);
  if (error.code() == Code::kCompacted) {
    answer.revision = kv::FirstReadableRevision(*env_->machine, env_->storage->Base(),
                                                std::get<api::RangeCall>(call.body));
  } else if ((error.code() == Code::kIntegrity || error.code() == Code::kOther) &&
             env_->machine->incarnations().size() > 1) {
    answer.code = Code::kUnavailable;  // Another node may be able to read what this disk can't.
  }
  env_->clients->Reply(call.address, std::move(answer));
  return kSmallReplyBytes;
}

bool RangeReplies::BeginWait(const InboundCall& call) {
  if (!CanWait(call)) {
    Refuse(call, Status::Unavailable("too many clients wait at this node for changes: ask another "
                                     "one, or again in a moment"));
    return false;
  }
  waiting_.Acquire(call.caller.get());
  return true;
}

void RangeReplies::EndWait(InboundCall call, const Status& error) {
  waiting_.Release(call.caller.get());
  if (error.ok()) {
    env_->clients->Defer(std::move(call));
  } else {
    Refuse(call, error);
  }
}

}  // namespace cairn::engine
