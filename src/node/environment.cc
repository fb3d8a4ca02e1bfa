#include "node/environment.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "base/common/check.h"
#include "base/common/fatal.h"
#include "storage/directory/base.h"
#include "storage/directory/damage.h"
#include "storage/files/files.h"

namespace cairn::node {
namespace {

constexpr char kIndexFolder[] = "versions";
/// A lower bound of the speed at which a node reads and verifies blocks.
constexpr std::size_t kVerifiedBytesPerMicro = 128;

}  // namespace

Result<BlockPtr> DiskStorage::ReadBlock(Slot slot) {
  if (BlockPtr recent = recent_(slot)) {
    return recent;
  }
  return slot > 0 && slot == Base().slot ? durable_->base->ReadBlock(slot)
                                         : durable_->ledger->Read(slot);
}

std::string_view DiskStorage::EncodedBlock(Slot slot) {
  constexpr std::size_t kCachedBlocks = 4;
  const auto cached = std::ranges::find(block_cache_, slot, &std::pair<Slot, std::string>::first);
  if (cached != block_cache_.end()) {
    return cached->second;
  }
  Result<std::string> encoded = durable_->ledger->ReadUnverified(slot);
  if (!encoded.ok()) {
    return {};
  }
  if (block_cache_.size() == kCachedBlocks) {
    block_cache_.pop_front();
  }
  return block_cache_.emplace_back(slot, std::move(encoded).value()).second;
}

// The cost depends on the block's size and on caching, so it is measured. If the read fails, the
// caller sees a wrong checksum and reads the whole block, which reports the damage.
std::size_t DiskStorage::ReadBlockBytes(Slot slot, std::size_t offset, std::span<char> bytes) {
  const Micros began = system::MonotonicNow();
  const BlockPtr recent = recent_(slot);
  const std::string_view encoded =
      recent != nullptr ? std::string_view(recent->encoded) : EncodedBlock(slot);
  if (offset < encoded.size()) {
    encoded.copy(bytes.data(), bytes.size(), offset);
  }
  return (1 + system::MonotonicNow() - began) * kVerifiedBytesPerMicro;
}

const kv::Base& DiskStorage::Base() {
  if (base_.slot != durable_->base->slot()) {
    base_ = durable_->base->kv_base();
  }
  return base_;
}

Result<kv::Table*> DiskStorage::OpenIndex() {
  CAIRN_CHECK(!worker_.IsBusy(), "the index is opened after the earlier work on it");
  if (auto table = std::exchange(detached_index_, std::nullopt)) {
    if (!table->ok()) {
      return table->status();
    }
    index_ = std::move(*table).value();
  }
  if (index_ != nullptr) {
    return index_.get();
  }
  const auto on_damage = [durable = durable_](const Status& damage) {
    const auto handled = storage::HandleDamage(durable->directory.path(),
                                               storage::DamagedPart::kVersions, damage.message());
    if (durable->restart) {
      durable->restart(handled.message);
    }
    StopNow(Status::Integrity(handled.message));
  };
  // The cache is small, because a row that is read is rewritten at once and then is in the overlay.
  worker_.Post([this, on_damage, directory = durable_->directory.path()] {
    detached_index_ = storage::State::Open(directory, {.read_bytes = std::size_t{256} << 10,
                                                       .is_scanned = true,
                                                       .name = kIndexFolder,
                                                       .on_damage = on_damage});
  });
  return Status::Unavailable("this node is opening its index of versions");
}

Status DiskStorage::DiscardIndex() {
  const bool is_closed = index_ == nullptr || storage::State::Close(std::exchange(index_, nullptr));
  Status moved =
      storage::HandleDamage(durable_->directory.path(), storage::DamagedPart::kVersions, {}).status;
  if (moved.ok() && !is_closed && durable_->restart) {
    durable_->restart("the old index of versions has failed, and is rebuilt");
  }
  return moved;
}

void DiskStorage::ShrinkIndex() {
  shrinker_ = std::make_unique<storage::StateEraser>(
      index_.get(), storage::StateEraser::Shrink{durable_->base->get()->index()->file_bytes()});
}

void DiskStorage::DeleteIndex() {
  shrinker_.reset();
  if (index_ != nullptr) {
    detached_index_ = std::move(index_);
  }
  if (const Result<bool> exists = storage::Exists(durable_->directory.Sub(kIndexFolder));
      detached_index_ || (exists.ok() && exists.value())) {
    worker_.Post([this, directory = durable_->directory.path()] {
      detached_index_.reset();
      if (const Status deleted = storage::DeleteDerivedFolder(directory, kIndexFolder);
          !deleted.ok()) {
        spdlog::warn("the old index of versions stays: {}", deleted.message());
      }
    });
  }
}

void DiskStorage::Poll() {
  if (shrinker_ != nullptr && shrinker_->Poll()) {
    shrinker_.reset();
  }
}

}  // namespace cairn::node
