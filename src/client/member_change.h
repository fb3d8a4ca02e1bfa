#pragma once
// Orders a change of the members (api/manage.h), and follows it until it is done.

#include <cstdint>
#include <functional>
#include <string>

#include "client/roll.h"

namespace cairn::client {

struct MemberOrder {
  enum class Kind : std::uint8_t {
    kAdd,      ///< Done when the node votes, or has caught up as a learner.
    kPromote,  ///< Done when it votes.
    kUpdate,   ///< Done when the table has the address.
    kRemove,   ///< Done when it may be switched off.
    kReplace,  ///< An update, which is done when the node serves at that address.
  };
  Kind kind = Kind::kAdd;
  NodeId node = 0;
  MemberAddress address = {};
  bool learner = false;  ///< kAdd only.
  /// False: it ends as soon as the table has the order. A removal is always followed to its end.
  bool waits = true;
};

/// Each function may be empty.
struct ChangeWatcher {
  /// Takes a sentence about the step that is under way, when there is news.
  std::function<void(const std::string& words)> progress = {};
  /// Called once, when the table has the order.
  std::function<void(const Roll& roll)> recorded = {};
  /// Asked at least every few seconds; false ends the wait, but not the change.
  std::function<bool()> goes_on = {};
};

struct ChangeOutcome {
  /// If it is ok, its value says what holds now, and its slot is that of the table. kUnknownOutcome: the
  /// order was sent, and the wait has ended before the change. Any other code: nothing was changed.
  OperationResult result = {};
  Roll roll = {};  ///< The last one that had a leader.
};

/// Usage unless a node can have this id.
[[nodiscard]] Status CheckMemberId(std::uint64_t id);

/// Waits as long as the watcher wants, but no longer than the client's timeout for a lost majority.
[[nodiscard]] ChangeOutcome ChangeMembers(Client& client, const MemberOrder& order,
                                          const ChangeWatcher& watcher);

}  // namespace cairn::client
