#pragma once
// A plan: everything that one run of the simulator does. It is computed from a seed before the run,
// so that a failing run can be shrunk by leaving out parts of it.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/restores.h"
#include "sim/world.h"

namespace cairn::sim {

/// One fault. The nodes that it hits are chosen when it happens, by `dice` alone.
struct Fault {
  enum class Kind : std::uint8_t {
    kKillAny,
    kKillLeader,
    kKillAll,
    kKillBeforeCommit,
    kKillAfterCommit,
    kPauseAny,
    kPauseLeader,
    kCutOneWay,
    kCutBothWays,
    kCutOffLeader,
    kPartition,
    kHeal,
    kLoseDisk,
    kRotBlock,
    kRollingRestart,
    kLongDown,
    kClockJump,
    kSlowDisk,
    kStand,
    kDuel,
    kFullDisks,
    kLie,
    kCount,  ///< Of the kinds above, which PlanOf draws alike.
    kHandOver,
    kTerminate,
    kNewProgram,
    kOldProgram,
    kUpgrade,
    kBackUp,
    kRestore,
    kRetain,
    kPrune,
    kCompact,
    kPruneWithoutOne,
    kSpoilState,
    kChangeMembers,
    kRotAndRestart,
    kDelayWriters,
    kChokeLinks,
  };
  std::size_t number = 0;  ///< Its index in the whole plan, to name it.
  Kind kind = Kind::kHeal;
  Micros at = 0;  ///< Time since the start.
  std::uint64_t dice = 0;
};

struct Plan {
  std::uint64_t seed = 0;
  WorldOptions world;
  std::size_t clients = 1;
  bool real_clients = false;  ///< Those of src/client, behind doors (doors.h).
  bool ops =
      false;  ///< One more client runs the objects of src/api/ops, and cancels some (op_client.h).
  Micros duration = 0;  ///< Of the faults; afterwards all is healed.
  std::vector<Fault> faults;
  /// For plans in which work takes time (WorldOptions::labour): the number of open questions for
  /// the chain at each node.
  std::size_t questions = 0;
  /// In some plans: the conditions of network and machines for a while after all is healed.
  std::optional<Hardship> hardship;

  bool bulk = false;      ///< One more client puts and deletes many keys at a time.
  bool careless = false;  ///< One more client sends odd arguments (careless_client.h).
  /// What happens to a cluster of an old version once all is healed.
  enum class Ending : std::uint8_t { kAsItIs, kUpgraded, kUpgradedOnFullDisks, kOutgrown };
  Ending ending = Ending::kAsItIs;

  bool prunes =
      false;  ///< Once all is healed, an admin prunes the chain if its version allows that.

  /// Faults hit changes of members. Once all is healed, one more voter comes and the leader goes.
  bool changes_members = false;

  /// Once all is healed, all nodes restart with damage at once.
  bool all_start_damaged = false;

  /// Links carry heartbeats but no blocks. Once all is healed, that happens to the leader again.
  bool chokes_links = false;

  /// At the end all ledgers are lost, or all but a few.
  bool lose_ledgers = false;

  /// The arguments of cairn-sim that run this plan.
  [[nodiscard]] std::string Arguments() const;
};

[[nodiscard]] Plan PlanOf(std::uint64_t seed);

/// Applies the fault to the world, now.
void Strike(World* world, Restores* restores, const Fault& fault);

}  // namespace cairn::sim
