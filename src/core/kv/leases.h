#pragma once
// The store's leases and the keys attached to them. Revoking a lease deletes its keys. This class
// knows each lease's TTL, but not its keep-alives, which are not recorded in the chain
// (core/replica/leases/lease_clock.h).
//
// Each attached key has a member row. The row stays when the key is deleted or moves to another
// lease; it is then stale until a sweep erases it.
//
//   "l" lease (8, BE)       u32 seconds | u32 number of member rows | u64 slot of the grant |
//                           u64 slot of the last sweep by EnsureCapacity | 16 bytes owner |
//                           from cluster version 2 on, unless 0: u32 rows kept by the last Sweep
//   "m" lease (8, BE) key   a member row; its value is empty

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "api/key_ranges.h"
#include "api/lease.h"
#include "base/common/block.h"
#include "core/kv/changes.h"
#include "core/kv/key_budget.h"
#include "core/kv/store.h"
#include "core/kv/table.h"

namespace cairn::kv {

class Leases {
 public:
  struct Lease {
    std::uint32_t seconds = 0;
    std::uint32_t keys = 0;    ///< Number of member rows, including stale ones.
    Slot grant_slot = 0;       ///< Distinguishes leases that reuse an id.
    Slot last_sweep_slot = 0;  ///< See EnsureCapacity.
    Author owner = {};
    std::uint32_t keys_after_sweep = 0;  ///< See Sweep.
  };
  /// Loads the leases from the table, which is not owned and must outlive this object. Sweep skips
  /// a lease with fewer than `min_sweep_keys` member rows.
  explicit Leases(Table* table, std::size_t min_sweep_keys = kMaxChunkKeys);

  [[nodiscard]] static std::string MemberKey(api::LeaseId id, std::string_view key);

  /// Returns false if the store has kMaxLeases leases, or if `owner` has used up its share.
  [[nodiscard]] bool CanGrant(const Author& owner) const;
  /// Creates a lease. Returns false if the id is in use.
  bool Grant(const api::LeaseGrant& grant, Slot slot, const Author& owner = {});
  /// Returns whether the lease exists and can take `keys` more keys at cluster version 1
  /// (first_version.h). Erases stale member rows if needed, but at most once per block, because
  /// that reads all of the lease's rows.
  bool EnsureCapacity(api::LeaseId id, std::size_t keys, const Store& store, Slot slot);
  /// Erases the lease's stale member rows if its rows have doubled since the last sweep. From
  /// cluster version 2 on, call it before Attach. Returns false if it paused because the budget is
  /// spent; the caller must then repeat the call before it changes anything else.
  bool Sweep(api::LeaseId id, const Store& store, KeyBudget* budget);
  /// Requires: the lease exists.
  void Attach(api::LeaseId id, std::string_view key);
  [[nodiscard]] bool Has(api::LeaseId id) const { return leases_.contains(id); }
  /// Returns whether the lease exists and the request's author may use it.
  [[nodiscard]] bool IsUsableBy(const Request& request, api::LeaseId id) const;
  /// Returns a key of the lease that is outside the ranges, if there is one. To bound
  /// the work, it may return a stale key if more than kMaxLeaseKeys rows are outside the ranges.
  [[nodiscard]] std::optional<std::string> FindKeyOutside(api::LeaseId id,
                                                          const api::KeyRanges& ranges,
                                                          const Store& store) const;
  /// Deletes the lease and its keys, and records each key in `effects`. Pauses like Sweep.
  bool Revoke(api::LeaseId id, Store* store, EffectsRecorder* effects, KeyBudget* budget);

  [[nodiscard]] const std::map<api::LeaseId, Lease>& all() const { return leases_; }
  /// Returns a counter of grants and revocations. The counter is not stored.
  [[nodiscard]] std::uint64_t generation() const { return generation_; }
  /// Returns the lease ids of the last few thousand grants and revocations, newest last.
  [[nodiscard]] const std::deque<api::LeaseId>& changed_ids() const { return changed_ids_; }

 private:
  /// `head` is null if the member row is stale.
  using MemberVisitor = std::function<void(const std::string& key, const RecordHead* head)>;
  /// Visits the member rows, resuming at next_member_. Returns false if it paused.
  bool WalkMembers(api::LeaseId id, const Store& store, KeyBudget* budget,
                   const MemberVisitor& visit);
  bool EraseStaleMembers(api::LeaseId id, const Store& store, KeyBudget* budget);
  void Save(api::LeaseId id, const Lease& lease);
  void BeginGeneration(api::LeaseId id);

  Table* table_;
  std::size_t min_sweep_keys_;
  std::optional<std::string> next_member_;  // Set while a walk is paused.
  std::map<api::LeaseId, Lease> leases_;
  std::map<Author, std::size_t> leases_per_owner_;
  std::uint64_t generation_ = 0;
  std::deque<api::LeaseId> changed_ids_;
};

}  // namespace cairn::kv
