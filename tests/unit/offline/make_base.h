#pragma once
// Gives a stopped directory a base, by the functions with which a node takes a checkpoint and prunes. It
// replays the chain up to the slot in a scratch state, so state/ and versions/ stay as they are.

#include <memory>
#include <string>

#include "core/chain/block_format.h"
#include "core/kv/state_machine.h"
#include "offline/scratch_state.h"
#include "storage/checkpoints/checkpoint_folder.h"
#include "storage/directory/base.h"
#include "storage/directory/data_directory.h"
#include "storage/history/history_store.h"
#include "tests/unit/storage/await_checkpoint.h"

namespace cairn::offline {

/// Applies the blocks up to `slot`. Usage if there can be no base at that slot.
inline Status ReplayForBase(const storage::Ledger& ledger, Slot slot, kv::Table* table) {
  kv::StateMachine machine(table, chain::ReadGenesis(*ledger.Read(0).value())->max_sessions);
  for (Slot next = machine.applied() + 1; next <= ledger.head().tip; ++next) {
    const Result<BlockPtr> block = ledger.Read(next);
    if (!block.ok()) {
      return block.status();
    }
    if (next <= slot) {
      machine.Apply(*block.value());
      continue;
    }
    for (const Request& request : block.value()->requests) {
      // A skip reads the effects of the first block that it doubts.
      if (Slot doubted = 0; ParseSkipRequest(request, &doubted) && next - doubted <= slot) {
        return Status::Usage("the recovery at slot " + std::to_string(next) + " doubts that block");
      }
    }
  }
  return machine.version() < kSecondVersion ? NeedsVersionError("a base", kSecondVersion)
                                            : Status::Ok();
}

/// `slot` 0: the last one that the ledger has as decided. Unless it `prunes`, it only writes the file.
inline Result<checkpoint::IndexPtr> MakeBase(const std::string& path, Slot slot,
                                             bool prunes = true) {
  const auto directory = storage::DataDirectory::OpenExisting(path);
  if (!directory.ok()) {
    return directory.status();
  }
  const storage::Identity& identity = directory->identity();
  const auto genesis = [&]() -> Result<BlockPtr> {
    const auto read = storage::Ledger::Open(path, nullptr, {.read_only = true});
    return read.ok() ? read.value()->Read(0) : read.status();
  }();
  const auto opened =
      !genesis.ok()
          ? genesis.status()
          : storage::Ledger::Open(path, genesis.value(),
                                  {.node = identity.node, .incarnation = identity.incarnation});
  if (!opened.ok()) {
    return opened.status();
  }
  storage::Ledger* const ledger = opened->get();
  const Slot decided = ledger->head().decided;
  slot = slot == 0 ? decided : slot;
  if (slot <= ledger->base() || slot > decided) {
    return Status::Usage("the slot must be above the base, " + std::to_string(ledger->base()) +
                         ", and at most the decided slot, " + std::to_string(decided));
  }
  const auto base = std::make_shared<storage::BaseFile>();
  Status status = storage::OpenBase(path, ledger, base, /*verify=*/true);
  const auto scratch = status.ok() ? ScratchState::Make(0) : status;
  status = scratch.status();
  if (status.ok() && base->slot() > 0) {
    status = scratch.value()->state()->LoadBase(base->get()->reader(), [](std::size_t) {});
  }
  status = status.ok() ? ReplayForBase(*ledger, slot, scratch.value()->state()) : status;
  const auto history = !status.ok() ? status
                                    : storage::HistoryStore::Open(
                                          path, ledger, decided, [](const std::string&) {}, base);
  if (!history.ok()) {
    return history.status();
  }
  storage::CheckpointTaker taker(path, slot, scratch.value()->state(), ledger,
                                 history.value()->LevelReader());
  const storage::CheckpointTaker::FileResult file = storage::AwaitCheckpoint(&taker);
  status = file.status();
  if (status.ok() && prunes) {
    status = storage::MoveBase(file.value(), ledger, base.get());
    status = status.ok() ? ledger->AwaitReclaim() : status;
    status = status.ok() ? storage::DeleteCheckpointsBelow(path, slot) : status;
  }
  return status.ok() ? Result<checkpoint::IndexPtr>(file.value()->index()) : status;
}

}  // namespace cairn::offline
