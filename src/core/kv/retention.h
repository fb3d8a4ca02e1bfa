#pragma once
// The replicated state of pruning: the retention policy, the pending checkpoint that waits for its
// kPrune, and the last agreed checkpoint. It depends only on the blocks, not on a node's files or
// base. These requests (base/common/retention.h) change it:
//
//   kRetain      sets the policy. It withdraws the pending checkpoint if it changes drop_hashes, or
//                if the policy is "all" and no admin forced that checkpoint
//   kCheckpoint  replaces the pending checkpoint. It must be alone in its block
//   kPrune       makes the pending checkpoint the agreed one. It must name that checkpoint
//
//   "p"   policy as in kRetain | u64 enabled_at | u64 hashes_from | pending | u8 ordered | agreed |
//         32 digest | u64 agreed_at
//         pending and agreed: u64 slot | 32 hash | u64 time | u64 revision | u32 cluster version

#include <optional>
#include <string>
#include <string_view>

#include "base/common/retention.h"
#include "base/common/version.h"
#include "core/kv/table.h"

namespace cairn::kv {

/// Identifies the block of a kCheckpoint request, and the state after that block.
struct Checkpoint {
  Slot slot = 0;  ///< 0 if there is no checkpoint.
  Hash hash = {};
  Micros time = 0;
  Revision revision = 0;
  ClusterVersion version = 0;

  friend bool operator==(const Checkpoint&, const Checkpoint&) = default;
};

struct Retention {
  RetentionPolicy policy = {};
  Slot enabled_at = 0;   ///< Slot of the kVersion that raised the version to 3 or above.
  Slot hashes_from = 0;  ///< Slot of the last checkpoint agreed under drop_hashes, or 0.
  Checkpoint pending = {};
  bool forced = false;  ///< An admin forced the pending checkpoint with `cairn prune`.
  Checkpoint agreed = {};
  Hash digest = {};    ///< The agreed checkpoint's digest.
  Slot agreed_at = 0;  ///< Slot of the agreed checkpoint's kPrune.

  /// Applies a well-formed kRetain.
  void SetPolicy(const RetentionPolicy& new_policy);
  /// Applies a well-formed kPrune. Returns false if it does not name the pending checkpoint.
  [[nodiscard]] bool ApplyPrune(const PruneRecord& record, Slot slot);
  void WithdrawPending() {
    pending = {};
    forced = false;
  }

  friend bool operator==(const Retention&, const Retention&) = default;
};

inline constexpr std::string_view kRetentionRow = "p";

[[nodiscard]] std::string EncodeRetention(const Retention& retention);
/// Returns nullopt if the row is damaged.
[[nodiscard]] std::optional<Retention> DecodeRetention(std::string_view row);
/// Decodes the table's row like DecodeRetention. Without a row, the policy is to keep all blocks.
[[nodiscard]] std::optional<Retention> LoadRetention(const Table& table);

}  // namespace cairn::kv
