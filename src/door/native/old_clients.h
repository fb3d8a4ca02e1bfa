#pragma once
// Replies to clients of protocol version 2. These verify each block that they get, and silently drop a
// reply with a block that they can't decode. In all else, version 3 only adds fields.

#include "api/call.h"

namespace cairn::door {

/// The blocks before the first one that such a client can't decode. If that is the first block of the
/// part: a refusal that says so.
[[nodiscard]] api::ReplyBody ForOldClient(api::ChainPart part);

}  // namespace cairn::door
