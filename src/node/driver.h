#pragma once
// Runs the engine's turn (core/engine/turn.h) with the real ledger and sockets, and with injected faults.
//
// On a slow disk, new blocks are committed in the background, one batch at a time. Reads, watches and the
// answers for earlier blocks go on meanwhile. On a fast disk the hand-over would cost more than it saves.

#include <functional>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "core/engine/turn.h"
#include "core/replica/replica.h"
#include "net/peers/peer_network.h"
#include "node/background_commit.h"
#include "node/faults/fault_injector.h"
#include "node/heartbeat_during_sync.h"
#include "node/ports/client_port.h"
#include "storage/ledger/ledger.h"

namespace cairn::node {

/// Reads as many of these blocks as fit into one message.
[[nodiscard]] Result<paxos::Blocks> ReadBlocksToServe(const storage::Ledger& ledger,
                                                      const replica::ServeBlocks& serve);

class Driver final : private engine::TurnHost {
 public:
  struct Hooks {
    /// Passes an answer on to the client that waits for it.
    std::function<void(replica::LocalAnswer&&)> on_answer;
    /// Called when these messages leave.
    std::function<void(std::span<const replica::Outbound>)> on_send = [](const auto&) {};
    /// Called after a commit, with the time that it took.
    std::function<void(const replica::LedgerWrite&, Micros)> on_commit = [](const auto&, Micros) {};
    /// Does what a turn asks for the history (head_signer.h), and returns what is to be sent.
    std::function<std::vector<replica::Outbound>(const replica::Effects&)> on_history =
        [](const auto&) { return std::vector<replica::Outbound>(); };
    /// Does what a turn asks for checkpoint files (checkpoints/checkpointer.h), and returns what is to be sent.
    std::function<std::vector<replica::Outbound>(replica::Effects*)> on_files = [](const auto*) {
      return std::vector<replica::Outbound>();
    };
    /// A block on the disk can't be read or does not verify.
    std::function<void(const Status&)> on_damage = [](const Status&) {};
    /// Runs in each turn after decided blocks are applied, and before anything is answered from them.
    std::function<void()> on_apply = [] {};
    /// Called if a turn has applied blocks, with the time that it took.
    std::function<void(Micros)> on_applied = [](Micros) {};
  };
  /// Owns none of the pointers; everything must outlive the driver.
  Driver(replica::Replica* replica, storage::Ledger* ledger, net::PeerNetwork* peers,
         ports::ClientPort* door, Hooks hooks);

  /// Carries out what the replica wants done. Call it after telling the replica what happened. A
  /// turn ends with the commit of a new base; the node must restart then.
  void Turn();
  /// True if there is work that needs no further event: the caller must not sleep before the next
  /// Turn.
  [[nodiscard]] bool HasWork() const { return turn_.HasWork(); }
  /// The loop must also wait for this port, and call Turn when it is ready.
  [[nodiscard]] net::Port* commit_port() { return &background_; }
  /// Runs a function that waits for the disk, and repeats the last heartbeats meanwhile.
  void WhileBeating(const std::function<void()>& wait);
  /// The stops that are in force on this node (fault_injector.h).
  [[nodiscard]] FaultInjector& stops() { return stops_; }
  [[nodiscard]] const FaultInjector& stops() const { return stops_; }

 private:
  /// The last heartbeat that was sent to a node.
  struct Beat {
    replica::Message message;
    replica::Stamp stamp;
    replica::SeenStamp seen;
  };
  /// All messages of one call carry the same stamp, and those to one node go out together.
  void Send(const std::vector<replica::Outbound>& messages) override;
  void DeliverAnswers(std::vector<replica::LocalAnswer> answers) override;
  void SetEra(const Hash& era) override;
  bool BeginCommit(const replica::LedgerWrite& write) override;
  [[nodiscard]] bool IsDurable() const override { return took_ || background_.is_durable(); }
  Micros EndCommit(const replica::LedgerWrite& write) override;
  std::optional<paxos::Blocks> ReadBlocks(const replica::ServeBlocks& serve) override;
  void AfterTakeEffects(const replica::Effects& /*effects*/) override { stops_.SendDueMessages(); }
  void BeforeApply() override;
  void AfterApply(const replica::Effects& effects) override;
  void RepeatBeats();
  void RepeatBeatsIfDue();

  replica::Replica* replica_;
  storage::Ledger* ledger_;
  net::PeerNetwork* peers_;
  ports::ClientPort* door_;
  Hooks hooks_;
  std::map<NodeId, Beat> beats_;
  FaultInjector stops_;
  engine::Turn turn_{replica_, this};  // It holds the write, so it must outlive background_.
  BackgroundCommit background_;
  bool is_in_background_ = false;
  std::optional<Micros> took_;  // The duration of a commit for which the loop has waited.
  Micros apply_began_ = 0;
  Micros usual_commit_ = 0;  // how long a commit takes; a few slow ones hardly change it
  Micros repeated_at_ = 0;   // when the loop last repeated the heartbeats
  HeartbeatDuringSync heartbeat_during_sync_;  // Declared last, so that its thread ends first.
};

}  // namespace cairn::node
