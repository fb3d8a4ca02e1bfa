// Moves the head and the holes to their own column family, because a table that contains the head overlaps
// all later tables. Releases up to 0.4 had no such column family, and a new or salvaged ledger lacks it too:
//
//   step                                                       after a crash
//   1 create the column family                                 it is empty, and the old head counts
//   2 one batch moves the head and the holes, and replaces     only the new head counts
//     the old head with a marker
//
// The next start completes these steps.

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

void Ledger::MoveHead() {
  CAIRN_CHECK(impl_->guard.has_value(), "a ledger that was opened read-only is not written");
  FinishCommit();
  if (!impl_->is_head_moved) {
    impl_->MoveHead();
  }
}

}  // namespace cairn::storage
