#pragma once
// The call by which an admin changes the cluster itself. It names the wanted state, not a step, so
// it can be sent twice. Any node takes it and forwards it to the leader.

#include <cstdint>
#include <string_view>

#include "base/common/members.h"
#include "base/common/retention.h"
#include "base/common/types.h"
#include "base/common/version.h"

namespace cairn::api {

/// The next step for a node whose cluster file lacks the cluster key.
inline constexpr std::string_view kLoadClusterKey =
    "copy a cluster file with the key there (`cairn member list --toml` prints one), and run "
    "`cairn keys reload`";

/// The reply is an Answer. If the wanted state holds, its value is a sentence that says so.
struct ManageCall {
  enum class Kind : std::uint8_t {
    kLead = 1,     ///< `node` leads.
    kUpgrade = 2,  ///< The cluster runs `version`, or a greater one.
    kRetain = 3,   ///< The cluster has `policy`.
    /// A checkpoint above `slot` is agreed; the answer has its slot. Each node's status shows when its base
    /// is there. The order outlasts a call that times out.
    kPrune = 4,
    /// `node` is a member at `address`: a learner, or else joining or a voter. The answer comes once the
    /// table has it, and has the slot of its admission. The leader gives a joining node its vote by itself.
    kAdd = 5,
    /// `node` votes, and that change is done. The order outlasts a call that times out.
    kPromote = 6,
    kUpdate = 7,  ///< `node` has `address`.
    /// `node` is no member, and may be switched off. The answer has the slot of its removal.
    kRemove = 8,
    kLast = kRemove,
  };
  Kind kind = Kind::kLead;
  NodeId node = 0;
  ClusterVersion version = 0;
  std::uint32_t without = 0;  ///< kUpgrade, bit i: node i need not be linked.
  RetentionPolicy policy = {};
  /// kPrune: a decided slot. kAdd and kRemove: one from before the first transmission, or 0. It tells the
  /// node that the call means from an earlier or later one with the same id.
  Slot slot = 0;
  MemberAddress address = {};
  bool learner = false;   ///< kAdd: the node is to get no vote.
  bool if_ready = false;  ///< kPromote: refuse the call unless the node has caught up.

  [[nodiscard]] bool changes_members() const { return kind >= Kind::kAdd; }

  friend bool operator==(const ManageCall&, const ManageCall&) = default;
};

}  // namespace cairn::api
