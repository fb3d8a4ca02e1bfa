#pragma once
// The leases of the store, and the keys that belong to each. When a lease ends, its keys are deleted.
// How long a lease lives is known here; whether it was kept alive is not, because that is no matter of
// the chain (core/replica/leases/lease_clock.h).
//
// In the table:
//   "l" lease (8, BE)       u32 seconds | u32 number of its "m" records | u64 slot of the grant |
//                          u64 slot at which keys that belong to it no longer were last forgotten |
//                          16 bytes, who was granted it | from cluster version 2 on, unless it is 0:
//                          u32 number of the "m" records that its last sweep has kept
//   "m" lease (8, BE) key   empty: the key was attached. It may belong to another lease by now.

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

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
    std::uint32_t keys = 0;
    Slot granted = 0;  ///< An id can be granted again after its lease has ended.
    Slot swept = 0;    ///< See MakeRoom.
    Author owner = {};
    std::uint32_t kept = 0;  ///< See Sweep.
  };
  /// The table is not owned and must outlive this object. A lease with at most `few_keys` is not swept.
  explicit Leases(Table* table, std::size_t few_keys = kPieceKeys);

  /// The key of an "m" record.
  [[nodiscard]] static std::string MemberKey(api::LeaseId id, std::string_view key);

  /// False if there are too many leases, or if the owner has its part of them.
  [[nodiscard]] bool HasRoomFor(const Author& owner) const;
  /// False if there is one with this id.
  bool Grant(const api::LeaseGrant& grant, Slot slot, const Author& owner = {});
  /// At cluster version 1 (first_version.h): whether so many more keys can be attached, after keys that belong to the lease no longer were
  /// forgotten if need be: that looks at all of them, so it happens once in a block at most. False, too,
  /// if there is no such lease.
  bool MakeRoom(api::LeaseId id, std::size_t keys, const Store& store, Slot slot);
  /// From cluster version 2 on, before a key is attached: forgets the keys that belong to the lease no
  /// longer, if its records have doubled since the last sweep. False if it has paused, because the budget
  /// is spent: then the next call that changes anything must be the same one.
  bool Sweep(api::LeaseId id, const Store& store, KeyBudget* budget);
  /// Attaches the key. Requires: there is such a lease.
  void Attach(api::LeaseId id, std::string_view key);
  [[nodiscard]] bool Has(api::LeaseId id) const { return leases_.contains(id); }
  /// Whether there is such a lease for who sent the request.
  [[nodiscard]] bool IsFor(const Request& request, api::LeaseId id) const;
  /// A key that its end would delete now, and that begins with none of the prefixes. If kMaxLeaseKeys such
  /// keys have left the lease and are not forgotten yet, the next one counts, too.
  [[nodiscard]] std::optional<std::string> KeyOutside(api::LeaseId id,
                                                      const std::vector<std::string>& prefixes,
                                                      const Store& store) const;
  /// Deletes the keys of the lease, records each of them, and ends the lease. It pauses like Sweep.
  bool End(api::LeaseId id, Store* store, Effects* effects, KeyBudget* budget);

  [[nodiscard]] const std::map<api::LeaseId, Lease>& all() const { return leases_; }
  /// Increases whenever a lease is granted or ends. It is not stored.
  [[nodiscard]] std::uint64_t generation() const { return generation_; }
  /// The ids of the leases with which the last few thousand generations began, the newest last.
  [[nodiscard]] const std::deque<api::LeaseId>& changed() const { return changed_; }

 private:
  /// `head`: null if the key belongs to the lease no longer.
  using VisitMember = std::function<void(const std::string& key, const RecordHead* head)>;
  /// Visits the attached keys from next_member_ on. False if it has paused.
  bool Walk(api::LeaseId id, const Store& store, KeyBudget* budget, const VisitMember& visit);
  /// The walk of a sweep.
  bool Forget(api::LeaseId id, const Store& store, KeyBudget* budget);
  void Save(api::LeaseId id, const Lease& lease);
  void BeginGeneration(api::LeaseId id);

  Table* table_;
  std::size_t few_keys_;
  std::optional<std::string> next_member_;  // Set while a walk is paused.
  std::map<api::LeaseId, Lease> leases_;
  std::map<Author, std::size_t> owned_;
  std::uint64_t generation_ = 0;
  std::deque<api::LeaseId> changed_;
};

}  // namespace cairn::kv
