#pragma once
// The records by which a cluster prunes its chain. They need cluster version 3, and have client 0.
//
//   kRetain      u8 1 | u64 seconds; 0: no period | u8 flags: 1 until compacted, 2 drop hashes
//   kCheckpoint  u8 1 | u8 ordered
//   kPrune       u8 1 | u64 slot of the checkpoint | 32 its digest | u64 revision there | u8 imported

#include <cstdint>
#include <optional>
#include <string>

#include "base/common/block.h"
#include "base/common/coding.h"
#include "base/common/status.h"

namespace cairn {

/// The longest period: 100 years.
inline constexpr std::uint64_t kMaxRetainSeconds = std::uint64_t{36'500} * 24 * 3600;

/// Which blocks a cluster keeps.
struct RetentionPolicy {
  enum class Kind : std::uint8_t {
    kAll = 0,        ///< All. Only an admin's order prunes.
    kCompacted = 1,  ///< Those that no client has compacted past.
    kPeriod = 2,     ///< Those of the last one to two periods.
  };
  Kind kind = Kind::kAll;
  std::uint64_t seconds = 0;  ///< kPeriod: 1 to kMaxRetainSeconds; otherwise 0.
  bool drop_hashes = false;   ///< Pruning also drops the hashes of the pruned blocks.

  friend bool operator==(const RetentionPolicy&, const RetentionPolicy&) = default;
};

/// Usage unless the kind is known and the seconds fit it.
[[nodiscard]] Status CheckPolicy(const RetentionPolicy& policy);
/// As a person types it: "all", "compacted", "90s", "12h", "30d". It does not mention drop_hashes.
[[nodiscard]] std::string NameOfPolicy(const RetentionPolicy& policy);
/// The fields of kRetain behind its first byte. ReadPolicy returns nothing if they are no policy.
void WritePolicy(const RetentionPolicy& policy, Writer* writer);
[[nodiscard]] std::optional<RetentionPolicy> ReadPolicy(Reader* reader);

/// Requires: CheckPolicy.
[[nodiscard]] Request RetainRequest(const RetentionPolicy& policy, const Author& author = {});
/// Empty unless the request is a well-formed kRetain.
[[nodiscard]] std::optional<RetentionPolicy> RetainOf(const Request& request);

/// Each node takes a checkpoint after the block of this record, which has no other request.
struct CheckpointRecord {
  bool ordered = false;  ///< An admin wants the blocks below it pruned, whatever the policy says.

  friend bool operator==(const CheckpointRecord&, const CheckpointRecord&) = default;
};
[[nodiscard]] Request CheckpointRequest(const CheckpointRecord& record = {},
                                        const Author& author = {});
/// Empty unless the request is a well-formed kCheckpoint.
[[nodiscard]] std::optional<CheckpointRecord> CheckpointOf(const Request& request);

/// A quorum has this checkpoint, so each node may drop the blocks below it.
struct PruneRecord {
  Slot slot = 0;
  Hash digest = {};
  Revision revision = 0;  ///< Of the store after the block at that slot.
  bool imported = false;  ///< The checkpoint's state was given; no blocks replay to it.

  friend bool operator==(const PruneRecord&, const PruneRecord&) = default;
};
[[nodiscard]] Request PruneRequest(const PruneRecord& record, const Author& author = {});
/// Empty unless the request is a well-formed kPrune. It may still have no effect (core/kv/retention.h).
[[nodiscard]] std::optional<PruneRecord> PruneOf(const Request& request);

/// Whether the operation is one of these three.
[[nodiscard]] constexpr bool IsOfRetention(Op op) {
  return op == Op::kRetain || op == Op::kCheckpoint || op == Op::kPrune;
}

}  // namespace cairn
