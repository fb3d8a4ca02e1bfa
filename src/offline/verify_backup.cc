#include "offline/verify_backup.h"

#include <iostream>
#include <memory>
#include <optional>
#include <utility>

#include "chain/block_format.h"
#include "kv/state_machine.h"
#include "offline/backup_files.h"
#include "offline/scratch_state.h"
#include "system/progress.h"
#include "text/text.h"

namespace cairn::offline {
namespace {

/// Files up to this size are replayed in memory.
constexpr std::uint64_t kSmallBackupBytes = std::uint64_t{4} << 20;

/// Null: the replay takes place in memory. `bytes`: of the files; 0: not known.
std::unique_ptr<ScratchState> ScratchForBackup(std::uint64_t bytes) {
  if (bytes != 0 && bytes <= kSmallBackupBytes) {
    return nullptr;
  }
  auto scratch = ScratchState::Make(nullptr, bytes);
  if (!scratch.ok()) {
    std::cerr << "note: the backup is replayed in memory, not on a disk: "
              << scratch.status().message() << ". Name another folder with TMPDIR.\n";
    return nullptr;
  }
  scratch.value()->state()->SetRebuilding(true);
  return std::move(scratch).value();
}

}  // namespace

Result<BackupVerdict> VerifyBackup(const std::vector<std::string>& paths,
                                   const chain::Trusted& trusted) {
  const Result<BackupFiles> files = OpenBackupFiles(paths);
  if (!files.ok()) {
    return files.status();
  }
  const std::unique_ptr<ScratchState> scratch = ScratchForBackup(files->bytes);
  kv::MemoryTable memory;
  kv::Table* const table = scratch ? static_cast<kv::Table*>(scratch->state()) : &memory;
  std::optional<kv::StateMachine> machine;
  backup::SeriesReader reader(files->sources, trusted);
  const backup::Summary& read = reader.summary();
  for (system::Progress progress(system::Progress::Terminal());;) {
    const Result<backup::Item> item = reader.Next();
    if (!item.ok()) {
      return item.status();
    }
    if (std::holds_alternative<backup::End>(item.value())) {
      return BackupVerdict{read, machine->revision()};
    }
    const BlockPtr* block = std::get_if<BlockPtr>(&item.value());
    if (block != nullptr && machine) {
      machine->Apply(**block);
    } else if (block != nullptr) {
      machine.emplace(table, chain::ReadGenesis(**block)->max_sessions);
    }
    progress.Show(read.bytes, files->bytes, [&read] {
      return "verified up to slot " + text::CountText(read.last->slot()) + ", " +
             text::SizeText(read.bytes);
    });
  }
}

}  // namespace cairn::offline
