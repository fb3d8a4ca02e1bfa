#pragma once
// The cluster version determines which rules apply to a request. It is 1 until a kVersion request
// raises it, and never decreases. Old rules stay in the code because old blocks are replayed.
//
//   kVersion   u8 1 | u32 cluster version
//   kSkip      u8 1 | u64 revision to which the store moves | u64 blocks in doubt

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/common/block.h"
#include "base/common/status.h"

namespace cairn {

using ClusterVersion = std::uint32_t;

/// The default for a chain without a kVersion request, and for a peer that reports no version.
inline constexpr ClusterVersion kFirstVersion = 1;
/// Adds larger values, unlimited deletes and leases, lease times that outlast a leader, and kSkip.
inline constexpr ClusterVersion kSecondVersion = 2;
/// Adds checkpoints and pruning (base/common/retention.h). Older clusters have no base.
inline constexpr ClusterVersion kThirdVersion = 3;
/// Adds membership changes (base/common/members.h) and signer lists of version 3.
inline constexpr ClusterVersion kFourthVersion = 4;
/// Changes only the data directory: the ledger's head has its own column family, and the state
/// stores each large value in a separate row.
inline constexpr ClusterVersion kFifthVersion = 5;
/// Adds users (api/users.h), the names of members, and members that are reserved without a key.
inline constexpr ClusterVersion kSixthVersion = 6;
/// A leader raises an older cluster to this version automatically.
/// The previous release must support it, so that nodes can be downgraded to that release.
inline constexpr ClusterVersion kFloorVersion = kFifthVersion;
/// The highest version that this release supports. New clusters start at it if all nodes can.
inline constexpr ClusterVersion kNewestVersion = kSixthVersion;

[[nodiscard]] Request MakeVersionRequest(ClusterVersion version, const Author& author = {});
/// Returns nullopt unless the request is a well-formed kVersion. May exceed kNewestVersion.
[[nodiscard]] std::optional<ClusterVersion> ParseVersionRequest(const Request& request);

/// Returns the kSkip with which a restore or recovery raises the revision. `blocks_in_doubt` counts
/// the blocks just before its block that were kept although no node knew them to be decided.
[[nodiscard]] Request MakeSkipRequest(Revision to, Slot blocks_in_doubt = 0);
/// Returns the target revision, or nullopt unless the request is a well-formed kSkip.
[[nodiscard]] std::optional<Revision> ParseSkipRequest(const Request& request,
                                                       Slot* blocks_in_doubt = nullptr);

/// Returns the lowest version that a binary must support to read the request or block.
[[nodiscard]] ClusterVersion RequiredVersion(const Request& request);
[[nodiscard]] ClusterVersion RequiredVersion(const Block& block);

/// Returns kUsage with the message "`what` needs cluster version N" and advice on upgrading.
[[nodiscard]] Status NeedsVersionError(std::string_view what, ClusterVersion version);

}  // namespace cairn
