#include "storage/checkpoints/base_file.h"

#include <algorithm>
#include <utility>

#include "base/common/return_if_error.h"
#include "core/checkpoint/contents.h"

namespace cairn::storage {

Status BaseFile::Set(std::shared_ptr<CheckpointFile> file) {
  Result<kv::Base> kv_base = checkpoint::MakeBase(file->reader());
  CAIRN_RETURN_IF_ERROR(kv_base.status());
  Result<std::vector<BlockPtr>> blocks = checkpoint::ReadBlocks(file->reader());
  CAIRN_RETURN_IF_ERROR(blocks.status());
  const std::lock_guard lock(mutex_);
  file_ = std::move(file);
  kv_base_ = std::move(kv_base).value();
  blocks_ = std::move(blocks).value();
  slot_.store(kv_base_.slot, std::memory_order_release);
  return Status::Ok();
}

std::shared_ptr<CheckpointFile> BaseFile::get() const {
  const std::lock_guard lock(mutex_);
  return file_;
}

kv::Base BaseFile::kv_base() const {
  const std::lock_guard lock(mutex_);
  return kv_base_;
}

std::vector<BlockPtr> BaseFile::blocks() const {
  const std::lock_guard lock(mutex_);
  return blocks_;
}

Result<BlockPtr> BaseFile::ReadBlock(Slot slot) const {
  const std::lock_guard lock(mutex_);
  const auto kept = std::ranges::lower_bound(blocks_, slot, {}, &Block::slot);
  if (kept == blocks_.end() || (*kept)->slot() != slot) {
    return Status::NotFound("the base keeps no block of slot " + std::to_string(slot));
  }
  return *kept;
}

}  // namespace cairn::storage
