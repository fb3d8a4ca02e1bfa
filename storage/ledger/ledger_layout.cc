// Keeps block tables from overlapping, so that RocksDB moves them to level 1 without a rewrite.
// This requires that the head has its own column family (storage/migration/move_head.cc).

#include <algorithm>

#include "base/common/return_if_error.h"
#include "storage/ledger/ledger_impl.h"

namespace cairn::storage {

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

// The flush precedes a write and never follows one, because salvage takes an empty log to mean that
// nothing was committed since the last start or stop.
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

rocksdb::Status Ledger::Impl::Flush(const rocksdb::FlushOptions& options) {
  std::vector<rocksdb::ColumnFamilyHandle*> handles(families.size());
  std::ranges::transform(families, handles.begin(),
                         [](const auto& family) { return family.get(); });
  return db->Flush(options, handles);
}

void Ledger::Impl::FlushOrStop(const rocksdb::FlushOptions& options) {
  if (const rocksdb::Status status = Flush(options); !status.ok()) {
    StopCommit(status);
  }
}

Status Ledger::FlushForStop() {
  FinishCommit();
  CAIRN_RETURN_IF_ERROR(impl_->guard->AfterStart(impl_->record));
  const rocksdb::Status status = impl_->Flush({});
  return status.ok() ? Status::Ok()
                     : Status::Other("could not flush " + impl_->path + ": RocksDB says \"" +
                                     status.ToString() + "\". Keep its logs, and check the disk.");
}

}  // namespace cairn::storage
