#pragma once
// Nodes up to release 0.5 send some facts only as text. The decoders use these functions to turn those texts
// into codes, so that no other code has to match a message. Clients and followers of those releases match the
// same phrases, so nodes must keep sending them.

#include <string_view>

#include "base/common/status.h"

namespace cairn::net {

/// Returns the reason of an answer that has no `reason` field.
[[nodiscard]] Reason LegacyReasonOf(Code code, std::string_view message);

}  // namespace cairn::net
