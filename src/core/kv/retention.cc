#include "core/kv/retention.h"

#include "base/common/coding.h"

namespace cairn::kv {
namespace {

void WriteCheckpointFields(const Checkpoint& checkpoint, Writer* w) {
  w->U64(checkpoint.slot).Digest(checkpoint.hash).U64(checkpoint.time);
  w->U64(checkpoint.revision).U32(checkpoint.version);
}

Checkpoint ReadCheckpointFields(Reader* r) {
  return {r->U64(), r->Digest(), r->U64(), r->U64(), r->U32()};
}

}  // namespace

void Retention::SetPolicy(const RetentionPolicy& new_policy) {
  // A checkpoint file contains the hashes that the policy at its slot keeps.
  if (new_policy.drop_hashes != policy.drop_hashes ||
      (new_policy.kind == RetentionPolicy::Kind::kAll && !forced)) {
    WithdrawPending();
  }
  policy = new_policy;
}

bool Retention::ApplyPrune(const PruneRecord& record, Slot slot) {
  // Revisions are not compared: a node with a wrong revision must still learn the agreed digest.
  if (record.slot != pending.slot) {
    return false;
  }
  agreed = pending;
  if (policy.drop_hashes) {
    hashes_from = agreed.slot;
  }
  digest = record.digest;
  agreed_at = slot;
  WithdrawPending();
  return true;
}

std::string EncodeRetention(const Retention& retention) {
  Writer w;
  WritePolicy(retention.policy, &w);
  WriteCheckpointFields(retention.pending, &w.U64(retention.enabled_at).U64(retention.hashes_from));
  WriteCheckpointFields(retention.agreed, &w.U8(retention.forced ? 1 : 0));
  return w.Digest(retention.digest).U64(retention.agreed_at).Take();
}

std::optional<Retention> DecodeRetention(std::string_view row) {
  Reader r(row);
  const std::optional<RetentionPolicy> policy = ReadPolicy(&r);
  const Retention retention{.policy = policy.value_or(RetentionPolicy{}),
                            .enabled_at = r.U64(),
                            .hashes_from = r.U64(),
                            .pending = ReadCheckpointFields(&r),
                            .forced = r.U8() != 0,
                            .agreed = ReadCheckpointFields(&r),
                            .digest = r.Digest(),
                            .agreed_at = r.U64()};
  return policy && r.AtEnd() ? std::optional(retention) : std::nullopt;
}

std::optional<Retention> LoadRetention(const Table& table) {
  const std::optional<std::string> row = table.Get(kRetentionRow);
  return row ? DecodeRetention(*row) : Retention{};
}

}  // namespace cairn::kv
