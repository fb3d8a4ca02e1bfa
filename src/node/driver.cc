#include "node/driver.h"

#include <algorithm>
#include <utility>

#include "api/ops/write.h"
#include "base/common/limits.h"
#include "base/system/clock.h"

namespace cairn::node {
namespace {

/// Commits run in the background if they usually take this long.
constexpr Micros kSlowCommit = 1'000;

/// An injected crash waits for a vote or a block, however long the user takes to cause one. It
/// ignores a fence, which a client sends by itself before the write that the user means.
bool MayCrashAt(const replica::LedgerWrite& write) {
  const auto has_only_fences = [](const BlockPtr& block) {
    return !block->requests.empty() && std::ranges::all_of(block->requests, ops::IsFence);
  };
  return !write.is_idle && (!write.only_appends || write.blocks.empty() ||
                            !std::ranges::all_of(write.blocks, has_only_fences));
}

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
               ports::ClientPort* door, Hooks hooks)
    : replica_(replica),
      ledger_(ledger),
      peers_(peers),
      door_(door),
      hooks_(std::move(hooks)),
      stops_(peers, door, hooks_.on_send),
      background_(ledger),
      heartbeat_during_sync_([this] { RepeatBeats(); }) {}

void Driver::Turn() {
  for (bool done = turn_.Begin(); !done; done = turn_.Resume()) {
    if (!took_) {
      WhileBeating([this] { took_ = background_.Finish(); });
    }
  }
  if (turn_.is_committing()) {
    RepeatBeatsIfDue();
  }
  if (const auto& reason = replica_->exit_reason();
      reason && reason->kind == replica::ExitReason::Kind::kInstalled) {
    return;
  }
  replica::Effects& effects = turn_.effects();
  Send(hooks_.on_files(&effects));
  if (!effects.applied.empty() || !effects.sign.empty() || !effects.keep.empty()) {
    Send(hooks_.on_history(effects));
  }
}

void Driver::SetEra(const Hash& era) {
  ledger_->SetEra(era);
  peers_->SetEra(era);
}

void Driver::BeforeApply() {
  for (const NodeId peer : peers_->peers()) {
    replica_->SetAnswerRoom(peer, peers_->AnswerRoom(peer));
    replica_->SetBlocksInTransit(peer, peers_->HasBlocksInTransit(peer));
  }
  apply_began_ = system::MonotonicNow();
}

void Driver::AfterApply(const replica::Effects& effects) {
  if (!effects.applied.empty()) {
    hooks_.on_applied(system::MonotonicNow() - apply_began_);
  }
  hooks_.on_apply();
}

void Driver::DeliverAnswers(std::vector<replica::LocalAnswer> answers) {
  for (replica::LocalAnswer& answer : answers) {
    hooks_.on_answer(std::move(answer));
  }
  door_->Flush();
}

void Driver::WhileBeating(const std::function<void()>& wait) {
  heartbeat_during_sync_.Begin();
  wait();
  heartbeat_during_sync_.End();
}

bool Driver::BeginCommit(const replica::LedgerWrite& write) {
  is_in_background_ = write.only_appends && (usual_commit_ >= kSlowCommit || stops_.slow_disk()) &&
                      !stops_.is_crash_armed();
  if (is_in_background_) {
    background_.Begin(write, stops_.DiskDelay());
    return true;
  }
  if (stops_.is_crash_armed() && MayCrashAt(write)) {
    stops_.BeforeCommit();
  }
  const Micros began = system::MonotonicNow();
  WhileBeating([this, &write] {
    ledger_->Commit(write);
    stops_.DiskDelay()();
  });
  took_ = system::MonotonicNow() - began;
  return false;
}

Micros Driver::EndCommit(const replica::LedgerWrite& write) {
  const Micros took = took_ ? *took_ : background_.Finish();
  took_.reset();
  usual_commit_ = (7 * usual_commit_ + std::min(took, 2 * kSlowCommit)) / 8;
  hooks_.on_commit(write, took);
  if (!is_in_background_ && stops_.is_crash_armed() && MayCrashAt(write)) {
    stops_.AfterCommit();
  }
  return took;
}

void Driver::Send(const std::vector<replica::Outbound>& messages) {
  if (messages.empty()) {
    return;
  }
  const replica::Stamp stamp = replica_->fencing().MakeStamp(ledger_->commits());
  for (const replica::Outbound& message : messages) {
    const auto* beat = std::get_if<paxos::Heartbeat>(&message.message);
    if (beat != nullptr && !beat->behind_blocks) {
      beats_[message.to] = {message.message, stamp, replica_->fencing().SeenStampOf(message.to)};
    }
  }
  stops_.Send(messages, stamp,
              [this](NodeId node) { return replica_->fencing().SeenStampOf(node); });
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
  if (HeartbeatDuringSync::ShouldRepeat(now - background_.start_time()) &&
      now - repeated_at_ >= HeartbeatDuringSync::kInterval) {
    repeated_at_ = now;
    RepeatBeats();
  }
}

std::optional<paxos::Blocks> Driver::ReadBlocks(const replica::ServeBlocks& serve) {
  Result<paxos::Blocks> blocks = ReadBlocksToServe(*ledger_, serve);
  if (blocks.ok()) {
    return std::move(blocks).value();
  }
  if (blocks.status().code() != Code::kCompacted &&
      storage::HoleAt(ledger_->holes(), serve.by_hash ? serve.last : serve.from) == nullptr) {
    hooks_.on_damage(blocks.status());
  }
  return std::nullopt;
}

}  // namespace cairn::node
