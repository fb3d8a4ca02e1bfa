#include "node/checkpoints/held_files.h"

#include <spdlog/spdlog.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "node/background.h"
#include "storage/checkpoints/checkpoint_folder.h"
#include "storage/files/files.h"

namespace cairn::node {

HeldFiles::HeldFiles(DurableState* durable) : durable_(durable) {
  for (File& file : std::exchange(durable->above_base, {})) {
    Add(std::move(file));
  }
}

void HeldFiles::Add(File file, Micros taken_at) {
  Held& held = files_[file->index()->slot()];
  if (held.file != nullptr) {
    given_up_.push_back(std::move(held.file));  // The new file has taken its name.
  }
  held = {std::move(file), taken_at};
}

HeldFiles::File HeldFiles::Find(Slot slot) const {
  if (const auto held = files_.find(slot); held != files_.end()) {
    return held->second.file;
  }
  return durable_->base->slot() == slot ? durable_->base->get() : nullptr;
}

Micros HeldFiles::TakenAt(Slot slot) const {
  const auto held = files_.find(slot);
  return held == files_.end() ? 0 : held->second.taken_at;
}

void HeldFiles::Discard(Slot slot) {
  const auto held = files_.find(slot);
  if (held == files_.end()) {
    return;
  }
  // No sync: if a power loss brings the name back, the next life gives the file up again.
  const std::string& path = held->second.file->path();
  if (::unlink(path.c_str()) != 0 && errno != ENOENT) {
    spdlog::warn(storage::SystemError("delete", path, errno).message());
  }
  given_up_.push_back(std::move(held->second.file));
  files_.erase(held);
}

void HeldFiles::OnBaseMoved(File before) {
  const auto above = files_.upper_bound(durable_->base->slot());
  for (auto held = files_.begin(); held != above; ++held) {
    given_up_.push_back(std::move(held->second.file));
  }
  files_.erase(files_.begin(), above);
  given_up_.push_back(std::move(before));
}

void HeldFiles::Look() {
  if (const std::optional<Status> closed = TakeIfDone(&closing_); closed && !closed->ok()) {
    spdlog::warn("an old checkpoint stays until the base moves again: {}", closed->message());
  }
  if (!closing_.valid() && !given_up_.empty()) {
    closing_ = InBackground([files = std::exchange(given_up_, {}), base = durable_->ledger->base(),
                             directory = durable_->directory.path()]() mutable {
      files.clear();
      return storage::DeleteCheckpointsBelow(directory, base);
    });
  }
}

std::uint64_t HeldFiles::bytes() const {
  std::uint64_t sum = 0;
  for (const auto& [slot, held] : files_) {
    sum += held.file->index()->file_bytes();
  }
  return sum;
}

}  // namespace cairn::node
