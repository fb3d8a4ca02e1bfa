#pragma once
// Defines the call with which an admin reconfigures the cluster. The call names the desired state
// instead of a step, so it is idempotent. Any node accepts it and forwards it to the leader.

#include <cstdint>
#include <string_view>

#include "base/common/members.h"
#include "base/common/retention.h"
#include "base/common/types.h"
#include "base/common/version.h"

namespace cairn::api {

/// Advice for the operator of a node whose cluster file lacks the cluster key.
inline constexpr std::string_view kClusterKeyAdvice =
    "copy a cluster file with the key there (`cairn member list --toml` prints one), and run "
    "`cairn keys reload`";

/// The reply is an Answer. Once the desired state holds, its value is a confirmation message.
struct ManageCall {
  enum class Kind : std::uint8_t {
    kLead = 1,     ///< `node` is the leader.
    kUpgrade = 2,  ///< The cluster runs `version` or later.
    kRetain = 3,   ///< The retention policy is `policy`.
    /// A checkpoint above `slot` is agreed; the answer has its slot. Each node's status shows when
    /// its base has moved there. The request stays in effect if the call times out.
    kPrune = 4,
    /// `node` is a member at `address`: a learner if `learner`, else joining or a voter. The answer
    /// has the slot of admission. The leader promotes a joining node automatically.
    kAdd = 5,
    /// `node` is a voter, and the change is complete. Stays in effect if the call times out.
    kPromote = 6,
    kUpdate = 7,  ///< `node` has `address`.
    /// `node` is not a member and may be shut down. The answer has the slot of its removal.
    kRemove = 8,
    kLast = kRemove,
  };
  Kind kind = Kind::kLead;
  NodeId node = 0;
  ClusterVersion version = 0;
  std::uint32_t skipped_nodes = 0;  ///< kUpgrade: bit i means that node i need not be connected.
  RetentionPolicy policy = {};
  /// kPrune: a decided slot. kAdd and kRemove: a slot decided before the first transmission, or 0;
  /// it distinguishes the intended member from an earlier or later member with the same id.
  Slot slot = 0;
  MemberAddress address = {};
  bool learner = false;   ///< kAdd: the node gets no vote.
  bool if_ready = false;  ///< kPromote: refuse the call unless the node has caught up.
  bool reserves = false;  ///< kAdd: the entry may lack a key (Members::IsReserved).

  [[nodiscard]] bool changes_members() const { return kind >= Kind::kAdd; }

  friend bool operator==(const ManageCall&, const ManageCall&) = default;
};

}  // namespace cairn::api
