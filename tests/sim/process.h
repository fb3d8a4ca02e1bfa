#pragma once
// One process run of a simulated node: the engine that ships (src/core/engine), with the world's clock, network and
// disk behind its interfaces. The hooks of the turn check the invariants.

#include "core/engine/calls.h"
#include "core/engine/turn.h"
#include "sim/memory_door.h"
#include "sim/world.h"

namespace cairn::sim {

class Process final : engine::TurnHost, engine::Clock, engine::Storage {
 public:
  /// The world is not owned. Requires: the node has its replica.
  Process(World* world, NodeId id);

  engine::Turn& turn() { return turn_; }
  engine::Calls& calls() { return calls_; }
  MemoryDoor& door() { return door_; }
  [[nodiscard]] bool is_in_background() const { return turn_.is_committing() && is_in_background_; }
  /// The node can't be killed inside the engine, so the world acts on this afterwards.
  [[nodiscard]] bool is_in_lost_era() const { return is_in_lost_era_; }

 private:
  void Send(const std::vector<replica::Outbound>& messages) override;
  void DeliverAnswers(std::vector<replica::LocalAnswer> answers) override;
  void SetEra(const Hash& era) override;
  bool BeginCommit(const replica::LedgerWrite& write) override;
  [[nodiscard]] bool IsDurable() const override { return is_durable_; }
  Micros EndCommit(const replica::LedgerWrite& write) override;
  std::optional<paxos::Blocks> ReadBlocks(const replica::ServeBlocks& serve) override;
  void AfterTakeEffects(const replica::Effects& effects) override;
  void BeforeVotes() override;
  void BeforeApply() override;
  void AfterApply(const replica::Effects& effects) override;

  Micros Now() override { return world_.now(); }
  engine::TimeIsUp StartTimeLimit(Micros time) override;

  Result<BlockPtr> ReadBlock(Slot slot) override;
  std::size_t ReadBlockBytes(Slot slot, std::size_t offset, std::span<char> bytes) override;
  const kv::Base& Base() override;
  std::unique_ptr<const kv::TableView> Snapshot() override;
  std::uint64_t SnapshotGeneration() override { return node_.machine->applied() / 16; }
  Result<kv::Table*> OpenIndex() override;
  Status DiscardIndex() override;
  void DeferIndexCompactions(bool /*defers*/) override {}
  void ShrinkIndex() override {}
  void DeleteIndex() override;
  [[nodiscard]] bool IsIndexBusy() const override { return false; }

  /// Serves a Hello, or spends the time that a call for the chain takes.
  std::size_t Serve(engine::InboundCall& call);

  World& world_;
  const NodeId id_;
  SimulatedNode& node_;
  Random random_;
  kv::Base base_;
  Micros sync_ = 0;
  bool is_durable_ = false;
  bool is_in_background_ = false;
  bool is_in_lost_era_ = false;
  Slot applied_ = 0;  // These two are noted before Apply.
  std::size_t unwritten_ = 0;
  bool is_index_open_ = false;
  engine::Environment env_;
  MemoryDoor door_{&world_, &env_, &random_};
  engine::Turn turn_{node_.replica.get(), this};
  engine::Calls calls_;
};

}  // namespace cairn::sim
