#pragma once
// Tallies let a count skip keys (Moerkotte, "Small Materialized Aggregates", VLDB 1998). Each table
// file cuts its keys of the store into stretches, and describes them in a table property:
//
//   property  string last key of the file | stretches, in order
//   stretch   string first key | string last key | u64 entries | u64 bytes (kv::Tally)
//
// `entries` is 0 if the stretch has anything but one record for each key, such as a deletion. A tally
// is true of the whole database if no other stretch overlaps its own. That is usual for keys that were
// written in order, and rare while writes are scattered over all keys.

#include <memory>
#include <optional>
#include <queue>
#include <string_view>
#include <vector>

#include "base/common/coding.h"
#include "core/kv/table.h"
#include "rocksdb/db.h"

namespace cairn::storage {

/// Writes the property. Requires: the value of each key that begins with kv::kEntryPrefix is a record.
[[nodiscard]] std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> TallyCollectors();

/// The properties of all files of a database at one moment.
using Tallies = std::vector<std::shared_ptr<const std::string>>;
/// The result is empty if a file has none, as those of older programs, or can't be read; a scan reports that.
/// It is also empty if the database writes none, or has more than half as many files as RocksDB keeps open.
[[nodiscard]] Tallies ReadTallies(rocksdb::DB* db);

/// Walks the stretches of all files in order, beside a scan of the database.
class TallyCursor {
 public:
  /// `tallies` must outlive this object. The scan begins at `from`.
  TallyCursor(const Tallies& tallies, std::string_view from);

  /// The scan stands at `key`. Offers `take` the true tallies that follow each other from there on and
  /// end before `bound`. Returns the last key that it has taken, if any.
  [[nodiscard]] std::optional<std::string_view> Offer(std::string_view key, std::string_view bound,
                                                      const kv::TableView::Take& take);

 private:
  struct Stretch {
    std::string_view first;
    std::string_view last;
    kv::Tally tally;
    Reader rest;  // Of its file.

    bool operator>(const Stretch& other) const { return first > other.first; }
  };
  /// Queues the first stretch in `rest` that does not end before `from`.
  void Queue(Reader rest, std::string_view from);
  Stretch Pass();

  std::priority_queue<Stretch, std::vector<Stretch>, std::greater<>> ahead_;  // One for each file.
  std::string_view reach_;  // The greatest key of the stretches that were passed.
};

}  // namespace cairn::storage
