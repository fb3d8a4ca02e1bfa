#pragma once
// Leases in the simulator. A tenant holds leases beside the other clients, and checks that none ends
// early. EndsInTime checks that a lease does not end late while leaders change (core/replica/leases/lease_times.h).

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/world.h"

namespace cairn::sim {

/// Nobody else uses its leases. Whenever a grant or a keep-alive is confirmed, it checks that the lease
/// is still there when the confirmed time is over; if not, the world fails.
class Tenant {
 public:
  /// `world` is not owned. Answers may come after the tenant is gone.
  Tenant(World* world, std::uint64_t seed);

  /// For `duration`, takes leases of one or two seconds and keeps them alive, mostly in time.
  void Run(Micros duration);

  /// Asks for a new lease, which replaces the present one when it is granted.
  void Grant(NodeId node, std::uint32_t seconds);
  void KeepAlive(NodeId node);
  [[nodiscard]] bool Holds() const;
  /// Whether some node has applied the end of the lease. Requires: Holds().
  [[nodiscard]] bool Ended() const;
  /// Runs the world until some node says how long the lease lives; 0: it is gone. Empty if no node
  /// answers within `limit`.
  std::optional<Micros> TimeToLive(Micros limit);
  /// The end of the time that was confirmed.
  [[nodiscard]] Micros lives_until() const;

 private:
  struct State;
  explicit Tenant(std::shared_ptr<State> state) : state_(std::move(state)) {}

  std::shared_ptr<State> state_;
};

/// How a leader loses its office.
enum class Fall : std::uint8_t { kKill, kPause, kCut, kWipe, kReelection, kTerminate };

struct Terms {
  std::vector<Fall> falls = {Fall::kKill, Fall::kPause, Fall::kCut, Fall::kReelection,
                             Fall::kTerminate};
  /// The last leader returns only when the next one falls, and not as soon as it is replaced.
  bool returns_late = false;
};

/// A lease of four seconds is left alone while a leader falls each second. It must end within its time,
/// the time without a leader, half a second, and a quarter of a second for each election; and each
/// leader must say so. Returns the breach. Requires: three nodes or more, at cluster version 2, on a
/// network that loses nothing and takes a few milliseconds.
[[nodiscard]] std::optional<std::string> EndsInTime(World* world, const Terms& terms);

}  // namespace cairn::sim
