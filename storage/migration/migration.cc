#include "storage/migration/migration.h"

#include <algorithm>

#include "base/common/limits.h"
#include "base/common/return_if_error.h"
#include "base/system/clock.h"
#include "core/kv/table_rows.h"
#include "storage/checkpoints/checkpoint_folder.h"
#include "storage/files/files.h"
#include "storage/migration/external_values.h"

namespace cairn::storage {
namespace {

constexpr Micros kProgressInterval = 2 * kSecond;

/// Returns true if a progress message is due, and then advances `next_log_time`.
bool IsProgressDue(Micros* next_log_time) {
  const Micros now = system::MonotonicNow();
  if (now < *next_log_time) {
    return false;
  }
  *next_log_time = now + kProgressInterval;
  return true;
}

}  // namespace

Status MigrateLedger(const DataDirectory& directory, Ledger* ledger, const Say& log) {
  Micros next_log_time = 0;
  return ledger->MigrateBlockFiles([&](std::size_t done, std::size_t total) {
    if (IsProgressDue(&next_log_time) || done == total) {
      log("migrating the block files in " + directory.Sub("ledger") +
          " into RocksDB: " + std::to_string(done) + " of " + std::to_string(total) + " done");
    }
  });
}

Result<std::uint64_t> FindExternalValues(State* state, const Say& log) {
  Micros next_log_time = system::MonotonicNow() + kProgressInterval;
  std::uint64_t keys = 0;
  const std::uint64_t bytes = ExternalValueBytes(*state, [&] {
    ++keys;
    if (IsProgressDue(&next_log_time)) {
      log("checking whether the state has all its values: " + std::to_string(keys) + " keys read");
    }
  });
  std::string position = state->Get(kv::kPositionRow).value_or("");
  if (bytes == 0 && position.starts_with(kv::kTableVersionWithPlacedValues)) {
    position.front() = kv::kTableVersion;
    state->Put(kv::kPositionRow, position);
    CAIRN_RETURN_IF_ERROR(state->Flush());
  }
  return bytes;
}

Status VerifyChain(const Ledger& ledger, const Say& log) {
  constexpr Slot kBlocksPerStep = 256;
  const Slot base = ledger.base();
  const Slot tip = ledger.head().tip;
  Micros next_log_time = system::MonotonicNow() + kProgressInterval;
  std::optional<Hash> hash;
  for (Slot last = tip; last > base;) {
    const Slot first = last - std::min(last - base, kBlocksPerStep) + 1;
    const Ledger::Checked checked = ledger.Check(first, last, hash);
    if (checked.highest_bad) {
      return checked.problem;
    }
    hash = checked.below;
    last = first - 1;
    if (IsProgressDue(&next_log_time)) {
      log("verifying the chain before the state is rebuilt: " + std::to_string(tip - last) +
          " of " + std::to_string(tip - base) + " blocks");
    }
  }
  return Status::Ok();
}

std::uint64_t SpaceToRebuildState(const DataDirectory& directory, std::uint64_t external_bytes) {
  // The replay also writes values that later blocks replace. RocksDB keeps up to twice as much of
  // this garbage as of live values (BlobGcCutoff), but never more than the chain contains.
  const std::uint64_t chain_bytes =
      BytesOfFiles(directory.Sub("ledger")) + BytesOfFiles(CheckpointFolder(directory.path()));
  return std::clamp(chain_bytes, external_bytes, 3 * external_bytes + kDiskReserveBytes);
}

}  // namespace cairn::storage
