#pragma once
// The kinds of calls that the replica answers, as the metrics distinguish them.

#include <cstdint>

namespace cairn::engine {

enum class RequestKind : std::uint8_t { kWrite, kRead, kLease, kLast = kLease };

}  // namespace cairn::engine
