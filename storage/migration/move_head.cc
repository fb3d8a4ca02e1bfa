// Moves the head and the holes to their own column family, because a table with the head overlaps
// all later tables. Ledgers of releases up to 0.4 lack this family, as do new and salvaged ledgers.
//
//   step                                                     state after a crash
//   1 create the column family                               it is empty; the old head is valid
//   2 in one batch, move the head and the holes, and         only the new head is valid
//     replace the old head with a marker
//
// After a crash, the next startup completes these steps.

#include "storage/files/rocks.h"
#include "storage/ledger/ledger_impl.h"

namespace cairn::storage {

void Ledger::Impl::MoveHead() {
  const auto check = [this](const rocksdb::Status& status) {
    if (!status.ok()) {
      StopCommit(status);
    }
  };
  if (families.size() == 1) {
    refusals->ExitOnWriteError("could not change the format of " + path + ": ");
    rocksdb::ColumnFamilyHandle* created = nullptr;
    const rocksdb::ColumnFamilyDescriptor family = HeadFamily(db->GetOptions());
    check(db->CreateColumnFamily(family.options, family.name, &created));
    families.emplace_back(created);
    check(db->SetOptions({{"level0_file_num_compaction_trigger", "1"}}));  // As in LedgerFamilies.
    refusals->ExitOnWriteError({});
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

void Ledger::MoveHead() {
  CAIRN_CHECK(impl_->guard.has_value(), "a ledger that was opened read-only is not written");
  FinishCommit();
  if (!impl_->is_head_moved) {
    impl_->MoveHead();
  }
}

}  // namespace cairn::storage
