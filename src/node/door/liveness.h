#pragma once
// When a probe of liveness fails, at either HTTP port.

#include "base/common/types.h"

namespace cairn::door {

/// A loop that has not come by for so long is stuck: a slow disk delays it, but not for so long.
inline constexpr Micros kStuck = 15 * kSecond;

}  // namespace cairn::door
