#pragma once
// The call by which an admin changes the cluster itself. It names the wanted state, not a step, so
// it can be sent twice. Any node takes it and forwards it to the leader.

#include <cstdint>

#include "common/retention.h"
#include "common/types.h"
#include "common/version.h"

namespace cairn::api {

/// The reply is an Answer. If the wanted state holds, its value is a sentence that says so.
struct ManageCall {
  enum class Kind : std::uint8_t {
    kLead = 1,     ///< `node` leads.
    kUpgrade = 2,  ///< The cluster runs `version`, or a greater one.
    kRetain = 3,   ///< The cluster has `policy`.
    /// A checkpoint above `slot` is agreed; the answer has its slot. Each node's status shows when its base
    /// is there. The order outlasts a call that times out.
    kPrune = 4,
    kLast = kPrune,
  };
  Kind kind = Kind::kLead;
  NodeId node = 0;
  ClusterVersion version = 0;
  std::uint32_t without = 0;  ///< kUpgrade, bit i: node i need not be linked.
  RetentionPolicy policy = {};
  Slot slot = 0;  ///< kPrune: a decided slot.

  /// The least cluster version that a program must speak to read this call.
  [[nodiscard]] ClusterVersion needs() const {
    return kind > Kind::kUpgrade ? kThirdVersion : kSecondVersion;
  }

  friend bool operator==(const ManageCall&, const ManageCall&) = default;
};

}  // namespace cairn::api
