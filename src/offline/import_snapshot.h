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

#include "core/kv/table.h"
#include "formats/bolt/etcd_records.h"
#include "formats/bolt/file_reader.h"
#include "offline/import_source.h"

namespace cairn::offline {

/// Counts names, and keeps the first kMaxNames of them, each truncated to kMaxNameBytes.
struct NameSample {
  static constexpr std::size_t kMaxNames = 10'000;
  static constexpr std::size_t kMaxNameBytes = 256;

  std::vector<std::string> names = {};
  std::uint64_t count = 0;

  void Add(std::string_view name);
};

/// Facts about a snapshot that the import reports to the user.
struct SnapshotRemarks {
  bool has_checksum = false;
  bool has_both_metas = false;  ///< See bolt::FileReader.
  /// Keys whose lease is missing from the file. etcd never expires them, so they get no lease.
  NameSample orphans = {};
};

/// Reports a damaged or truncated file as kIntegrity, and a bbolt file that isn't etcd's as kUsage.
class EtcdSnapshotSource final : public ImportSource {
 public:
  /// Called periodically during Begin. Returning an error aborts it.
  using ProgressCallback =
      std::function<Status(std::string_view step, std::uint64_t done, std::uint64_t total)>;

  /// `index` must be empty, and is not owned. A file without a checksum needs `may_lack_checksum`.
  EtcdSnapshotSource(bolt::Input input, kv::Table* index, ProgressCallback on_progress,
                     bool may_lack_checksum = false)
      : file_(std::move(input)),
        index_(index),
        on_progress_(std::move(on_progress)),
        may_lack_checksum_(may_lack_checksum) {}

  [[nodiscard]] Result<Revision> Begin() override;
  [[nodiscard]] Result<Item> Next() override;
  [[nodiscard]] std::string Location() const override;
  [[nodiscard]] std::uint64_t bytes() const override { return file_.input().bytes; }
  [[nodiscard]] std::uint64_t read_bytes() const override { return read_bytes_; }

  [[nodiscard]] SourceUsers users() const override { return users_; }

  /// Complete once Next has returned End.
  [[nodiscard]] const SnapshotRemarks& remarks() const { return remarks_; }

 private:
  Status VerifyChecksum();
  Result<Hash> HashExtent(bolt::Extent extent, bool report_progress);
  Status VisitElement(std::string_view bucket, const bolt::Element& element);
  Status ReadAuthRecord(std::string_view bucket, const bolt::Element& element);
  Status IndexKey(const bolt::Element& element);
  Status RecordCompaction(const bolt::Element& element);
  /// `record` is empty for a deleted key.
  Status AddIndexRow(const std::string& row, bolt::Extent record);
  /// Reads the next batch of index rows into pending_.
  void Refill();
  Result<Item> ReadLease(bolt::Extent extent);
  Result<Item> ReadKey(bolt::Extent extent);

  bolt::FileReader file_;
  kv::Table* index_;
  ProgressCallback on_progress_;
  bool may_lack_checksum_;
  SnapshotRemarks remarks_;
  SourceUsers users_;
  Revision revision_ = 1;  // etcd's revision before its first write.
  std::uint64_t indexed_rows_ = 0;
  std::string next_row_;                               // Empty at the end of the index.
  std::deque<std::pair<char, bolt::Extent>> pending_;  // Row prefix and record.
  std::set<api::LeaseId> leases_;                      // At most kMaxLeases + 1.
  Revision item_revision_ = 0;                         // 0 until the first key is read.
  std::uint64_t read_bytes_ = 0;
};

}  // namespace cairn::offline
