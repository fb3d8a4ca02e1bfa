// Keeps the tables of blocks from overlapping, so that RocksDB moves them to level 1 without a rewrite.
//
// A table that contains the head overlaps all later ones. So from cluster version 5 on, the head and the
// holes have their own column family. Every ledger begins without it, also a salvaged one:
//
//   step                                                       after a crash
//   1 an ordinary commit stores version 5 in head and guard    older releases refuse the ledger
//   2 create the column family                                 it is empty, and the old head counts
//   3 one batch moves the head and the holes, and replaces     only the new head counts
//     the old head with a marker
//
// A start completes these steps. They are never undone, even if the block of step 1 is replaced.

#include <algorithm>

#include "storage/files/rocks.h"
#include "storage/ledger/ledger_impl.h"

namespace cairn::storage {

void Ledger::Impl::MoveHeadIfDue() {
  if (is_head_moved || record.lifecycle.version < kFifthVersion) {
    return;
  }
  const auto check = [this](const rocksdb::Status& status) {
    if (!status.ok()) {
      StopCommit(status);
    }
  };
  if (families.size() == 1) {
    refusals->StopAtWrites("could not change the format of " + path + ": ");
    rocksdb::ColumnFamilyHandle* created = nullptr;
    const rocksdb::ColumnFamilyDescriptor family = HeadFamily(db->GetOptions());
    check(db->CreateColumnFamily(family.options, family.name, &created));
    families.emplace_back(created);
    check(db->SetOptions({{"level0_file_num_compaction_trigger", "1"}}));  // As in LedgerFamilies.
    refusals->StopAtWrites({});
  }
  is_head_moved = true;
  rocksdb::WriteBatch batch;
  check(batch.Put(ToSlice(HeadKey()), MovedHeadMarker()));
  if (!holes.empty()) {
    check(batch.Delete(ToSlice(HolesKey())));
    check(batch.Put(head_family(), ToSlice(HolesKey()), EncodeHoles(holes)));
  }
  SyncOrStop(&batch, record, false);
}

bool Ledger::Impl::RepairsFarFrom(const replica::LedgerWrite& write, Slot slot) const {
  if (!is_head_moved || write.repaired.empty() || write.base) {
    return false;
  }
  const std::string first = BlockKey(std::min(slot, write.repaired.back()->slot()));
  const std::string last = BlockKey(std::max(slot, write.repaired.back()->slot()));
  const rocksdb::Range between(first, last);
  constexpr std::uint64_t kMaxRewrittenTables = 4;
  std::uint64_t bytes = 0;
  return db->GetApproximateSizes(&between, 1, &bytes).ok() &&
         bytes > kMaxRewrittenTables * db->GetOptions().write_buffer_size;
}

// The flush precedes a write and never follows one, because a salvage takes an empty log for a sign that
// nothing was committed since the start.
void Ledger::Impl::SeparateOldRepairs(const replica::LedgerWrite& write) {
  if (RepairsFarFrom(write, old_repair.value_or(record.head.tip)) && write.blocks.empty()) {
    old_repair = write.repaired.back()->slot();
  } else if (old_repair && (!write.blocks.empty() || write.head.tip != record.head.tip)) {
    old_repair.reset();
  } else {
    return;
  }
  rocksdb::FlushOptions in_background;
  in_background.wait = false;
  in_background.allow_write_stall = true;
  FlushOrStop(in_background);
}

void Ledger::Impl::FlushOrStop(const rocksdb::FlushOptions& options) {
  std::vector<rocksdb::ColumnFamilyHandle*> all(families.size());
  std::ranges::transform(families, all.begin(), [](const auto& family) { return family.get(); });
  if (const rocksdb::Status status = db->Flush(options, all); !status.ok()) {
    StopCommit(status);
  }
}

}  // namespace cairn::storage
