#pragma once
// Stops: a person makes a running node wait, die at a chosen moment, or work without its disk, to
// see how the other nodes react. The driver sends and commits through this class. No stop breaks a
// rule: messages are late or lost, as on any network; a disk is slow, full or gone, as any disk may
// be; and a process dies. Each stop has a command that ends it, and all end with the process.

#include <functional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "api/call.h"
#include "net/peers/peer_network.h"
#include "node/door/door.h"
#include "node/faults/late_messages.h"
#include "node/faults/write_countdown.h"

namespace cairn::node {

class Stops {
 public:
  /// Milliseconds. A node with a slow disk must still have time to hear that it is fast again.
  static constexpr std::uint32_t kLongestDelay = 60'000;
  static constexpr std::uint32_t kSlowestDisk = 2'000;

  /// `on_send` is called with the messages at the moment when they leave. Owns none of the
  /// pointers; what they point to must outlive this object.
  Stops(net::PeerNetwork* peers, door::Door* door,
        std::function<void(std::span<const replica::Outbound>)> on_send);

  /// Begins or ends a stop. Returns a sentence that says what was done; Usage if the call is not a
  /// valid stop.
  Result<std::string> Do(const api::FaultCall& call);
  /// Adds a note for each active fault.
  void AddNotes(api::StatusReport* report) const;

  /// As PeerNetwork::Send, but late where a stop says so.
  void Send(std::span<const replica::Outbound> messages, const replica::Stamp& stamp,
            const std::function<replica::Seen(NodeId)>& seen_of);
  /// Sends the messages that have waited long enough.
  void SendWhatIsDue();

  /// Must be called right before and right after each commit of the ledger. They may not return.
  void BeforeCommit(std::span<const BlockPtr> blocks);
  void AfterCommit() const;

  /// Sets the function that runs before an injected crash. It must send nothing but the trace.
  void OnCrash(std::function<void(const char* when)> hook) { on_crash_ = std::move(hook); }
  /// Kills this process. `when` is as in api::TracePart::crash.
  void Kill(const char* when) const;

  /// True if the node may die at its next commit.
  [[nodiscard]] bool crashes() const { return crash_ != Crash::kNever; }
  /// Returns the wait that a slow disk adds to a commit, as a function that any thread may run.
  [[nodiscard]] std::function<void()> DiskDelay() const;

  /// True if messages wait here, or would.
  [[nodiscard]] bool late() const { return !late_.Idle(); }
  /// True if the node only listens to its console, to calls about the node itself, and to faults.
  [[nodiscard]] bool paused() const { return paused_; }
  [[nodiscard]] bool slow_disk() const { return slow_disk_ms_ > 0; }
  /// True if the node must treat its disk as full.
  [[nodiscard]] bool full_disk() const { return full_disk_; }
  /// True if the node must give up all its data and start anew.
  [[nodiscard]] bool wipe() const { return wipe_; }

 private:
  enum class Crash : std::uint8_t { kNever, kBeforeCommit, kAfterCommit };

  Result<std::string> Delay(NodeId peer, std::uint32_t ms);
  std::string Hold(HeldKind kind);
  std::string Release();
  Result<std::string> CrashAt(Crash when, std::uint32_t write);
  Result<std::string> SlowDisk(std::uint32_t ms);
  std::string FullDisk(bool full);
  void DieAt(Crash when) const;

  net::PeerNetwork* peers_;
  door::Door* door_;
  std::function<void(std::span<const replica::Outbound>)> on_send_;
  std::function<void(const char* when)> on_crash_ = [](const char*) {};
  LateMessages late_;
  Crash crash_ = Crash::kNever;
  WriteCountdown countdown_;
  std::uint32_t slow_disk_ms_ = 0;
  bool paused_ = false;
  bool full_disk_ = false;
  bool wipe_ = false;
};

}  // namespace cairn::node
