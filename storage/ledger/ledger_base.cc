#include <algorithm>
#include <utility>

#include "storage/files/background_work.h"
#include "storage/files/rocks.h"
#include "storage/ledger/ledger_impl.h"

namespace cairn::storage {

Slot Ledger::base() const { return *impl_->base; }

const Hash& Ledger::base_digest() const { return impl_->record.lifecycle.digest; }

Status Ledger::Impl::Compacted(Slot slot) const {
  return {Code::kCompacted, "the block of slot " + std::to_string(slot) +
                                " is pruned; this node's chain begins at slot " +
                                std::to_string(*base) + "."};
}

Result<BlockPtr> Ledger::Impl::ReadKept(Slot slot) const {
  if (!kept) {
    return Compacted(slot);
  }
  Result<BlockPtr> block = kept(slot);
  return block.status().code() == Code::kNotFound ? Compacted(slot) : std::move(block);
}

bool Ledger::Impl::CheckNewBase(const replica::LedgerWrite& write, const Block& block) const {
  const Slot slot = block.slot();
  CAIRN_CHECK(slot > record.lifecycle.base, "a base only rises");
  CAIRN_CHECK(slot <= write.head.decided && write.head.decided <= write.head.tip,
              "a base is decided");
  // Returns null if the ledger has no readable block at the slot.
  const auto read_stored = [this](Slot wanted_slot) -> BlockPtr {
    if (wanted_slot > record.head.tip || HoleAt(holes, wanted_slot) != nullptr) {
      return nullptr;
    }
    const Result<BlockPtr> read = ReadBlock(wanted_slot);
    return read.ok() ? read.value() : nullptr;
  };
  BlockPtr stored_block;
  if (slot <= record.head.decided) {
    stored_block = read_stored(slot);
    const replica::Hole* hole = HoleAt(holes, slot);
    CAIRN_CHECK((stored_block == nullptr || stored_block->hash == block.hash) &&
                    (hole == nullptr || hole->last != slot || hole->hash == block.hash),
                "R5: a decided block never changes");
  }
  if (write.head.tip > slot) {
    const auto written = std::ranges::find(write.blocks, slot + 1, &Block::slot);
    const BlockPtr next_block = written == write.blocks.end() ? read_stored(slot + 1) : *written;
    CAIRN_CHECK(next_block == nullptr || next_block->header.parent == block.hash,
                "the blocks above a base stand on it");
  }
  return stored_block != nullptr;
}

void Ledger::Impl::Reclaim() {
  if (reclaimer == nullptr) {
    reclaimer = std::make_unique<Reclaimer>(
        db.get(), [this](const rocksdb::Status& status) { return Reclaimed(status); });
  }
  reclaimer->Schedule(record.lifecycle.base);
}

Status Ledger::Impl::Reclaimed(const rocksdb::Status& status) {
  if (status.ok()) {
    return Status::Ok();
  }
  const std::string what = "could not free the space of the pruned blocks in " + path +
                           ": RocksDB says \"" + status.ToString() + "\". ";
  Status failure = status.IsCorruption() && IsDamage(status, *refusals)
                       ? Met(0, Status::Integrity(what + "The ledger is damaged."))
                       : Status::Other(what + "No block is lost, and the next start tries again. " +
                                       refusals->any().value_or("Check the disk."));
  if (on_reclaim_failure) {
    on_reclaim_failure(failure);
  }
  return failure;
}

void Ledger::MoveBase(Slot slot, const Hash& digest) {
  FinishCommit();
  CAIRN_CHECK(slot > base() && slot <= head().decided, "a base rises to a decided slot");
  CAIRN_CHECK(HoleAt(impl_->holes, slot) == nullptr, "the block of a base is not lost");
  CAIRN_CHECK(version() >= kSecondVersion, "a cluster of version 1 has no base");
  const Result<BlockPtr> block = impl_->ReadBlock(slot);
  if (!block.ok()) {
    impl_->Stop(block.status().message(), block.status().code() == Code::kIntegrity);
  }
  replica::LedgerWrite write;
  write.needed = true;
  write.head = head();
  write.base = {block.value(), digest, version()};
  Commit(write);
}

void Ledger::SetKeptBlocks(KeptBlocks kept) {
  FinishCommit();
  impl_->kept = std::move(kept);
  const replica::Hole* hole = HoleAt(impl_->holes, base());
  if (!impl_->kept || !impl_->guard || hole == nullptr || hole->last != base()) {
    return;
  }
  if (const Result<BlockPtr> block = impl_->kept(base());
      block.ok() && block.value()->hash == hole->hash) {
    replica::LedgerWrite write;
    write.needed = true;
    write.head = head();
    write.repaired = {block.value()};
    Commit(write);
  }
}

bool Ledger::IsFlushBehind() const {
  std::uint64_t memtables = 0;
  impl_->db->GetIntProperty(rocksdb::DB::Properties::kNumImmutableMemTable, &memtables);
  const bool is_behind = memtables >= 2;
  // The caller stops committing while the flush is behind, so no commit would report the error.
  if (is_behind && HasBackgroundError(impl_->db->GetDBOptions())) {
    impl_->Stop("could not flush the ledger " + impl_->path + ": see RocksDB's error above.",
                false);
  }
  return is_behind;
}

bool Ledger::IsReclaiming() const {
  return impl_->reclaimer != nullptr && impl_->reclaimer->IsBusy();
}

int Ledger::LevelZeroTables() const { return LevelZeroTablesOf(impl_->db.get()); }

Status Ledger::AwaitReclaim() {
  return impl_->reclaimer == nullptr ? Status::Ok() : impl_->reclaimer->Await();
}

}  // namespace cairn::storage
