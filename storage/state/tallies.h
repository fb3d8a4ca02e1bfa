#pragma once
// Tallies are precomputed counts that let a count skip keys (Moerkotte, "Small Materialized
// Aggregates", VLDB 1998). Each table file divides the store's keys into segments, and describes
// them in a table property:
//
//   property  string last key of the file | segments, in order
//   segment   string first key | string last key | u64 entries | u64 bytes (kv::Tally)
//
// `entries` is 0 if the segment has anything but one record per key, such as a deletion. A tally is
// valid for the whole database if no other segment overlaps its own. That is usual for keys that
// were written in order, and rare while writes are scattered over all keys.

#include <memory>
#include <optional>
#include <queue>
#include <string_view>
#include <vector>

#include "base/common/coding.h"
#include "core/kv/table.h"
#include "rocksdb/db.h"

namespace cairn::storage {

/// Returns the factory that writes the property. Requires: all kv::kEntryPrefix rows are records.
[[nodiscard]] std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> NewTallyCollectorFactory();

/// The tally properties of all table files of a database at one moment.
using Tallies = std::vector<std::shared_ptr<const std::string>>;
/// Returns no tallies if a file lacks them (older releases) or can't be read, which a scan reports.
/// Also returns none if the database writes none, or has more files than half of max_open_files.
[[nodiscard]] Tallies ReadTallies(rocksdb::DB* db);

/// Iterates over the segments of all files in key order, alongside a scan of the database.
class TallyCursor {
 public:
  /// `tallies` must outlive this object. The scan begins at `from`.
  TallyCursor(const Tallies& tallies, std::string_view from);

  /// Offers `take` the consecutive valid tallies that start at the scan's position `key` and end
  /// before `bound`. Returns the last key of the tallies that `take` accepted, if any.
  [[nodiscard]] std::optional<std::string_view> Offer(std::string_view key, std::string_view bound,
                                                      const kv::TableView::Take& take);

 private:
  struct Segment {
    std::string_view first;
    std::string_view last;
    kv::Tally tally;
    Reader rest;  // The file's remaining segments.

    bool operator>(const Segment& other) const { return first > other.first; }
  };
  /// Queues the first segment in `rest` that does not end before `from`.
  void PushNext(Reader rest, std::string_view from);
  Segment Pop();

  std::priority_queue<Segment, std::vector<Segment>, std::greater<>> heap_;  // One per file.
  std::string_view max_passed_key_;
};

}  // namespace cairn::storage
