#include "storage/checkpoints/checkpoint_store.h"

#include <unistd.h>

#include <cerrno>

#include "base/common/check.h"
#include "base/common/return_if_error.h"
#include "core/checkpoint/contents.h"
#include "core/replica/transfer/file_fetch.h"
#include "storage/checkpoints/checkpoint_folder.h"
#include "storage/files/files.h"

namespace cairn::storage {

replica::Part PartFor(const replica::FetchPart& ask, const CheckpointFile* file) {
  const bool has_it =
      file != nullptr && file->index()->slot() == ask.slot && file->index()->digest() == ask.digest;
  if (ask.of_index) {
    return replica::PieceOfIndex(ask, has_it ? file->index()->bytes() : std::string_view());
  }
  replica::Part part{.slot = ask.slot, .at = ask.at};
  if (has_it) {
    if (Result<std::string> bytes = file->reader().ReadPart(ask.at); bytes.ok()) {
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
  Held& held = files_[file->index()->slot()];
  if (held.file != nullptr) {
    discarded_.push_back(std::move(held.file));  // The new file has replaced it on disk.
  }
  held = {std::move(file), taken_at};
}

CheckpointStore::File CheckpointStore::Find(Slot slot) const {
  if (const auto held = files_.find(slot); held != files_.end()) {
    return held->second.file;
  }
  return base_->slot() == slot ? base_->get() : nullptr;
}

Micros CheckpointStore::TakenAt(Slot slot) const {
  const auto held = files_.find(slot);
  return held == files_.end() ? 0 : held->second.taken_at;
}

std::uint64_t CheckpointStore::bytes() const {
  std::uint64_t sum = 0;
  for (const auto& [slot, held] : files_) {
    sum += held.file->index()->file_bytes();
  }
  return sum;
}

Result<BlockPtr> CheckpointStore::Store(const replica::FileStep& step,
                                        const CheckpointProgress& goes_on) {
  using Kind = replica::FileStep::Kind;
  CAIRN_CHECK(step.kind != Kind::kMend, "a part is repaired in the open file");
  // The file returns to unfinished_file_ only if this step succeeds and more steps follow.
  std::unique_ptr<NewCheckpoint> file = std::move(unfinished_);
  if (step.kind == Kind::kBegin) {
    file.reset();  // The new file may have the same name.
    auto begun = NewCheckpoint::Begin(directory_, step.index);
    CAIRN_RETURN_IF_ERROR(begun.status());
    unfinished_ = std::move(begun).value();
  } else if (step.kind == Kind::kPart && file != nullptr) {
    CAIRN_RETURN_IF_ERROR(file->Put(step.part, step.bytes));
    unfinished_ = std::move(file);
  } else if (step.kind == Kind::kFinish && file != nullptr) {
    const auto whole = file->Finish(goes_on);
    CAIRN_RETURN_IF_ERROR(whole.status());
    Result<BlockPtr> block = checkpoint::ReadBlock(whole.value()->reader(), step.index->slot());
    finished_ = block.ok() ? whole.value() : nullptr;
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
    ++repairs_;
  } else if (step.kind == Kind::kBegin || step.kind == Kind::kDrop) {
    ++fetch_;
    std::erase_if(outcomes_, [](const Outcome& outcome) { return !outcome.is_repair; });
  }
  backlog_ += step.bytes.size();
  writer_.Post([this, step = std::move(step), base = std::move(base), fetch = fetch_.load()] {
    RunStep(step, base, fetch);
  });
}

void CheckpointStore::RunStep(const replica::FileStep& step, const File& base,
                              std::uint64_t fetch) {
  Outcome outcome{.is_repair = base != nullptr, .slot = step.index ? step.index->slot() : 0};
  if (outcome.is_repair) {
    outcome.status = base->ReplacePart(step.part, step.bytes);
  } else if (fetch == fetch_) {
    const Result<BlockPtr> block = Store(step, [&](std::size_t) { return fetch == fetch_; });
    outcome.status = block.status();
    outcome.block = block.ok() ? block.value() : nullptr;
    outcome.file = std::move(finished_);
  }
  const std::lock_guard lock(mutex_);
  backlog_ -= step.bytes.size();
  repairs_ -= outcome.is_repair ? 1 : 0;
  if (outcome.is_repair || (fetch == fetch_ && (outcome.block || !outcome.status.ok()))) {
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
  auto held = files_.extract(slot);
  if (held.empty()) {
    return Status::Ok();
  }
  const std::string& path = discarded_.emplace_back(std::move(held.mapped().file))->path();
  // No sync is needed: if a power loss brings the file back, the node discards it again.
  return ::unlink(path.c_str()) == 0 || errno == ENOENT ? Status::Ok()
                                                        : SystemError("delete", path, errno);
}

void CheckpointStore::OnBaseMoved(File before) {
  const auto above = files_.upper_bound(base_->slot());
  for (auto held = files_.begin(); held != above; ++held) {
    discarded_.push_back(std::move(held->second.file));
  }
  files_.erase(files_.begin(), above);
  discarded_.push_back(std::move(before));
}

Status CheckpointStore::PollDeletion(Slot ledger_base) {
  if (closer_.IsBusy()) {
    return Status::Ok();
  }
  Status earlier = std::exchange(deleted_, {});
  is_closing_ = !discarded_.empty();
  if (is_closing_) {
    closer_.Post([this, ledger_base, files = std::exchange(discarded_, {})]() mutable {
      files.clear();
      deleted_ = DeleteCheckpointsBelow(directory_, ledger_base);
    });
  }
  return earlier;
}

}  // namespace cairn::storage
