#include "core/engine/turn.h"

#include <utility>

#include "base/common/check.h"
#include "core/engine/time_budgets.h"

namespace cairn::engine {

bool Turn::Begin() {
  CAIRN_CHECK(!commit_ || is_in_background_, "a turn that waits for its commit is resumed first");
  if (commit_ && host_->IsDurable()) {
    FinishCommit();
  }
  if (replica_->AwaitsCommit()) {
    return false;
  }
  effects_ = replica_->TakeEffects();
  if (effects_.era) {
    host_->SetEra(*effects_.era);
  }
  host_->AfterTakeEffects(effects_);
  host_->Send(effects_.before_sync);
  if (effects_.write.needed) {
    CAIRN_CHECK(!commit_, "only one commit runs at a time");
    commit_.emplace().write = std::exchange(effects_.write, {});
    commit_->after_sync = std::exchange(effects_.after_sync, {});
    is_in_background_ = host_->BeginCommit(commit_->write);
    if (!is_in_background_) {
      return false;
    }
    CAIRN_CHECK(commit_->write.only_appends, "R6: a background commit only appends blocks");
  } else if (!commit_) {
    SendVotes(&effects_);
  }
  ApplyAndAnswer();
  return true;
}

bool Turn::Resume() {
  CAIRN_CHECK(commit_ && host_->IsDurable(), "R6: a turn resumes after its commit is durable");
  if (is_in_background_) {
    return Begin();
  }
  const bool has_new_base = commit_->write.base.has_value();
  FinishCommit();
  if (has_new_base) {
    effects_ = {};  // The state may refer to deleted blocks, so the node must restart.
  } else {
    ApplyAndAnswer();
  }
  return true;
}

void Turn::FinishCommit() {
  replica_->NoteSync(host_->EndCommit(commit_->write));
  SendVotes(&*commit_);
  commit_.reset();
}

void Turn::SendVotes(replica::Effects* durable) {
  replica_->OnDurable(durable);
  host_->BeforeVotes();
  host_->Send(durable->after_sync);
}

void Turn::ApplyAndAnswer() {
  host_->BeforeApply();
  replica_->Apply(&effects_);
  host_->AfterApply(effects_);
  host_->Send(effects_.after_apply);
  if (!effects_.answers.empty()) {
    host_->DeliverAnswers(std::exchange(effects_.answers, {}));
  }
  ServeBlocks();
}

void Turn::ServeBlocks() {
  for (const replica::ServeBlocks& serve : effects_.serve) {
    if (block_requests_.size() < kMaxQueuedBlockRequests) {
      block_requests_.push_back(serve);
    }
  }
  if (block_requests_.empty()) {
    return;
  }
  if (std::optional<paxos::Blocks> blocks = host_->ReadBlocks(block_requests_.front())) {
    host_->Send({{block_requests_.front().to, *std::move(blocks)}});
  }
  block_requests_.pop_front();
}

}  // namespace cairn::engine
