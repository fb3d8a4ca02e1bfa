#pragma once
// The cluster version: which rules apply to a request. It is 1 until a kVersion request raises it, and
// it never falls. Old rules stay in the program, because old blocks are replayed.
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

/// Of a chain without a kVersion request, and of a program that does not say what it speaks.
inline constexpr ClusterVersion kFirstVersion = 1;
/// Larger values, deletes and leases of any size, lease times that outlast a leader, and kSkip.
inline constexpr ClusterVersion kSecondVersion = 2;
/// Checkpoints and pruning (base/common/retention.h). Only a cluster of this version has a base.
inline constexpr ClusterVersion kThirdVersion = 3;
/// Members that come and go (base/common/members.h), and lists of signers of version 3.
inline constexpr ClusterVersion kFourthVersion = 4;
/// Changes only the data directory: the ledger's head has its own column family, and the state stores
/// each large value in a separate row.
inline constexpr ClusterVersion kFifthVersion = 5;
/// A new cluster begins at this version, and a leader raises an older cluster to it unasked. The previous
/// release must support it, so that the nodes can go back to that release.
inline constexpr ClusterVersion kFloorVersion = kFifthVersion;
/// The greatest version that this program runs.
inline constexpr ClusterVersion kNewestVersion = kFifthVersion;

[[nodiscard]] Request VersionRequest(ClusterVersion version, const Author& author = {});
/// Empty unless the request is a well-formed kVersion. The version may be above kNewestVersion.
[[nodiscard]] std::optional<ClusterVersion> VersionOf(const Request& request);

/// `doubted`: so many blocks right below this one were kept though nobody knew them as decided.
[[nodiscard]] Request SkipRequest(Revision to, Slot doubted = 0);
/// Empty unless the request is a well-formed kSkip.
[[nodiscard]] std::optional<Revision> SkipOf(const Request& request, Slot* doubted = nullptr);

/// The least version that a program must speak to read this.
[[nodiscard]] ClusterVersion VersionNeeded(const Request& request);
[[nodiscard]] ClusterVersion VersionNeeded(const Block& block);

/// Usage: "`what` needs cluster version 2", with the next step.
[[nodiscard]] Status NeedsVersion(std::string_view what, ClusterVersion version);

}  // namespace cairn
