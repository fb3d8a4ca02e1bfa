#pragma once
// Alters the ledger of a stopped node through RocksDB, without the ledger's checks. RocksDB's own
// checksums fit the altered values, as after an edit with its tools or a misdirected write.

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "rocksdb/db.h"
#include "storage/files/db_out_ptr.h"
#include "storage/ledger/schema.h"

namespace cairn::storage {

class LedgerEditor {
 public:
  /// `directory` is the node's data directory.
  explicit LedgerEditor(const std::string& directory) {
    rocksdb::Options options;
    options.write_buffer_size = std::size_t{64} << 10;
    options.stats_dump_period_sec = 0;
    options.stats_persist_period_sec = 0;
    std::vector<std::string> names;
    Check(rocksdb::DB::ListColumnFamilies(options, directory + "/ledger", &names));
    std::vector<rocksdb::ColumnFamilyDescriptor> wanted;
    wanted.reserve(names.size());
    for (const std::string& name : names) {
      wanted.emplace_back(name, options);
    }
    Check(rocksdb::DB::Open(options, directory + "/ledger", wanted, &families_, DbOutPtr(&db_)));
  }
  /// Moves the alterations from the log to a table.
  ~LedgerEditor() {
    Check(db_->Flush({}, families_));
    for (rocksdb::ColumnFamilyHandle* family : families_) {
      Check(db_->DestroyColumnFamilyHandle(family));
    }
  }
  LedgerEditor(const LedgerEditor&) = delete;
  LedgerEditor& operator=(const LedgerEditor&) = delete;

  [[nodiscard]] std::string Get(std::string_view key) const {
    std::string value;
    Check(db_->Get({}, FamilyOf(key), std::string(key), &value));
    return value;
  }
  void Put(std::string_view key, const std::string& value) {
    Check(db_->Put({}, FamilyOf(key), std::string(key), value));
  }
  void Delete(std::string_view key) { Check(db_->Delete({}, FamilyOf(key), std::string(key))); }

  /// Removes overwritten values from all tables.
  void Compact() {
    Check(db_->Flush({}, families_));
    rocksdb::CompactRangeOptions all;
    all.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForce;
    for (rocksdb::ColumnFamilyHandle* family : families_) {
      Check(db_->CompactRange(all, family, nullptr, nullptr));
    }
  }

  /// Replaces the stored block with `block`, whatever its slot.
  void PutBlock(Slot slot, const Block& block) {
    Put(BlockKey(slot), std::string(1, static_cast<char>(kBlockRecordVersion)) + block.encoded);
  }
  /// Flips a bit of the block's record.
  void FlipBlock(Slot slot, std::size_t offset) {
    std::string record = Get(BlockKey(slot));
    record.at(offset) = static_cast<char>(record.at(offset) ^ 1);
    Put(BlockKey(slot), record);
  }
  /// Edits the head and stores it with a valid checksum.
  void EditHead(const std::function<void(HeadRecord*)>& edit) {
    HeadRecord head = DecodeHead(Get(HeadKey())).value();
    edit(&head);
    Put(HeadKey(), EncodeHead(head));
  }

 private:
  [[nodiscard]] rocksdb::ColumnFamilyHandle* FamilyOf(std::string_view key) const {
    return key == HeadKey() || key == HolesKey() ? families_.back() : families_.front();
  }
  static void Check(const rocksdb::Status& status) {
    CAIRN_CHECK(status.ok(), status.ToString().c_str());
  }

  std::unique_ptr<rocksdb::DB> db_;
  std::vector<rocksdb::ColumnFamilyHandle*> families_;
};

}  // namespace cairn::storage
