#pragma once
// What the records of base/common/retention.h have made of the state: the policy, the checkpoint that waits for
// its kPrune, and the last one that got it. It depends only on the blocks, not on a node's files or base.
//
//   kRetain      sets the policy. It withdraws the pending checkpoint if it changes drop_hashes, or if it
//                says "all" and nobody ordered that checkpoint
//   kCheckpoint  becomes the pending checkpoint, in place of any other. It must be alone in its block
//   kPrune       makes the pending checkpoint the agreed one. It must name that checkpoint
//
//   "p"   the policy as in kRetain | u64 gate | u64 hashes_from | pending | u8 ordered | agreed |
//         32 digest | u64 slot of its kPrune
//         pending and agreed: u64 slot | 32 hash | u64 time | u64 revision | u32 cluster version

#include <optional>
#include <string>
#include <string_view>

#include "base/common/retention.h"
#include "base/common/version.h"
#include "core/kv/table.h"

namespace cairn::kv {

/// The block of a kCheckpoint, and the state after it.
struct Checkpoint {
  Slot slot = 0;  ///< 0: there is none.
  Hash hash = {};
  Micros time = 0;
  Revision revision = 0;
  ClusterVersion version = 0;

  friend bool operator==(const Checkpoint&, const Checkpoint&) = default;
};

struct Retention {
  RetentionPolicy policy = {};
  Slot gate = 0;         ///< The slot of the kVersion that raised the version to 3 or above.
  Slot hashes_from = 0;  ///< The last checkpoint that was agreed under drop_hashes; 0: none.
  Checkpoint pending = {};
  bool ordered = false;  ///< See CheckpointRecord.
  Checkpoint agreed = {};
  Hash digest = {};    ///< Of the agreed checkpoint.
  Slot agreed_at = 0;  ///< The slot of its kPrune.

  /// These two apply a well-formed record. Agree returns false if it has no effect.
  void Retain(const RetentionPolicy& wanted);
  [[nodiscard]] bool Agree(const PruneRecord& record, Slot slot);
  void Withdraw() {
    pending = {};
    ordered = false;
  }

  friend bool operator==(const Retention&, const Retention&) = default;
};

inline constexpr std::string_view kRetentionRow = "p";

[[nodiscard]] std::string EncodeRetention(const Retention& retention);
/// Nothing if the row is damaged.
[[nodiscard]] std::optional<Retention> DecodeRetention(std::string_view row);
/// The same for the table's row. Without one, the cluster keeps all blocks.
[[nodiscard]] std::optional<Retention> RetentionOf(const Table& table);

}  // namespace cairn::kv
