#pragma once
// The leases of the store, and the keys that belong to each. When a lease ends, its keys are deleted.
// How long a lease lives is known here; whether it was kept alive is not, because that is no matter of
// the chain (replica/lease_clock.h).
//
// In the table:
//   "l" lease (8, BE)       u32 seconds | u32 number of its "m" records | u64 slot of the grant |
//                          u64 slot at which keys that belong to it no longer were last forgotten |
//                          16 bytes, who was granted it
//   "m" lease (8, BE) key   empty: the key was attached. It may belong to another lease by now.

#include <map>
#include <string>
#include <vector>

#include "api/lease.h"
#include "common/block.h"
#include "kv/store.h"
#include "kv/table.h"

namespace cairn::kv {

class Leases {
 public:
  struct Lease {
    std::uint32_t seconds = 0;
    std::uint32_t keys = 0;
    Slot granted = 0;  ///< An id can be granted again after its lease has ended.
    Slot swept = 0;    ///< See MakeRoom.
    Author owner = {};
  };
  /// The table is not owned and must outlive this object.
  explicit Leases(Table* table);

  /// The key of an "m" record.
  [[nodiscard]] static std::string MemberKey(api::LeaseId id, std::string_view key);

  /// False if there are too many leases, or if the owner has its part of them.
  [[nodiscard]] bool HasRoomFor(const Author& owner) const;
  /// False if there is one with this id.
  bool Grant(const api::LeaseGrant& grant, Slot slot, const Author& owner = {});
  /// Whether so many more keys can be attached, after keys that belong to the lease no longer were
  /// forgotten if need be: that looks at all of them, so it happens once in a block at most. False, too,
  /// if there is no such lease.
  bool MakeRoom(api::LeaseId id, std::size_t keys, const Store& store, Slot slot);
  /// Attaches the key. Requires: MakeRoom.
  void Attach(api::LeaseId id, std::string_view key);
  [[nodiscard]] bool Has(api::LeaseId id) const { return leases_.contains(id); }
  /// Whether there is such a lease for who sent the request.
  [[nodiscard]] bool IsFor(const Request& request, api::LeaseId id) const;
  /// The keys that its end would delete now.
  [[nodiscard]] std::vector<std::string> KeysOf(api::LeaseId id, const Store& store) const;
  /// Ends the lease and deletes its keys. Returns them.
  std::vector<std::string> End(api::LeaseId id, Store* store);

  [[nodiscard]] const std::map<api::LeaseId, Lease>& all() const { return leases_; }

 private:
  [[nodiscard]] std::vector<std::string> Members(api::LeaseId id) const;
  void Save(api::LeaseId id, const Lease& lease);

  Table* table_;
  std::map<api::LeaseId, Lease> leases_;
  std::map<Author, std::size_t> owned_;
};

}  // namespace cairn::kv
