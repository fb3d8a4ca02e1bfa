#pragma once
// Formats cluster members as JSON.

#include "base/common/members.h"
#include "base/text/json.h"

namespace cairn::json {

/// Returns the fields host, client_port, peer_port, http_port, etcd_port and key (null if unset).
[[nodiscard]] text::Json MemberAddressJson(const MemberAddress& address);
/// Returns the fields id, role, admitted (the slot at which the member was added), incarnation (the
/// id of its data directory; null if unknown), and those of the address.
[[nodiscard]] text::Json MemberJson(const Member& member);

}  // namespace cairn::json
