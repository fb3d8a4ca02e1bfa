#include "core/kv/digests.h"

#include <xxhash.h>

#include <algorithm>
#include <string>

#include "base/common/coding.h"
#include "core/kv/changes.h"
#include "core/kv/retention.h"
#include "core/kv/store.h"
#include "core/kv/table_rows.h"

namespace cairn::kv {
namespace {

std::uint64_t ExtendDigest(std::uint64_t digest, std::string_view bytes) {
  return XXH64(bytes.data(), bytes.size(), digest);
}

/// Returns the first slot whose effects no node can have pruned.
Slot FirstUnprunedSlot(const TableView& table) {
  Retention retention;
  table.Scan(kRetentionRow, std::string(kRetentionRow) + '\0',
             [&retention](std::string_view /*key*/, std::string_view row) {
               retention = DecodeRetention(row).value_or(Retention{});
               return false;
             });
  return std::max(retention.pending.slot, retention.agreed.slot) + 1;
}

}  // namespace

std::uint64_t DigestOutcomes(std::uint64_t digest, std::span<const Outcome> outcomes,
                             std::string_view effects) {
  std::string bytes;
  FixedWriter writer(&bytes, outcomes.size() * (1 + sizeof(Slot) + sizeof(Revision)));
  for (const Outcome& outcome : outcomes) {
    writer.U8(static_cast<std::uint8_t>(outcome.code)).U64(outcome.slot).U64(outcome.revision);
  }
  return ExtendDigest(ExtendDigest(digest, bytes), effects);
}

std::optional<std::uint64_t> DigestState(
    const TableView& table, const std::function<bool(std::size_t bytes)>& should_continue) {
  std::uint64_t digest = 0;
  bool is_complete = true;
  const TableView::Visit add = [&](std::string_view key, std::string_view row) {
    // The first byte of these rows describes this node's storage format, which may differ.
    if (!row.empty() && (key == kPositionRow || key.starts_with(kEntryPrefix))) {
      row.remove_prefix(1);
    }
    digest = ExtendDigest(ExtendDigest(digest, key), row);
    return is_complete = should_continue(key.size() + row.size());
  };
  table.Scan("", kEffectRowsBegin, add);
  if (is_complete) {
    table.Scan(EffectsRecorder::RowKey(FirstUnprunedSlot(table)), "", add);
  }
  return is_complete ? std::optional(digest) : std::nullopt;
}

}  // namespace cairn::kv
