#include "storage/checkpoints/checkpoint_store.h"

#include <unistd.h>

#include <cerrno>

#include "base/common/check.h"
#include "base/common/return_if_error.h"
#include "core/checkpoint/contents.h"
#include "core/replica/transfer/file_fetch.h"
#include "storage/checkpoints/checkpoint_folder.h"
#include "storage/files/files.h"
#include "storage/files/tracked_files.h"

namespace cairn::storage {

replica::Part AnswerFetchPart(const replica::FetchPart& request, const CheckpointFile* file) {
  const bool matches = file != nullptr && file->index()->slot() == request.slot &&
                       file->index()->digest() == request.digest;
  if (request.of_index) {
    return replica::MakeIndexChunk(request, matches ? file->index()->bytes() : std::string_view());
  }
  replica::Part part{.slot = request.slot, .at = request.at};
  if (matches) {
    if (Result<std::string> bytes = file->reader().ReadPart(request.at); bytes.ok()) {
      part.bytes = std::move(bytes).value();
    }
  }
  return part;
}

Result<std::vector<replica::HeldFile>> CheckpointStore::Load(
    const std::function<void(const std::string&)>& warn) {
  const Result<std::vector<Slot>> slots = ListCheckpoints(directory_);
  CAIRN_RETURN_IF_ERROR(slots.status());
  std::vector<replica::HeldFile> found;
  for (const Slot slot : slots.value()) {
    if (slot > base_->slot()) {
      const Result<File> opened = CheckpointFile::Open(directory_, slot, {});
      if (opened.ok()) {
        Add(opened.value());
      } else if (opened.status().code() != Code::kIntegrity) {
        return opened.status();
      } else {
        warn(opened.status().message() + " It is not the base, so it is deleted");
        CAIRN_RETURN_IF_ERROR(DeleteDurably(CheckpointPath(directory_, slot)));
      }
    }
    if (const File file = Find(slot)) {
      found.push_back({slot, file->index()->digest(), file->index()->file_bytes()});
    }
  }
  return found;
}

void CheckpointStore::Add(File file, Micros taken_at) {
  Entry& entry = files_[file->index()->slot()];
  if (entry.file != nullptr) {
    discarded_files_.push_back(std::move(entry.file));  // The new file has replaced it on disk.
  }
  entry = {std::move(file), taken_at};
}

CheckpointStore::File CheckpointStore::Find(Slot slot) const {
  if (const auto entry = files_.find(slot); entry != files_.end()) {
    return entry->second.file;
  }
  return base_->slot() == slot ? base_->get() : nullptr;
}

Micros CheckpointStore::TakenAt(Slot slot) const {
  const auto entry = files_.find(slot);
  return entry == files_.end() ? 0 : entry->second.taken_at;
}

std::uint64_t CheckpointStore::bytes() const {
  std::uint64_t sum = 0;
  for (const auto& [slot, entry] : files_) {
    sum += entry.file->index()->file_bytes();
  }
  return sum;
}

Result<BlockPtr> CheckpointStore::Execute(const replica::FileStep& step,
                                          const CheckpointProgress& on_progress) {
  using Kind = replica::FileStep::Kind;
  CAIRN_CHECK(step.kind != Kind::kMend, "a part is repaired in the open file");
  // The file returns to unfinished_file_ only if this step succeeds and more steps follow.
  std::unique_ptr<CheckpointBuilder> file = std::move(unfinished_file_);
  if (step.kind == Kind::kBegin) {
    file.reset();  // The new file may have the same name.
    auto builder = CheckpointBuilder::Begin(directory_, step.index);
    CAIRN_RETURN_IF_ERROR(builder.status());
    unfinished_file_ = std::move(builder).value();
  } else if (step.kind == Kind::kPart && file != nullptr) {
    CAIRN_RETURN_IF_ERROR(file->PutPart(step.part, step.bytes));
    unfinished_file_ = std::move(file);
  } else if (step.kind == Kind::kFinish && file != nullptr) {
    const auto finished = file->Finish(on_progress);
    CAIRN_RETURN_IF_ERROR(finished.status());
    Result<BlockPtr> block = checkpoint::ReadBlock(finished.value()->reader(), step.index->slot());
    finished_file_ = block.ok() ? finished.value() : nullptr;
    return block;
  }
  return BlockPtr();
}

void CheckpointStore::Post(replica::FileStep step) {
  using Kind = replica::FileStep::Kind;
  const std::lock_guard lock(mutex_);
  File base;
  if (step.kind == Kind::kMend) {
    base = base_->get();
    CAIRN_CHECK(base != nullptr, "only the base's file is repaired");
    ++pending_repairs_;
  } else if (step.kind == Kind::kBegin || step.kind == Kind::kDrop) {
    ++current_fetch_;
    std::erase_if(outcomes_, [](const Outcome& outcome) { return !outcome.is_repair; });
  }
  backlog_bytes_ += step.bytes.size();
  writer_.Post([this, step = std::move(step), base = std::move(base),
                fetch = current_fetch_.load()] { RunStep(step, base, fetch); });
}

void CheckpointStore::RunStep(const replica::FileStep& step, const File& base,
                              std::uint64_t fetch) {
  Outcome outcome{.is_repair = base != nullptr, .slot = step.index ? step.index->slot() : 0};
  if (outcome.is_repair) {
    outcome.status = base->ReplacePart(step.part, step.bytes);
  } else if (fetch == current_fetch_) {
    const Result<BlockPtr> block =
        Execute(step, [&](std::size_t) { return fetch == current_fetch_; });
    outcome.status = block.status();
    outcome.block = block.ok() ? block.value() : nullptr;
    outcome.file = std::move(finished_file_);
  }
  const std::lock_guard lock(mutex_);
  backlog_bytes_ -= step.bytes.size();
  pending_repairs_ -= outcome.is_repair ? 1 : 0;
  if (outcome.is_repair || (fetch == current_fetch_ && (outcome.block || !outcome.status.ok()))) {
    outcomes_.push_back(std::move(outcome));
  }
}

std::vector<CheckpointStore::Outcome> CheckpointStore::TakeOutcomes() {
  const std::lock_guard lock(mutex_);
  for (const Outcome& outcome : outcomes_) {
    if (outcome.file != nullptr) {
      Add(outcome.file);
    }
  }
  return std::exchange(outcomes_, {});
}

Status CheckpointStore::Discard(Slot slot) {
  auto entry = files_.extract(slot);
  if (entry.empty()) {
    return Status::Ok();
  }
  const std::string& path = discarded_files_.emplace_back(std::move(entry.mapped().file))->path();
  // No sync is needed: if a power loss brings the file back, the node discards it again.
  return ChangeName(path, "", [&] {
    return ::unlink(path.c_str()) == 0 || errno == ENOENT ? Status::Ok()
                                                          : SystemError("delete", path, errno);
  });
}

void CheckpointStore::OnBaseMoved(File previous) {
  const auto above = files_.upper_bound(base_->slot());
  for (auto entry = files_.begin(); entry != above; ++entry) {
    discarded_files_.push_back(std::move(entry->second.file));
  }
  files_.erase(files_.begin(), above);
  discarded_files_.push_back(std::move(previous));
}

Status CheckpointStore::PollDeletion(Slot ledger_base) {
  if (closer_.IsBusy()) {
    return Status::Ok();
  }
  Status earlier_status = std::exchange(delete_status_, {});
  is_closing_ = !discarded_files_.empty();
  if (is_closing_) {
    closer_.Post([this, ledger_base, files = std::exchange(discarded_files_, {})]() mutable {
      files.clear();
      delete_status_ = DeleteCheckpointsBelow(directory_, ledger_base);
    });
  }
  return earlier_status;
}

}  // namespace cairn::storage
