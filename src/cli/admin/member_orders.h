#pragma once
// The work of `cairn member`.

#include <array>
#include <cstdint>
#include <functional>
#include <string>

#include "cli/admin/order_outcome.h"
#include "client/member_change.h"

namespace cairn::cli {

/// A subcommand that changes the member table.
struct MemberVerb {
  const char* name = "";
  client::MemberOrder::Kind kind = client::MemberOrder::Kind::kAdd;
  const char* what = "";
  bool awaits_node = false;  ///< The subcommand accepts --no-wait.
};
inline constexpr std::array<MemberVerb, 5> kMemberVerbs = {{
    {"add", client::MemberOrder::Kind::kAdd, "Add node N, and wait until it votes", true},
    {"promote", client::MemberOrder::Kind::kPromote,
     "Give the learner N a vote once it has caught up", true},
    {"update", client::MemberOrder::Kind::kUpdate,
     "Record the address and key that the cluster file has for node N", false},
    {"remove", client::MemberOrder::Kind::kRemove,
     "Remove node N, and wait until it may be switched off", false},
    {"replace", client::MemberOrder::Kind::kReplace,
     "Update node N, and wait until its new machine has taken its place", true},
}};

struct MemberWords {
  std::uint64_t node = 0;
  bool learner = false;
  bool no_wait = false;
  std::string host = {};  ///< If set, the node's entry is written into the cluster file.
};

/// Lists the members, as a cluster file if `as_file` is set. Without a majority, lists what the
/// reachable nodes know.
[[nodiscard]] OrderOutcome OrderMemberList(client::Client* client, bool as_file);

[[nodiscard]] OrderOutcome OrderLead(client::Client* client, NodeId node);

/// Requests the change and waits for it, until `keep_going` returns false. Passes progress and
/// advice to `report`, one message at a time.
[[nodiscard]] OrderOutcome OrderMemberChange(client::Client* client, const MemberVerb& verb,
                                             const MemberWords& words,
                                             const std::function<void(const std::string&)>& say,
                                             const std::function<bool()>& goes_on);

}  // namespace cairn::cli
