#pragma once
// Does the node's I/O for comparing states between nodes (core/replica/state_comparison.h). It
// hashes the state when the replica asks, and reports differences in the log and the status.

#include <memory>
#include <string>

#include "api/status_report.h"
#include "core/replica/state_comparison.h"
#include "storage/state/state_hasher.h"

namespace cairn::node {

class StateMonitor {
 public:
  /// The pointers are not owned.
  StateMonitor(replica::StateComparison* comparison, storage::State* state)
      : comparison_(comparison), state_(state) {}

  /// Carries out Effects::hash_state.
  void BeginHashing() { hasher_ = std::make_unique<storage::StateHasher>(state_); }
  /// Advances the hashing. Returns kIntegrity if the state is corrupt. Call it once per tick.
  [[nodiscard]] Status Poll();
  /// Returns true while the hashing needs frequent ticks.
  [[nodiscard]] bool NeedsTicks() const { return hasher_ != nullptr && hasher_->is_copying(); }
  void AddToReport(api::StatusReport* report) const;

 private:
  /// Returns an empty string if no state differs.
  [[nodiscard]] std::string DescribeDifferences() const;

  replica::StateComparison* comparison_;
  storage::State* state_;
  std::unique_ptr<storage::StateHasher> hasher_;
  std::string logged_differences_;  // The last result of DescribeDifferences.
};

}  // namespace cairn::node
