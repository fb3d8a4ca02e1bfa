// Moves the blocks of an older release's block files into RocksDB, one file at a time:
//
//   step                                     state after a crash
//   1 verify and write the file's blocks     the records still name the file; startup repeats this
//   2 flush them to a synced table           no record names the file; startup deletes it
//   3 delete the file                        startup continues with the next file
//   4 compact the rewritten slots            RocksDB compacts them later
//
// The writes bypass the log, because the file stays until the table is durable. They also omit the
// head, which would make each table overlap all later blocks, so that step 4 would rewrite those.

#include <algorithm>
#include <charconv>
#include <map>

#include "base/common/return_if_error.h"
#include "storage/files/compaction_space.h"
#include "storage/files/files.h"
#include "storage/files/rocks.h"
#include "storage/ledger/ledger_impl.h"

namespace cairn::storage {

Status Ledger::Impl::FindLocations(SlotsOfFiles* files, const std::function<void()>& tick) const {
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  const std::unique_ptr<rocksdb::Iterator> iter(db->NewIterator(options));
  iter->Seek(BlockKey(*base));
  for (Slot slot = *base; slot <= record.head.tip; ++slot) {
    if (iter->Valid() && iter->key() == BlockKey(slot)) {
      if (const std::optional<BlockLocation> location =
              DecodeBlockLocation(iter->value().ToStringView())) {
        (*files)[location->file].push_back(slot);
      }
      iter->Next();
    } else if (!iter->status().ok() || HoleAt(holes, slot) == nullptr) {
      // A salvage may still find this record, and then needs the file that it names.
      return BlockFailure(slot, iter->status().ok() ? rocksdb::Status::NotFound() : iter->status());
    }
    tick();
  }
  return Status::Ok();
}

Status Ledger::Impl::MigrateFile(std::uint32_t file, const std::vector<Slot>& slots) {
  rocksdb::WriteOptions unlogged;
  unlogged.disableWAL = true;
  rocksdb::Status status;
  for (auto slot = slots.begin(); status.ok() && slot != slots.end(); ++slot) {
    const Result<BlockPtr> block = ReadBlock(*slot);
    if (block.ok()) {
      rocksdb::WriteBatch batch;
      PutBlock(&batch, *block.value());
      status = db->Write(unlogged, &batch);
    } else if (block.status().code() != Code::kIntegrity || HoleAt(holes, *slot) == nullptr) {
      return block.status();
    }
  }
  status = status.ok() ? db->Flush({}) : status;
  if (status.ok()) {
    status = env->DeleteFile(BlockFilePath(path, file));
    // Records in a hole may name a file that is missing.
    status = status.IsPathNotFound() ? rocksdb::Status::OK() : status;
  }
  if (status.ok() && !slots.empty()) {
    // Waiting for the compaction bounds the free space that a migration needs.
    const std::string first = BlockKey(slots.front());
    const std::string last = BlockKey(slots.back());
    const rocksdb::Slice from(first);
    const rocksdb::Slice to(last);
    rocksdb::CompactRangeOptions options;
    options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kSkip;
    status = CompactWithCredit(db.get(), options, &from, &to, kUnlimitedCredit);
  }
  if (status.ok()) {
    return Status::Ok();
  }
  const std::string what = "could not migrate " + BlockFilePath(path, file) + ": RocksDB says \"" +
                           status.ToString() + "\". ";
  return status.IsCorruption() && IsDamage(status, *refusals)
             ? Status::Integrity(what + "The ledger is damaged.")
             : Status::Other(what + "No block is lost, and the next start continues. " +
                             refusals->any().value_or("Check the disk."));
}

Status Ledger::MigrateBlockFiles(
    const std::function<void(std::size_t done, std::size_t all)>& progress) {
  CAIRN_CHECK(impl_->guard.has_value(), "a ledger that was opened read-only is not written");
  const Result<std::vector<std::string>> names = ListFiles(impl_->path, kBlockFileSuffix);
  CAIRN_RETURN_IF_ERROR(names.status());
  Impl::SlotsOfFiles files;
  for (const std::string& name : names.value()) {
    std::uint32_t file = 0;
    std::from_chars(name.data(), name.data() + name.size(), file);
    if (BlockFilePath(impl_->path, file) == impl_->path + "/" + name) {
      files[file] = {};
    }
  }
  if (files.empty()) {
    return Status::Ok();
  }
  CAIRN_RETURN_IF_ERROR(impl_->FindLocations(&files, [&] { progress(0, files.size()); }));
  std::size_t done = 0;
  for (const auto& [file, slots] : files) {
    CAIRN_RETURN_IF_ERROR(impl_->MigrateFile(file, slots));
    progress(++done, files.size());
  }
  return Status::Ok();
}

}  // namespace cairn::storage
