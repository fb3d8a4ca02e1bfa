#pragma once
// The members of a cluster, according to the chain (R12). The log and the state machine both follow
// them with the functions of this file.
//
//   kMembers   u8 1 | u64 slot of the kMembers before it; 0: none | u8 count | entries, ids ascending
//   entry      u32 length | u32 node | u8 role | u64 incarnation (voters; else 0) | u64 slot of admission |
//              32 link key (zeros: none) | string host | u16 client, peer, HTTP and etcd port
//
// A record always has the whole table. The first one follows a kVersion of 4 or more in its block. Before
// it, the members are the voters that kForm names, and have no addresses.
//
// A record that adds or removes a voter opens a change. The leader closes it with a record that repeats
// the table. Only then is the change done: a removed voter may be switched off, and the next voter may
// come or go. In a block with kRecover, a record may name any table, and leaves no change open.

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

/// Bytes of a host's name.
inline constexpr std::size_t kMaxHostBytes = 255;
/// Former members that a table remembers.
inline constexpr std::size_t kMaxFormerMembers = 32;

/// Numbers are part of the chain's format.
enum class MemberRole : std::uint8_t {
  kVoter = 1,
  kLearner = 2,  ///< It gets blocks and serves clients, and counts in no quorum.
  kJoining = 3,  ///< A learner that the leader makes a voter once it has caught up.
};
/// "voter", "learner", "joining".
[[nodiscard]] std::string_view NameOfRole(MemberRole role);

/// The bytes of the public key on a node's links; zeros: none.
using LinkKey = std::array<std::uint8_t, 32>;

/// How a node is reached.
struct MemberAddress {
  std::string host = {};  ///< Empty: not known.
  std::uint16_t client_port = 0;
  std::uint16_t peer_port = 0;
  std::uint16_t http_port = 0;  ///< 0: none, like the next.
  std::uint16_t etcd_port = 0;
  LinkKey key = {};

  friend bool operator==(const MemberAddress&, const MemberAddress&) = default;
};

struct Member {
  NodeId id = 0;
  MemberRole role = MemberRole::kVoter;
  /// Of a voter. Before block 1 it is 0, which stands for any.
  Incarnation incarnation = 0;
  Slot admitted = 0;  ///< The slot of the record that added it; 0: it is in the first table.
  MemberAddress address = {};

  [[nodiscard]] bool votes() const { return role == MemberRole::kVoter; }
  /// Whether it votes in that life of its directory.
  [[nodiscard]] bool VotesAs(Incarnation life) const {
    return votes() && (incarnation == 0 || incarnation == life);
  }

  friend bool operator==(const Member&, const Member&) = default;
};

/// An entry as it was before a record removed it, moved it, or replaced its key.
struct FormerMember {
  Member member = {};
  Slot until = 0;        ///< The slot of that record.
  bool removed = false;  ///< False: only its address or its key was replaced.

  friend bool operator==(const FormerMember&, const FormerMember&) = default;
};

struct Members {
  std::vector<Member> all = {};  ///< Ascending by id.
  Slot changed = 0;              ///< The slot of the last kMembers; 0: the chain has no table yet.
  Slot voters_changed = 0;       ///< That of the last one that added or removed a voter; 0: none.
  bool open = false;             ///< That change is not done.
  std::vector<FormerMember> former = {};  ///< The last kMaxFormerMembers, oldest first.

  /// Null if there is no such member.
  [[nodiscard]] const Member* Find(NodeId id) const;
  /// Whether a voter has this id, in whichever life.
  [[nodiscard]] bool HasVoter(NodeId id) const;
  /// Whether that life of the node is a voter.
  [[nodiscard]] bool Votes(NodeId id, Incarnation life) const;
  [[nodiscard]] std::size_t CountVoters() const;
  /// Of the voters; empty before block 1.
  [[nodiscard]] Incarnations incarnations() const;
  /// The voter that the open change has removed, which is still heeded. Null if there is none.
  [[nodiscard]] const FormerMember* Leaving() const;
  /// The removal of that life of the node, which voted; also if the id is in use again. Null if none is known.
  [[nodiscard]] const FormerMember* RemovalOf(NodeId id, Incarnation life) const;
  /// The last removal of a node with this id. Null if none is known, or if the id is in use again.
  [[nodiscard]] const FormerMember* RemovalOf(NodeId id) const;
  /// Whether a former member had the key, and neither a member nor the leaving voter has it.
  [[nodiscard]] bool IsRetired(const LinkKey& key) const;
  /// Whether the node is a member since the first table, and is known to have its first address and key.
  [[nodiscard]] bool IsUntouched(NodeId id) const;

  friend bool operator==(const Members&, const Members&) = default;
};

/// The table before block 1: the genesis' nodes vote, in any life.
[[nodiscard]] Members Founders(const std::vector<NodeId>& nodes);
/// The table below cluster version 4.
[[nodiscard]] Members VotersOf(const Incarnations& incarnations);

/// The value of a kMembers request.
struct MembersRecord {
  Slot previous = 0;  ///< Members::changed of the table before it.
  std::vector<Member> all = {};
};
/// Requires: the ids ascend, and no host is longer than kMaxHostBytes.
[[nodiscard]] Request MembersRequest(const MembersRecord& record, const Author& author = {});
/// Empty unless the request is a well-formed kMembers.
[[nodiscard]] std::optional<MembersRecord> MembersOf(const Request& request);

/// Whether the request is the cluster's own kForm, kReadmit, kRecover or kMembers.
[[nodiscard]] bool NamesMembers(const Request& request);
[[nodiscard]] bool NamesMembers(const Block& block);
/// Applies the request at `place` in the block. Integrity, with a sentence, if it breaks a rule; then the
/// table stays as it is. Requires: NamesMembers of that request.
Status ApplyToMembers(const Block& block, std::size_t place, Members* members);
/// The table after the block. A request that breaks a rule changes nothing.
[[nodiscard]] Members MembersAfter(Members before, const Block& block);

/// The whole table with its former members, as the state and a status have it:
///   u8 1 | u64 changed | u64 voters_changed | u8 open | u8 count | entries |
///   u8 count | for each former member: entry | u64 until | u8 removed
[[nodiscard]] std::string EncodeMembers(const Members& members);
[[nodiscard]] std::optional<Members> DecodeMembers(std::string_view bytes);

}  // namespace cairn
