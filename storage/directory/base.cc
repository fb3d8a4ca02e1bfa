#include "storage/directory/base.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "base/common/return_if_error.h"
#include "storage/checkpoints/checkpoint_folder.h"
#include "storage/files/files.h"
#include "storage/files/pacing.h"

namespace cairn::storage {
namespace {

/// Marks a derived folder that is being loaded or deleted.
constexpr char kLoadingSuffix[] = ".new";

Status LoadBaseFile(const std::string& directory, const Ledger& ledger, BaseFile* base,
                    bool verify) {
  const auto file = CheckpointFile::Open(directory, ledger.base(), ledger.base_digest());
  if (file.status().code() == Code::kNotFound) {
    return Status::Integrity("the file " + CheckpointPath(directory, ledger.base()) +
                             ", which replaces the pruned blocks, is missing");
  }
  CAIRN_RETURN_IF_ERROR(file.ok() && verify ? file.value()->Verify() : file.status());
  CAIRN_RETURN_IF_ERROR(base->Set(file.value()));
  const Result<BlockPtr> ledger_block = ledger.Read(ledger.base());
  if (ledger_block.ok() && ledger_block.value()->hash != base->blocks().back()->hash) {
    return Status::Integrity("the file " + file.value()->path() +
                             " has another block at its slot than the ledger");
  }
  return Status::Ok();
}

}  // namespace

Status OpenBase(const std::string& directory, Ledger* ledger, const std::shared_ptr<BaseFile>& base,
                bool verify) {
  if (ledger->base() > 0) {
    CAIRN_RETURN_IF_ERROR(LoadBaseFile(directory, *ledger, base.get(), verify));
  }
  ledger->SetKeptBlocks([base](Slot slot) { return base->ReadBlock(slot); });
  return Status::Ok();
}

Status MoveBase(std::shared_ptr<CheckpointFile> file, Ledger* ledger, BaseFile* base) {
  const checkpoint::IndexPtr index = file->index();
  CAIRN_RETURN_IF_ERROR(base->Set(std::move(file)));
  ledger->MoveBase(index->slot(), index->digest());
  return Status::Ok();
}

Status DeleteDerivedFolder(const std::string& directory, const std::string& name) {
  const std::string path = AbsolutePath(directory) + "/" + name;
  const std::string unfinished = path + kLoadingSuffix;
  const Result<bool> exists = Exists(path);
  Status status = exists.ok() ? DeleteTree(unfinished) : exists.status();
  if (status.ok() && exists.value()) {
    status = MoveDurably(path, unfinished);
    if (const auto names = ListNames(unfinished); status.ok() && names.ok()) {
      for (const std::string& file : names.value()) {
        const std::string file_path = std::filesystem::path(unfinished) / file;
        const GradualDeletion gradual(file_path);
        (void)::unlink(file_path.c_str());  // DeleteTree reports any failure.
      }
    }
    status = status.ok() ? DeleteTree(unfinished) : status;
  }
  return status;
}

Status LoadState(const std::string& directory, const CheckpointFile& base, State::Options options,
                 const std::function<void(std::uint64_t, std::uint64_t)>& progress) {
  const std::string path = AbsolutePath(directory) + "/" + options.name;
  Status status = DeleteDerivedFolder(directory, options.name);
  CAIRN_RETURN_IF_ERROR(status);
  const std::uint64_t total = base.index()->file_bytes();
  std::uint64_t done = 0;
  options.name += kLoadingSuffix;
  options.on_damage = nullptr;
  {
    const Result<std::unique_ptr<State>> state = State::Open(directory, options);
    status = !state.ok() ? state.status()
                         : state.value()->LoadBase(base.reader(), [&](std::size_t bytes) {
                             done = std::min(total, done + bytes);
                             progress(done, total);
                           });
  }
  return status.ok() ? MoveDurably(path + kLoadingSuffix, path) : status;
}

Status DeleteCrashLeftovers(const std::string& directory, Slot base) {
  CAIRN_RETURN_IF_ERROR(DeleteUnfinishedCheckpoints(directory));
  for (const char* const name : {"/state", "/versions"}) {
    CAIRN_RETURN_IF_ERROR(DeleteTree(AbsolutePath(directory) + name + kLoadingSuffix));
  }
  return base > 0 ? DeleteCheckpointsBelow(directory, base) : Status::Ok();
}

}  // namespace cairn::storage
