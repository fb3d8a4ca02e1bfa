#pragma once
// The cluster's membership as the chain records it (rule R12 in core/paxos/rules.h). The log and
// the state machine both track it with these functions.
//
//   kMembers   u8 1 | u64 slot of the previous kMembers, or 0 | u8 count | entries, ids ascending
//   entry      u32 length | u32 node | u8 role | u64 incarnation (0 unless a voter) |
//              u64 slot that added it | 32 link key (zeros: none) | string host |
//              u16 client, peer, HTTP and etcd port | string name, unless it is empty
//
// A record always holds the whole table. The first record follows a kVersion of 4 or more in the
// same block. Until then, the members are the voters listed in kForm, and have no addresses.
//
// Adding or removing a voter starts a pending change, which the leader completes with a record that
// repeats the table. Only then may a removed voter be shut down, or the next voter be added or
// removed. A record in a block with kRecover may hold any table, and leaves no change pending.

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/block.h"
#include "base/common/roster.h"
#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn {

inline constexpr std::size_t kMaxHostBytes = 255;
inline constexpr std::size_t kMaxMemberNameBytes = 64;
/// The number of former members that a table remembers.
inline constexpr std::size_t kMaxFormerMembers = 32;

/// The numbers are part of the chain's format.
enum class MemberRole : std::uint8_t {
  kVoter = 1,
  kLearner = 2,  ///< Receives blocks and serves clients, but counts in no quorum.
  kJoining = 3,  ///< A learner that the leader promotes to voter once it has caught up.
};
/// Returns "voter", "learner" or "joining".
[[nodiscard]] std::string_view MemberRoleName(MemberRole role);

/// The public key of a node's links; all zeros if the node has none.
using LinkKey = std::array<std::uint8_t, 32>;

struct MemberAddress {
  std::string host = {};  ///< Empty if unknown.
  std::uint16_t client_port = 0;
  std::uint16_t peer_port = 0;
  std::uint16_t http_port = 0;  ///< 0 if disabled.
  std::uint16_t etcd_port = 0;  ///< 0 if disabled.
  LinkKey key = {};
  std::string name = {};  ///< For people and etcd's clients; empty means nodeN. Needs version 6.

  friend bool operator==(const MemberAddress&, const MemberAddress&) = default;
};

struct Member {
  NodeId id = 0;
  MemberRole role = MemberRole::kVoter;
  /// Set for voters only. Before block 1 it is 0, which matches any incarnation.
  Incarnation incarnation = 0;
  Slot added_slot = 0;  ///< The slot that added the member; 0 if it is in the first table.
  MemberAddress address = {};

  [[nodiscard]] bool is_voter() const { return role == MemberRole::kVoter; }
  [[nodiscard]] std::string name() const {
    return address.name.empty() ? "node" + std::to_string(id) : address.name;
  }
  /// Returns true if the member is a voter with the given incarnation.
  [[nodiscard]] bool VotesAs(Incarnation node_incarnation) const {
    return is_voter() && (incarnation == 0 || incarnation == node_incarnation);
  }

  friend bool operator==(const Member&, const Member&) = default;
};

/// A member's entry as it was before a record removed it or replaced its address or key.
struct FormerMember {
  Member member = {};
  Slot end_slot = 0;     ///< The slot of the record that ended the entry.
  bool removed = false;  ///< False if only the address or the key was replaced.

  friend bool operator==(const FormerMember&, const FormerMember&) = default;
};

struct Members {
  std::vector<Member> entries = {};       ///< Ascending by id.
  Slot changed_slot = 0;                  ///< The slot of the last kMembers; 0 if none.
  Slot voters_changed_slot = 0;           ///< The slot of the last change of voters; 0 if none.
  bool change_pending = false;            ///< The last change of voters is not complete.
  std::vector<FormerMember> former = {};  ///< The last kMaxFormerMembers, oldest first.

  /// Returns null if there is no such member.
  [[nodiscard]] const Member* Find(NodeId id) const;
  /// Returns true if the node is a voter, whatever its incarnation.
  [[nodiscard]] bool HasVoter(NodeId id) const;
  /// Returns true if the node is a voter with the given incarnation.
  [[nodiscard]] bool IsVoter(NodeId id, Incarnation incarnation) const;
  [[nodiscard]] std::size_t CountVoters() const;
  /// Returns the voters' incarnations; empty before block 1.
  [[nodiscard]] Incarnations incarnations() const;
  /// Returns the voter that the pending change removes, or null. Its messages are still accepted.
  [[nodiscard]] const FormerMember* LeavingVoter() const;
  /// Returns the removal of this incarnation of a voter, even if the id was reused, or null.
  [[nodiscard]] const FormerMember* FindRemoval(NodeId id, Incarnation incarnation) const;
  /// Returns the last removal of the node, or null if none is known or the id was reused.
  [[nodiscard]] const FormerMember* FindRemoval(NodeId id) const;
  /// Returns true if the node has no vote and no key, although all voters have keys. etcd's API
  /// reserves such an entry, and `cairn member add` completes it.
  [[nodiscard]] bool IsReserved(NodeId id) const;
  /// Returns true if a former member had the key, and no member or leaving voter has it.
  [[nodiscard]] bool IsRetiredKey(const LinkKey& key) const;
  /// Returns true if the node is known to have kept its address and key since the first table.
  [[nodiscard]] bool HasOriginalEntry(NodeId id) const;

  friend bool operator==(const Members&, const Members&) = default;
};

/// Returns true for node1 to node9, the names reserved for the keys and certificates of nodes.
[[nodiscard]] inline bool IsNodeName(std::string_view name) {
  return name.size() == 5 && name.starts_with("node") && name.back() >= '1' && name.back() <= '9';
}
/// Returns kUsage unless the name has 1 to 64 letters, digits, '.', '-' and '_', and is not the
/// default name of another node than `id`.
[[nodiscard]] Status CheckMemberName(std::string_view name, NodeId id);

/// Returns the table before block 1, in which the genesis nodes vote with any incarnation.
[[nodiscard]] Members InitialMembers(const std::vector<NodeId>& nodes);
/// Returns a table of voters without addresses, as used below cluster version 4.
[[nodiscard]] Members MembersFromIncarnations(const Incarnations& incarnations);

/// The value of a kMembers request.
struct MembersRecord {
  Slot previous = 0;  ///< Members::changed_slot of the previous table.
  std::vector<Member> entries = {};
};
/// Requires: the ids ascend, and no host is longer than kMaxHostBytes.
[[nodiscard]] Request MakeMembersRequest(const MembersRecord& record, const Author& author = {});
/// Returns nullopt unless the request is a well-formed kMembers.
[[nodiscard]] std::optional<MembersRecord> ParseMembersRequest(const Request& request);

/// Returns true for a kForm, kReadmit, kRecover or kMembers request from the cluster itself.
[[nodiscard]] bool ChangesMembers(const Request& request);
[[nodiscard]] bool ChangesMembers(const Block& block);
/// Applies the block's request at `index`, which must satisfy ChangesMembers. Returns kIntegrity
/// and leaves the table unchanged if the request is invalid.
Status ApplyToMembers(const Block& block, std::size_t index, Members* members);
/// Returns the table after the block. Invalid requests are ignored.
[[nodiscard]] Members MembersAfter(Members before, const Block& block);

/// Encodes the whole table, including former members, for the state and for status reports:
///   u8 1 | u64 changed_slot | u64 voters_changed_slot | u8 change_pending | u8 count | entries |
///   u8 count | for each former member: entry | u64 end_slot | u8 removed
[[nodiscard]] std::string EncodeMembers(const Members& members);
[[nodiscard]] std::optional<Members> DecodeMembers(std::string_view bytes);

}  // namespace cairn
