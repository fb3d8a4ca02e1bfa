#pragma once
// FaultInjector lets a user make a running node wait, crash at a chosen moment, or lose its disk,
// to see how the other nodes react. The driver sends and commits through this class. No fault but a
// fake sync violates a consensus rule: messages are late or lost, a disk is slow, full or gone, or a
// process dies. Commands end the lasting faults, and so does the end of the process.

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "api/call.h"
#include "net/peers/peer_network.h"
#include "node/faults/message_delayer.h"
#include "node/ports/client_port.h"

namespace cairn::node {

class FaultInjector {
 public:
  /// A node with a slow disk must still be able to process the command that ends the fault.
  static constexpr std::uint32_t kMaxDelayMs = 60'000;
  static constexpr std::uint32_t kMaxDiskDelayMs = 2'000;

  /// `on_send` is called with the messages when they are actually sent. The pointers are not owned
  /// and must outlive this object.
  FaultInjector(net::PeerNetwork* peers, ports::ClientPort* port,
                std::function<void(std::span<const replica::Outbound>)> on_send);

  /// Begins or ends a fault, and returns a message that describes what was done. Returns kUsage if
  /// the call is invalid or is not for this class.
  Result<std::string> Apply(const api::FaultCall& call);
  /// Adds a note for each active fault.
  void AddNotes(api::StatusReport* report) const;

  /// Like PeerNetwork::Send, but applies the active delays and holds.
  void Send(std::span<const replica::Outbound> messages, const replica::Stamp& stamp,
            const std::function<replica::SeenStamp(NodeId)>& seen_of);
  void SendDueMessages();

  /// Call these right before and right after each ledger commit. They may kill the process.
  void BeforeCommit() const;
  void AfterCommit() const;

  /// Sets the function that runs before an injected crash. It must send nothing but the trace.
  void SetCrashHook(std::function<void(const char* when)> hook) { on_crash_ = std::move(hook); }
  /// Kills this process. `when` is as in api::TracePart::crash.
  void Kill(const char* when) const;

  /// Returns whether a crash at a commit has been requested.
  [[nodiscard]] bool is_crash_armed() const { return crash_ != Crash::kNever; }
  /// Returns a function that sleeps for the delay of a slow disk. Any thread may run it.
  [[nodiscard]] std::function<void()> DiskDelay() const;

  /// Returns whether messages are queued here, or a delay or hold is active.
  [[nodiscard]] bool is_delaying() const { return !delayer_.IsIdle(); }
  /// Returns whether a follower must ignore the message. With its leader's vote (R5), it would count
  /// its own vote, which it holds back.
  [[nodiscard]] bool Ignores(const replica::Inbound& inbound) const {
    const auto* const vote = std::get_if<paxos::Accepted>(&inbound.message);
    return vote != nullptr && vote->ballot.node == inbound.from &&
           delayer_.holds().contains(HeldKind::kAccepted);
  }
  /// Returns whether the node serves only its console, calls about itself, and fault commands.
  [[nodiscard]] bool paused() const { return paused_; }
  [[nodiscard]] bool slow_disk() const { return slow_disk_ms_ > 0; }
  /// Returns whether the node must treat its disk as full.
  [[nodiscard]] bool full_disk() const { return full_disk_; }
  /// Returns whether the node must move all its data aside and restart empty.
  [[nodiscard]] bool wipe_requested() const { return wipe_requested_; }

 private:
  enum class Crash : std::uint8_t { kNever, kBeforeCommit, kAfterCommit };

  Result<std::string> Delay(NodeId peer, std::uint32_t ms);
  std::string Hold(HeldKind kind);
  std::string Release();
  std::string ArmCrash(Crash when);
  Result<std::string> SlowDisk(std::uint32_t ms);
  std::string FullDisk(bool full);
  void MaybeCrash(Crash when) const;

  net::PeerNetwork* peers_;
  ports::ClientPort* port_;
  std::function<void(std::span<const replica::Outbound>)> on_send_;
  std::function<void(const char* when)> on_crash_ = [](const char*) {};
  MessageDelayer delayer_;
  Crash crash_ = Crash::kNever;
  std::uint32_t slow_disk_ms_ = 0;
  bool paused_ = false;
  bool full_disk_ = false;
  bool wipe_requested_ = false;
};

}  // namespace cairn::node
