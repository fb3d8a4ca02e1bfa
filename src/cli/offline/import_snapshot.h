#pragma once
// A snapshot of etcd 3.4 to 3.6, or a member's file `member/snap/db`, as the source of an import
// (formats/bolt/etcd_records.h has the format). The file has the versions of all keys in the order of revisions. Begin
// checks all of it, and notes in a table where the last record of each key is. Next reads those records.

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

/// Names, of which only the first ones are kept, each cut to kBytes.
struct SomeNames {
  static constexpr std::size_t kMost = 10'000;
  static constexpr std::size_t kBytes = 256;

  std::vector<std::string> first = {};
  std::uint64_t count = 0;

  void Add(std::string_view name);
};

/// What the person who imports a snapshot must know.
struct SnapshotRemarks {
  bool has_checksum = false;
  bool has_both_metas = false;  ///< See bolt::FileReader.
  SomeNames users = {};         ///< They are left out,
  SomeNames roles = {};         ///< and so are these.
  /// Keys that name a lease which the file lacks. etcd keeps them for ever, so they come without a lease.
  SomeNames orphans = {};
};

/// A file that is damaged or cut is Integrity. A file of bbolt that is not etcd's is Usage.
class ImportSnapshot final : public ImportSource {
 public:
  /// Called now and then during Begin. An error ends it.
  using GoesOn =
      std::function<Status(std::string_view step, std::uint64_t done, std::uint64_t all)>;

  /// `index` is empty, and not owned.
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
  /// `shown`: the work is reported.
  Result<Hash> HashOf(bolt::Extent extent, bool shown);
  Status Note(std::string_view bucket, const bolt::Element& element);
  Status NoteKey(const bolt::Element& element);
  Status NoteCompaction(const bolt::Element& element);
  /// `record` is empty for a key that was deleted.
  Status Index(const std::string& row, bolt::Extent record);
  /// Reads some more rows of the index into waiting_.
  void Refill();
  Result<Item> LeaseAt(bolt::Extent extent);
  Result<Item> KeyAt(bolt::Extent extent);

  bolt::FileReader file_;
  kv::Table* index_;
  GoesOn goes_on_;
  SnapshotRemarks remarks_;
  Revision revision_ = 1;  // of an etcd that has taken no write
  std::uint64_t indexed_ = 0;
  std::string next_row_;                               // empty: the index has no more
  std::deque<std::pair<char, bolt::Extent>> waiting_;  // with the first byte of their rows
  std::set<api::LeaseId> leases_;                      // at most one more than a store can have
  Revision at_ = 0;                                    // of the last item; 0: it is no key
  std::uint64_t read_bytes_ = 0;
};

}  // namespace cairn::offline
