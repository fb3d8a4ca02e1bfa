#pragma once
// Drives one op of src/api/ops at a time in virtual time, as a door does, but over the simulator's connections. Its
// calls may go to any node, be held up for seconds, or meet a node of the last release. Results of
// transactions are cut or forgotten by chance, as large and old ones are.

#include <functional>
#include <memory>
#include <optional>

#include "api/ops/op.h"
#include "sim/doors.h"
#include "sim/random.h"
#include "sim/world.h"

namespace cairn::sim {

class OpDriver {
 public:
  /// Owns nothing. `ahead` is how far the clock of the ops is ahead of the world's.
  OpDriver(World* world, Doors* doors, Random* random, const Micros* ahead)
      : world_(world), doors_(doors), random_(random), ahead_(ahead), node_(AnyNode()) {}

  /// Runs the op, and cancels it by chance. The op lives until `on_end` has returned.
  void Run(std::shared_ptr<ops::Op> op, std::function<void()> on_output,
           std::function<void()> on_end);
  /// Calls that are held up now never arrive.
  void DropHeld() { ++drops_; }

  void ChangeNode() { node_ = AnyNode(); }
  void GoToNodeOf(const OpDriver& other) { node_ = other.node_; }
  [[nodiscard]] bool busy() const { return op_ != nullptr; }
  /// The last request of the op that was sent, fences aside.
  [[nodiscard]] const std::optional<Request>& sent() const { return sent_; }
  [[nodiscard]] Micros now() const { return world_->now() + *ahead_; }

 private:
  void CancelAfter(Micros delay);
  void Pump();
  void PumpAt(Micros time);
  void Send(api::CallBody call);
  void CutResult(api::Answer* answer);
  [[nodiscard]] NodeId AnyNode() { return world_->ids()[random_->Below(world_->ids().size())]; }

  World* world_;
  Doors* doors_;
  Random* random_;
  const Micros* ahead_;
  NodeId node_;
  std::shared_ptr<ops::Op> op_;
  std::function<void()> on_output_;
  std::function<void()> on_end_;
  std::optional<Request> sent_;
  bool cancelled_ = false;
  // Counters: what was scheduled under an earlier value is void.
  std::uint64_t runs_ = 0;
  std::uint64_t calls_ = 0;
  std::uint64_t pumps_ = 0;
  std::uint64_t drops_ = 0;
};

}  // namespace cairn::sim
