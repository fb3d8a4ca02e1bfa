#include "offline/verify_backup.h"

#include <algorithm>
#include <functional>
#include <iostream>
#include <memory>
#include <optional>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/system/progress.h"
#include "base/text/text.h"
#include "core/chain/block_format.h"
#include "core/checkpoint/contents.h"
#include "core/kv/state_machine.h"
#include "offline/backup_files.h"
#include "offline/new_directories.h"
#include "offline/scratch_state.h"

namespace cairn::offline {
namespace {

constexpr std::uint64_t kMaxInMemoryBackupBytes = std::uint64_t{4} << 20;

/// Returns null if the replay is to run in memory. `bytes` is the total file size, or 0 if unknown.
std::unique_ptr<ScratchState> ScratchForBackup(std::uint64_t bytes) {
  if (bytes != 0 && bytes <= kMaxInMemoryBackupBytes) {
    return nullptr;
  }
  auto scratch = ScratchState::Make(bytes);
  if (!scratch.ok()) {
    std::cerr << "note: the backup is replayed in memory, not on a disk: "
              << scratch.status().message() << ". Name another directory with TMPDIR.\n";
    return nullptr;
  }
  scratch.value()->state()->SetRebuilding(true);
  return std::move(scratch).value();
}

/// Stores the base of a series, and replays its blocks into a table.
class BackupReplay {
 public:
  BackupReplay(std::uint64_t bytes, system::ProgressLine* progress)
      : scratch_(ScratchForBackup(bytes)), progress_(progress) {}

  [[nodiscard]] Revision revision() const { return machine_->revision(); }

  Result<checkpoint::FileReader> Store(const checkpoint::IndexPtr& index,
                                       const backup::PartReader& part) {
    if (scratch_ == nullptr) {
      return backup::StoreInMemory(index, part);
    }
    const auto file = StoreCheckpoint(scratch_->path(), index, [&](std::size_t number) {
      progress_->Show(number, index->part_count(), [] { return "verifying the checkpoint"; });
      return part(number);
    });
    const Status status = file.ok() ? base_.Set(file.value()) : file.status();
    return status.ok() ? Result<checkpoint::FileReader>(file.value()->reader()) : status;
  }

  Status Load(const backup::Base& base) {
    auto show = [&, done = std::uint64_t{0}](std::size_t bytes) mutable {
      const std::uint64_t total = base.file.index()->file_bytes();
      progress_->Show(done = std::min(total, done + bytes), total,
                      [] { return "loading the checkpoint"; });
    };
    CAIRN_RETURN_IF_ERROR(scratch_ ? scratch_->state()->LoadBase(base.file, show)
                                   : checkpoint::LoadTable(base.file, &memory_table_));
    CAIRN_RETURN_IF_ERROR(CheckBaseState(*table(), *base.blocks.back()));
    Apply(*base.blocks.front());
    return Status::Ok();
  }

  /// The first call must pass block 0, even if there is a base.
  void Apply(const Block& block) {
    if (machine_) {
      machine_->Apply(block);
    } else {
      machine_.emplace(table(), chain::ReadGenesis(block)->max_sessions);
    }
  }

 private:
  kv::Table* table() {
    return scratch_ ? static_cast<kv::Table*>(scratch_->state()) : &memory_table_;
  }

  storage::BaseFile base_;
  std::unique_ptr<ScratchState> scratch_;
  system::ProgressLine* progress_;
  kv::MemoryTable memory_table_;
  std::optional<kv::StateMachine> machine_;
};

}  // namespace

Result<BackupVerdict> VerifyBackup(const std::vector<std::string>& paths,
                                   const chain::TrustAnchors& trusted, bool may_end_unsigned,
                                   std::optional<Hash> known_cluster) {
  Result<BackupFiles> files = OpenBackupFiles(paths);
  CAIRN_RETURN_IF_ERROR(files.status());
  system::ProgressLine progress(system::ProgressLine::Terminal());
  const std::uint64_t bytes = files->bytes;
  BackupReplay replay(bytes, &progress);
  // A copy of a source would keep its file open.
  backup::SeriesReader reader(
      std::move(files).value().sources, trusted,
      {std::bind_front(&BackupReplay::Store, &replay), may_end_unsigned, known_cluster});
  const backup::Summary& read = reader.summary();
  for (;;) {
    const Result<backup::Item> item = reader.Next();
    CAIRN_RETURN_IF_ERROR(item.status());
    if (std::holds_alternative<backup::End>(item.value())) {
      return BackupVerdict{read, replay.revision()};
    }
    if (const auto* block = std::get_if<BlockPtr>(&item.value())) {
      replay.Apply(**block);
    } else if (const auto* base = std::get_if<backup::Base>(&item.value())) {
      CAIRN_RETURN_IF_ERROR(replay.Load(*base));
    }
    progress.Show(read.bytes, bytes, [&read] {
      return "verified up to slot " + text::CountText(read.last->slot()) + ", " +
             text::SizeText(read.bytes);
    });
  }
}

}  // namespace cairn::offline
