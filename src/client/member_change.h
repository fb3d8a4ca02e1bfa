#pragma once
// Requests a membership change (api/manage.h), and waits until the change is complete.

#include <cstdint>
#include <functional>
#include <string>

#include "client/membership_view.h"

namespace cairn::client {

struct MemberChangeRequest {
  enum class Kind : std::uint8_t {
    kAdd,      ///< Complete when the node votes, or has caught up as a learner.
    kPromote,  ///< Complete when the node votes.
    kUpdate,   ///< Complete when the member table has the new address.
    kRemove,   ///< Complete when the node may be switched off.
    kReplace,  ///< Like kUpdate, but complete when the node serves at the new address.
  };
  Kind kind = Kind::kAdd;
  NodeId node = 0;
  MemberAddress address = {};
  bool learner = false;  ///< kAdd only.
  /// If false, returns once the member table has the change. A removal always waits to complete.
  bool wait = true;
};

/// All callbacks are optional.
struct MemberChangeCallbacks {
  /// Receives a description of the current step when it changes, at most once per second.
  std::function<void(const std::string& message)> on_progress = {};
  /// Called once, when the member table has the change.
  std::function<void(const MembershipView& membership)> on_recorded = {};
  /// Called at least every few seconds. Returning false ends the wait, but not the change.
  std::function<bool()> should_continue = {};
};

struct MemberChangeResult {
  /// On success, `value` describes the new state and `slot` is the member table's slot.
  /// kUnknownOutcome means that the request was sent, but the wait ended before it completed.
  /// kNotFound may mean that another command removed the node. Other errors changed nothing.
  OperationResult result = {};
  MembershipView membership = {};  ///< The last view that had a leader.
};

/// Returns kUsage if `id` is not a valid node id.
[[nodiscard]] Status CheckMemberId(std::uint64_t id);

/// Requests the change and waits until it completes, `should_continue` returns false, an operator
/// must act (catch_up_blocker.h), or no majority has been reachable for the client's timeout.
[[nodiscard]] MemberChangeResult ChangeMembers(Client& client, const MemberChangeRequest& request,
                                               const MemberChangeCallbacks& callbacks);

}  // namespace cairn::client
