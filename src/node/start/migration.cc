#include "node/start/migration.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/common/limits.h"
#include "base/system/clock.h"
#include "core/kv/table_rows.h"
#include "node/start/needs.h"
#include "storage/checkpoints/checkpoint_folder.h"
#include "storage/files/files.h"
#include "storage/state/placed_values.h"

namespace cairn::start {
namespace {

constexpr Micros kProgressInterval = 2 * kSecond;

/// Returns true if the next line of progress is due, and then sets the time of the line after it.
bool IsProgressDue(Micros* due) {
  const Micros now = system::MonotonicNow();
  if (now < *due) {
    return false;
  }
  *due = now + kProgressInterval;
  return true;
}

}  // namespace

Status MigrateLedger(node::DurableState* durable, const LogLine& log) {
  Micros due = 0;
  return durable->ledger->MigrateBlockFiles([&](std::size_t done, std::size_t all) {
    if (IsProgressDue(&due) || done == all) {
      log(fmt::format("migrating the block files in {} into RocksDB: {} of {} done",
                      durable->directory.Sub("ledger"), done, all));
    }
  });
}

Result<std::uint64_t> FindPlacedValues(node::DurableState* durable, const LogLine& log) {
  storage::State& state = *durable->state;
  Micros due = system::MonotonicNow() + kProgressInterval;
  std::uint64_t keys = 0;
  const std::uint64_t bytes = storage::PlacedBytes(state, [&] {
    ++keys;
    if (IsProgressDue(&due)) {
      log(fmt::format("checking whether the state has all its values: {} keys read", keys));
    }
  });
  std::string position = state.Get(kv::kPositionRow).value_or("");
  if (bytes == 0 && position.starts_with(kv::kTableVersionWithPlaces)) {
    position.front() = kv::kTableVersion;
    state.Put(kv::kPositionRow, position);
    if (Status flushed = state.Flush(); !flushed.ok()) {
      return flushed;
    }
  }
  return bytes;
}

Status VerifyChain(const storage::Ledger& ledger, const LogLine& log) {
  constexpr Slot kBlocksPerStep = 256;
  const Slot base = ledger.base();
  const Slot tip = ledger.head().tip;
  Micros due = system::MonotonicNow() + kProgressInterval;
  std::optional<Hash> hash;
  for (Slot last = tip; last > base;) {
    const Slot first = last - std::min(last - base, kBlocksPerStep) + 1;
    const storage::Ledger::Checked checked = ledger.Check(first, last, hash);
    if (checked.highest_bad) {
      return checked.problem;
    }
    hash = checked.below;
    last = first - 1;
    if (IsProgressDue(&due)) {
      log(fmt::format("verifying the chain before the state is rebuilt: {} of {} blocks",
                      tip - last, tip - base));
    }
  }
  return Status::Ok();
}

Status BeginStateMigration(const storage::DataDirectory& directory, std::uint64_t placed_bytes,
                           const LogLine& log) {
  // The replay also writes values that later blocks replace. RocksDB keeps up to twice as much of this
  // garbage as of live values (PartToCollect), but there is no more of it than the chain has.
  const std::uint64_t chain_bytes =
      storage::BytesOfFiles(directory.Sub("ledger")) +
      storage::BytesOfFiles(storage::CheckpointFolder(directory.path()));
  const std::uint64_t need =
      std::clamp(chain_bytes, placed_bytes, 3 * placed_bytes + kDiskReserveBytes);
  if (Status space = CheckFreeSpace(directory.path(), need, "migrating the state"); !space.ok()) {
    return space;
  }
  log(fmt::format("migrating {}: it is rebuilt from the chain, with its own copy of large values",
                  directory.Sub("state")));
  return Status::Ok();
}

}  // namespace cairn::start
