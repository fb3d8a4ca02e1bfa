#include "node/driver.h"

#include <algorithm>
#include <span>
#include <utility>

#include "common/limits.h"
#include "node/service/shares.h"
#include "system/clock.h"

namespace cairn::node {
namespace {

/// Commits run in the background if they usually take this long.
constexpr Micros kSlowCommit = 1'000;

}  // namespace

Result<paxos::Blocks> ReadBlocksToServe(const storage::Ledger& ledger,
                                        const replica::ServeBlocks& serve) {
  auto blocks =
      serve.by_hash
          ? ledger.ReadUpperEnd(serve.from, serve.last, kMaxCatchUpBlocks, kMaxCatchUpBytes)
          : ledger.ReadRange(serve.from, serve.last, kMaxCatchUpBlocks, kMaxCatchUpBytes);
  if (!blocks.ok()) {
    return blocks.status();
  }
  return paxos::Blocks{std::move(blocks).value(), serve.decided, serve.by_hash};
}

Driver::Driver(replica::Replica* replica, storage::Ledger* ledger, net::PeerNetwork* peers,
               door::Door* door, Hooks hooks)
    : replica_(replica),
      ledger_(ledger),
      peers_(peers),
      door_(door),
      hooks_(std::move(hooks)),
      stops_(peers, hooks_.on_send),
      background_(ledger),
      heartbeat_during_sync_([this] { RepeatBeats(); }) {}

void Driver::Turn() {
  const auto release = [this](replica::Effects* durable) {
    replica_->OnDurable(durable);
    Send(durable->after_sync);
  };
  if (syncing_ && (background_.is_durable() || replica_->AwaitsCommit())) {
    FinishCommit(syncing_->write);
    release(&*syncing_);
    syncing_.reset();
  }
  replica::Effects effects = replica_->TakeEffects();
  if (effects.era) {
    ledger_->SetEra(*effects.era);
    peers_->SetEra(*effects.era);
  }
  stops_.SendWhatIsDue();
  Send(effects.before_sync);
  if (syncing_) {
    RepeatBeatsIfDue();
  } else if (IsWorthBackground(effects.write)) {
    syncing_.emplace().write = std::exchange(effects.write, {});
    syncing_->after_sync = std::exchange(effects.after_sync, {});
    background_.Begin(syncing_->write, stops_.DiskDelay());
  } else {
    Commit(effects.write);
    if (effects.write.base) {
      return;
    }
    release(&effects);
  }
  ApplyAndAnswer(&effects);
}

void Driver::ApplyAndAnswer(replica::Effects* effects) {
  for (const NodeId peer : peers_->peers()) {
    replica_->SetAnswerRoom(peer, peers_->AnswerRoom(peer));
  }
  const Micros began = system::MonotonicNow();
  replica_->Apply(effects);
  if (!effects->applied.empty()) {
    hooks_.on_applied(system::MonotonicNow() - began);
  }
  hooks_.on_apply();
  Send(effects->after_apply);
  for (replica::LocalAnswer& answer : effects->answers) {
    hooks_.on_answer(std::move(answer));
  }
  if (!effects->answers.empty()) {
    door_->Flush();
  }
  Serve(effects->serve);
  Send(hooks_.on_files(effects));
  if (!effects->applied.empty() || !effects->sign.empty() || !effects->keep.empty()) {
    Send(hooks_.on_history(*effects));
  }
}

void Driver::WhileBeating(const std::function<void()>& wait) {
  heartbeat_during_sync_.Begin();
  wait();
  heartbeat_during_sync_.End();
}

bool Driver::IsWorthBackground(const replica::LedgerWrite& write) const {
  return write.only_appends && (usual_commit_ >= kSlowCommit || stops_.slow_disk()) &&
         !stops_.crashes();
}

void Driver::Commit(const replica::LedgerWrite& write) {
  if (!write.needed) {
    return;
  }
  // An injected crash waits for a vote or a block, however long the user takes to cause one.
  if (!write.is_idle) {
    stops_.BeforeCommit(write.blocks);
  }
  const Micros began = system::MonotonicNow();
  WhileBeating([this, &write] {
    ledger_->Commit(write);
    stops_.DiskDelay()();
  });
  NoteCommit(write, system::MonotonicNow() - began);
  if (!write.is_idle) {
    stops_.AfterCommit();
  }
}

void Driver::FinishCommit(const replica::LedgerWrite& write) {
  Micros took = 0;
  WhileBeating([this, &took] { took = background_.Finish(); });
  NoteCommit(write, took);
}

void Driver::NoteCommit(const replica::LedgerWrite& write, Micros took) {
  usual_commit_ = (7 * usual_commit_ + std::min(took, 2 * kSlowCommit)) / 8;
  replica_->NoteSync(took);
  hooks_.on_commit(write, took);
}

void Driver::Send(const std::vector<replica::Outbound>& messages) {
  if (messages.empty()) {
    return;
  }
  const replica::Stamp stamp = replica_->fencing().StampOf(ledger_->commits());
  for (const replica::Outbound& message : messages) {
    const auto* beat = std::get_if<paxos::Heartbeat>(&message.message);
    if (beat != nullptr && !beat->behind_blocks) {
      beats_[message.to] = {message.message, stamp, replica_->fencing().SeenOf(message.to)};
    }
  }
  stops_.Send(messages, stamp, [this](NodeId node) { return replica_->fencing().SeenOf(node); });
}

void Driver::RepeatBeats() {
  for (const auto& [node, beat] : beats_) {
    if (std::ranges::count(peers_->peers(), node) == 0) {
      continue;  // It was removed.
    }
    const replica::Outbound message{node, beat.message};
    stops_.Send({&message, 1}, beat.stamp, [&seen = beat.seen](NodeId) { return seen; });
  }
  peers_->StayAlive();
  door_->StayAlive();
}

void Driver::RepeatBeatsIfDue() {
  const Micros now = system::MonotonicNow();
  if (HeartbeatDuringSync::Repeats(now - background_.began()) &&
      now - repeated_at_ >= HeartbeatDuringSync::kEvery) {
    repeated_at_ = now;
    RepeatBeats();
  }
}

void Driver::Serve(const std::vector<replica::ServeBlocks>& wanted) {
  const std::size_t room = kMostServes - serves_.size();
  for (const replica::ServeBlocks& serve : std::span(wanted).first(std::min(wanted.size(), room))) {
    serves_.push_back(serve);
  }
  if (!serves_.empty()) {
    ServeOne(serves_.front());
    serves_.pop_front();
  }
}

void Driver::ServeOne(const replica::ServeBlocks& serve) {
  Result<paxos::Blocks> blocks = ReadBlocksToServe(*ledger_, serve);
  if (blocks.ok()) {
    Send({{serve.to, std::move(blocks).value()}});
    return;
  }
  // Replies neither with blocks nor with "none": the other node asks elsewhere.
  if (blocks.status().code() != Code::kCompacted &&
      storage::HoleAt(ledger_->holes(), serve.by_hash ? serve.last : serve.from) == nullptr) {
    hooks_.on_damage(blocks.status());
  }
}

}  // namespace cairn::node
