#pragma once
// The oracle for readiness (api/readiness.h). It knows no fault, and judges any world by two rules:
// a linearizable read is never wrong, and a node that stays ready for 30 s serves writes and reads.

#include <memory>
#include <optional>
#include <string>

#include "sim/world.h"

namespace cairn::sim {

/// Writes and reads values of 100 B and of 100 KB through each node for 30 s. Returns a breach of
/// either rule. Reads also check the keys that earlier calls with this object have written.
class ReadinessOracle {
 public:
  explicit ReadinessOracle(World* world);

  [[nodiscard]] std::optional<std::string> Observe();
  /// Writes one key through the node, and returns whether that was acknowledged within 10 s.
  bool Write(NodeId node);
  /// Accepts the loss of all earlier writes, as when a majority returns to old copies.
  void ForgetWrites();

 private:
  struct Probes;
  std::shared_ptr<Probes> probes_;  // Late answers share it.
};

/// Returns a breach unless all members become ready. Requires: no fault is active.
[[nodiscard]] std::optional<std::string> AllBecomeReady(World* world);

}  // namespace cairn::sim
