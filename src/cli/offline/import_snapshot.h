#pragma once
// An import source for a snapshot of etcd 3.4 to 3.6, or a member's `member/snap/db`
// (formats/bolt/etcd_records.h). The file holds all versions in revision order, so Begin validates
// it and indexes the last record of each key, and Next reads those records.

#include <cstdint>
#include <deque>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/offline/import_source.h"
#include "core/kv/table.h"
#include "formats/bolt/etcd_records.h"
#include "formats/bolt/file_reader.h"

namespace cairn::offline {

/// Counts names, and keeps the first kMaxNames of them, each truncated to kMaxNameBytes.
struct SomeNames {
  static constexpr std::size_t kMost = 10'000;
  static constexpr std::size_t kBytes = 256;

  std::vector<std::string> first = {};
  std::uint64_t count = 0;

  void Add(std::string_view name);
};

/// Facts about a snapshot that the import reports to the user.
struct SnapshotRemarks {
  bool has_checksum = false;
  bool has_both_metas = false;  ///< See bolt::FileReader.
  SomeNames users = {};         ///< Not imported.
  SomeNames roles = {};         ///< Not imported.
  /// Keys whose lease is missing from the file. etcd never expires them, so they get no lease.
  SomeNames orphans = {};
};

/// Reports a damaged or truncated file as kIntegrity, and a bbolt file that isn't etcd's as kUsage.
class ImportSnapshot final : public ImportSource {
 public:
  /// Called periodically during Begin. Returning an error aborts it.
  using GoesOn =
      std::function<Status(std::string_view step, std::uint64_t done, std::uint64_t all)>;

  /// `index` must be empty, and is not owned.
  ImportSnapshot(bolt::Input input, kv::Table* index, GoesOn goes_on)
      : file_(std::move(input)), index_(index), goes_on_(std::move(goes_on)) {}

  [[nodiscard]] Result<Revision> Begin() override;
  [[nodiscard]] Result<Item> Next() override;
  [[nodiscard]] std::string Where() const override;
  [[nodiscard]] std::uint64_t bytes() const override { return file_.input().bytes; }
  [[nodiscard]] std::uint64_t read_bytes() const override { return read_bytes_; }

  /// Complete once Next has returned End.
  [[nodiscard]] const SnapshotRemarks& remarks() const { return remarks_; }

 private:
  Status CheckSum();
  Result<Hash> HashOf(bolt::Extent extent, bool shown);
  Status Note(std::string_view bucket, const bolt::Element& element);
  Status NoteKey(const bolt::Element& element);
  Status NoteCompaction(const bolt::Element& element);
  /// `record` is empty for a deleted key.
  Status Index(const std::string& row, bolt::Extent record);
  /// Reads the next batch of index rows into pending_.
  void Refill();
  Result<Item> LeaseAt(bolt::Extent extent);
  Result<Item> KeyAt(bolt::Extent extent);

  bolt::FileReader file_;
  kv::Table* index_;
  GoesOn goes_on_;
  SnapshotRemarks remarks_;
  Revision revision_ = 1;  // etcd's revision before its first write.
  std::uint64_t indexed_ = 0;
  std::string next_row_;                               // Empty at the end of the index.
  std::deque<std::pair<char, bolt::Extent>> waiting_;  // Row prefix and record.
  std::set<api::LeaseId> leases_;                      // At most kMaxLeases + 1.
  Revision at_ = 0;                                    // 0 until the first key is read.
  std::uint64_t read_bytes_ = 0;
};

}  // namespace cairn::offline
