#pragma once
// The entries of the table of members as JSON.

#include "base/common/members.h"
#include "base/text/json.h"

namespace cairn::json {

/// Fields: host client_port peer_port http_port etcd_port key; each is null if the address lacks it.
[[nodiscard]] text::Json MemberAddressJson(const MemberAddress& address);
/// Fields: id role admitted incarnation (null unless it is known), and those of the address.
[[nodiscard]] text::Json MemberJson(const Member& member);

}  // namespace cairn::json
