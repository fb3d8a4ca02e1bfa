#include "node/faults/fault_injector.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <string>
#include <thread>
#include <utility>

#include "base/system/clock.h"
#include "base/text/text.h"
#include "node/faults/sync_faults.h"

namespace cairn::node {
namespace {

// The wait before an injected crash. ZeroMQ's thread does not report when it has sent our messages.
constexpr std::chrono::milliseconds kSendGracePeriod(50);
constexpr Micros kMillisecond = 1'000;

std::string DescribeHeldKind(HeldKind kind) {
  return kind == HeldKind::kAccepted  ? "each Accepted"
         : kind == HeldKind::kPromise ? "each Promise"
                                      : "what it knows as decided";
}

}  // namespace

FaultInjector::FaultInjector(net::PeerNetwork* peers, ports::ClientPort* port,
                             std::function<void(std::span<const replica::Outbound>)> on_send)
    : peers_(peers), port_(port), on_send_(std::move(on_send)) {}

Result<std::string> FaultInjector::Apply(const api::FaultCall& call) {
  using Kind = api::FaultCall::Kind;
  switch (call.kind) {
    case Kind::kDelay:
      return Delay(call.b, call.ms);
    case Kind::kHoldAccepted:
      return Hold(HeldKind::kAccepted);
    case Kind::kHoldPromise:
      return Hold(HeldKind::kPromise);
    case Kind::kHoldDecided:
      return Hold(HeldKind::kDecided);
    case Kind::kRelease:
      return Release();
    case Kind::kPause:
      paused_ = true;
      return std::string("it is paused: it does nothing until resume");
    case Kind::kResume:
      return std::string(std::exchange(paused_, false) ? "it goes on" : "it was not paused");
    case Kind::kCrashBeforeCommit:
      return ArmCrash(Crash::kBeforeCommit);
    case Kind::kCrashAfterCommit:
      return ArmCrash(Crash::kAfterCommit);
    case Kind::kCrashNever:
      return ArmCrash(Crash::kNever);
    case Kind::kSlowDisk:
      return SlowDisk(call.ms);
    case Kind::kFullDisk:
      return FullDisk(true);
    case Kind::kFreeDisk:
      return FullDisk(false);
    case Kind::kFakeSync:
      SetFakeSync(true);
      return std::string("its disk only pretends to sync");
    case Kind::kRealSync:
      SetFakeSync(false);
      return std::string("its disk really syncs");
    case Kind::kWipe:
      wipe_requested_ = true;
      return std::string("it moves all its data aside and restarts empty");
    case Kind::kCutClients:
      port_->CutClients({});
      return std::string("it has closed the connections of its clients");
    case Kind::kBreakWatches:
      port_->BreakWatches();
      return std::string("it has broken all open watches");
    case Kind::kIntercept:
      return Status::Usage("only the node of `cairn crashtest` intercepts calls");
    case Kind::kFailLink:
    case Kind::kFixLink:
    case Kind::kFailProcess:
      break;
  }
  return Status::Usage("this is not a known fault");
}

Result<std::string> FaultInjector::Delay(NodeId peer, std::uint32_t ms) {
  std::vector<NodeId> peers = peers_->peers();
  // No other code ends the delay to a node that was removed.
  for (NodeId node = 1; node <= kMaxNodes; ++node) {
    if (delayer_.delays().contains(node) && std::ranges::count(peers, node) == 0) {
      delayer_.Delay(node, 0);
    }
  }
  if (peer != 0) {
    if (std::ranges::find(peers, peer) == peers.end()) {
      return Status::Usage(fmt::format("node {} is not a peer of this node", peer));
    }
    peers = {peer};
  }
  if (ms > kMaxDelayMs) {
    return Status::Usage(fmt::format("a delay is {} ms at most", kMaxDelayMs));
  }
  for (const NodeId each : peers) {
    delayer_.Delay(each, ms * kMillisecond);
  }
  return peers.empty() ? "it has no peers, so there is nothing to delay"
         : ms == 0
             ? fmt::format("its messages to {} are not delayed", text::NodesText(peers))
             : fmt::format("its messages to {} are delayed by {} ms", text::NodesText(peers), ms);
}

std::string FaultInjector::Hold(HeldKind kind) {
  delayer_.Hold(kind);
  return fmt::format("it holds back {} until release", DescribeHeldKind(kind));
}

std::string FaultInjector::Release() {
  const std::size_t held = delayer_.num_held();
  delayer_.Release();
  return fmt::format("it no longer holds messages back; {} {}", held,
                     held == 1 ? "message leaves now" : "messages leave now");
}

std::string FaultInjector::ArmCrash(Crash when) {
  crash_ = when;
  if (when == Crash::kNever) {
    return "it will not crash at a sync";
  }
  return fmt::format("it will crash {} its next sync",
                     when == Crash::kBeforeCommit ? "before" : "after");
}

Result<std::string> FaultInjector::SlowDisk(std::uint32_t ms) {
  if (ms > kMaxDiskDelayMs) {
    return Status::Usage(fmt::format("a disk is slowed by {} ms at most", kMaxDiskDelayMs));
  }
  slow_disk_ms_ = ms;
  return ms == 0 ? std::string("its disk runs at normal speed")
                 : fmt::format("each commit takes {} ms longer", ms);
}

std::string FaultInjector::FullDisk(bool full) {
  full_disk_ = full;
  return full ? "it treats its disk as full" : "it checks the real free space of its disk again";
}

void FaultInjector::AddNotes(api::StatusReport* report) const {
  using api::NoteCode;
  std::string delays;
  for (const auto& [peer, delay] : delayer_.delays()) {
    delays +=
        fmt::format("{}node {} {} ms", delays.empty() ? "" : ", ", peer, delay / kMillisecond);
  }
  if (!delays.empty()) {
    report->AddNote(NoteCode::kDelay,
                    "its messages are delayed: to " + delays + " (delay 0 ends it)");
  }
  for (const HeldKind kind : delayer_.holds()) {
    const NoteCode code = kind == HeldKind::kAccepted  ? NoteCode::kHoldAccepted
                          : kind == HeldKind::kPromise ? NoteCode::kHoldPromise
                                                       : NoteCode::kHoldDecided;
    report->AddNote(code, fmt::format("holds back {} (release ends it)", DescribeHeldKind(kind)));
  }
  if (delayer_.dropped() > 0) {
    report->notes.push_back(
        fmt::format("dropped {} messages because too many were waiting", delayer_.dropped()));
  }
  if (paused_) {
    report->AddNote(NoteCode::kPause, "is paused (resume ends it)");
  }
  if (crash_ != Crash::kNever) {
    report->AddNote(crash_ == Crash::kBeforeCommit ? NoteCode::kCrashBefore : NoteCode::kCrashAfter,
                    fmt::format("will crash {} a sync (crash off cancels that)",
                                crash_ == Crash::kBeforeCommit ? "before" : "after"));
  }
  if (slow_disk()) {
    report->AddNote(
        NoteCode::kSlowDisk,
        fmt::format("each commit takes {} ms longer (slowDisk 0 ends it)", slow_disk_ms_));
  }
  if (full_disk_) {
    report->AddNote(NoteCode::kFullDisk, "treats its disk as full (fullDisk off ends it)");
  }
  if (IsSyncFake()) {
    report->AddNote(NoteCode::kFakeSync, "its disk only pretends to sync (fakeSync off ends it)");
  }
}

void FaultInjector::Send(std::span<const replica::Outbound> messages, const replica::Stamp& stamp,
                         const std::function<replica::SeenStamp(NodeId)>& seen_of) {
  if (delayer_.IsIdle()) {
    on_send_(messages);
    peers_->Send(messages, stamp, seen_of);
    return;
  }
  const Micros now = system::MonotonicNow();
  for (const replica::Outbound& message : messages) {
    delayer_.Add({message, stamp, seen_of(message.to)}, now);
  }
  SendDueMessages();
}

void FaultInjector::SendDueMessages() {
  if (delayer_.IsIdle()) {
    return;
  }
  for (const StampedMessage& stamped : delayer_.TakeDue(system::MonotonicNow())) {
    on_send_({&stamped.message, 1});
    peers_->Send(stamped.message, stamped.stamp, stamped.seen);
  }
}

void FaultInjector::BeforeCommit() const { MaybeCrash(Crash::kBeforeCommit); }

void FaultInjector::AfterCommit() const { MaybeCrash(Crash::kAfterCommit); }

std::function<void()> FaultInjector::DiskDelay() const {
  return [ms = slow_disk_ms_] { std::this_thread::sleep_for(std::chrono::milliseconds(ms)); };
}

void FaultInjector::MaybeCrash(Crash when) const {
  if (crash_ == when) {
    spdlog::warn("dies now, right {} a commit, as requested",
                 when == Crash::kBeforeCommit ? "before" : "after");
    std::this_thread::sleep_for(kSendGracePeriod);
    Kill(when == Crash::kBeforeCommit ? "before sync" : "after sync");
  }
}

void FaultInjector::Kill(const char* when) const {
  on_crash_(when);
  ::kill(::getpid(), SIGKILL);
}

}  // namespace cairn::node
