#pragma once
// The records that control pruning of the chain. They need cluster version 3 and have client 0.
//
//   kRetain      u8 1 | u64 seconds; 0: no period | u8 flags: 1 until compacted, 2 drop hashes
//   kCheckpoint  u8 1 | u8 forced
//   kPrune       u8 1 | u64 checkpoint slot | 32 digest | u64 revision at that slot | u8 imported

#include <cstdint>
#include <optional>
#include <string>

#include "base/common/block.h"
#include "base/common/coding.h"
#include "base/common/status.h"

namespace cairn {

/// The longest retention period: 100 years.
inline constexpr std::uint64_t kMaxRetainSeconds = std::uint64_t{36'500} * 24 * 3600;

/// Which blocks a cluster keeps.
struct RetentionPolicy {
  enum class Kind : std::uint8_t {
    kAll = 0,        ///< All blocks, unless an admin prunes them.
    kCompacted = 1,  ///< Blocks that no client has compacted past.
    kPeriod = 2,     ///< Blocks of the last one to two periods.
  };
  Kind kind = Kind::kAll;
  std::uint64_t seconds = 0;  ///< kPeriod: 1 to kMaxRetainSeconds; otherwise 0.
  bool drop_hashes = false;   ///< Pruning also drops the hashes of the pruned blocks.

  friend bool operator==(const RetentionPolicy&, const RetentionPolicy&) = default;
};

/// Returns kUsage if the kind is unknown or `seconds` is invalid for it.
[[nodiscard]] Status CheckPolicy(const RetentionPolicy& policy);
/// Formats the policy as a user types it ("all", "compacted", "90s", "30d"), without drop_hashes.
[[nodiscard]] std::string FormatRetentionPolicy(const RetentionPolicy& policy);
/// Writes the fields of kRetain that follow its first byte.
void WritePolicy(const RetentionPolicy& policy, Writer* writer);
/// Reads what WritePolicy wrote. Returns nullopt if the policy is invalid.
[[nodiscard]] std::optional<RetentionPolicy> ReadPolicy(Reader* reader);

/// Requires: CheckPolicy accepts the policy.
[[nodiscard]] Request MakeRetainRequest(const RetentionPolicy& policy, const Author& author = {});
/// Returns nullopt unless the request is a well-formed kRetain.
[[nodiscard]] std::optional<RetentionPolicy> ParseRetainRequest(const Request& request);

/// Makes every node take a checkpoint after this record's block, which holds no other request.
struct CheckpointRecord {
  bool forced = false;  ///< An admin asked to prune the earlier blocks, regardless of the policy.

  friend bool operator==(const CheckpointRecord&, const CheckpointRecord&) = default;
};
[[nodiscard]] Request MakeCheckpointRequest(const CheckpointRecord& record = {},
                                            const Author& author = {});
/// Returns nullopt unless the request is a well-formed kCheckpoint.
[[nodiscard]] std::optional<CheckpointRecord> ParseCheckpointRequest(const Request& request);

/// A quorum has this checkpoint, so each node may drop the blocks below it.
struct PruneRecord {
  Slot slot = 0;
  Hash digest = {};
  Revision revision = 0;  ///< The store's revision after the block at `slot`.
  bool imported = false;  ///< The state was imported, so no replay of blocks reproduces it.

  friend bool operator==(const PruneRecord&, const PruneRecord&) = default;
};
[[nodiscard]] Request MakePruneRequest(const PruneRecord& record, const Author& author = {});
/// Returns nullopt unless the request is a well-formed kPrune. Even a well-formed record may have
/// no effect (core/kv/retention.h).
[[nodiscard]] std::optional<PruneRecord> ParsePruneRequest(const Request& request);

[[nodiscard]] constexpr bool IsRetentionOp(Op op) {
  return op == Op::kRetain || op == Op::kCheckpoint || op == Op::kPrune;
}

}  // namespace cairn
