#include "storage/state/tallies.h"

#include <algorithm>
#include <string>

#include "base/common/check.h"
#include "core/kv/store.h"
#include "rocksdb/table_properties.h"

namespace cairn::storage {
namespace {

constexpr const char* kTallyProperty = "cairn.tallies.1";
/// A trade-off: RocksDB keeps properties in memory, and each page of a count reads about one
/// segment key by key.
constexpr std::size_t kSegmentEntries = 256;
/// The assumed size of a record in a blob file, which a collector can't see. It exceeds any page.
constexpr std::size_t kUnknownBytes = std::size_t{1} << 32;

class TallyCollector final : public rocksdb::TablePropertiesCollector {
 public:
  rocksdb::Status AddUserKey(const rocksdb::Slice& key, const rocksdb::Slice& value,
                             rocksdb::EntryType type, rocksdb::SequenceNumber /*sequence*/,
                             std::uint64_t /*file_size*/) override {
    if (key.ToStringView().starts_with(kv::kEntryPrefix)) {
      const std::string_view row = key.ToStringView();
      std::optional<std::size_t> bytes;
      if (type == rocksdb::kEntryPut || type == rocksdb::kEntryMerge) {
        bytes = kv::EntryView{row.substr(1), value.ToStringView()}.bytes();
      } else if (type == rocksdb::kEntryBlobIndex) {
        bytes = kUnknownBytes;
      }
      Count(row, bytes);
    }
    return rocksdb::Status::OK();
  }

  rocksdb::Status Finish(rocksdb::UserCollectedProperties* properties) override {
    EndSegment();
    (*properties)[kTallyProperty] = Writer().String(last_).Raw(segments_.bytes()).Take();
    return rocksdb::Status::OK();
  }

  [[nodiscard]] rocksdb::UserCollectedProperties GetReadableProperties() const override {
    return {};
  }
  [[nodiscard]] const char* Name() const override { return kTallyProperty; }

 private:
  /// `bytes` is the size of the record, or unset if the entry is not a record.
  void Count(std::string_view key, std::optional<std::size_t> bytes) {
    if (tally_.entries == 0) {
      first_ = key;
      is_countable_ = true;
    }
    // A file keeps the older records of a key that a snapshot needs.
    is_countable_ = is_countable_ && bytes && key != last_;
    last_ = key;
    tally_.bytes += bytes.value_or(0);
    if (++tally_.entries == kSegmentEntries) {
      EndSegment();
    }
  }

  void EndSegment() {
    if (tally_.entries > 0) {
      segments_.String(first_)
          .String(last_)
          .U64(is_countable_ ? tally_.entries : 0)
          .U64(tally_.bytes);
    }
    tally_ = {};
  }

  Writer segments_;
  std::string first_;
  std::string last_;
  kv::Tally tally_;
  bool is_countable_ = true;
};

class TallyCollectorFactory final : public rocksdb::TablePropertiesCollectorFactory {
 public:
  rocksdb::TablePropertiesCollector* CreateTablePropertiesCollector(Context /*context*/) override {
    return std::make_unique<TallyCollector>().release();
  }
  [[nodiscard]] const char* Name() const override { return kTallyProperty; }
};

}  // namespace

std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> NewTallyCollectorFactory() {
  return std::make_shared<TallyCollectorFactory>();
}

Tallies ReadTallies(rocksdb::DB* db) {
  std::vector<rocksdb::LiveFileMetaData> live;
  db->GetLiveFilesMetaData(&live);
  rocksdb::TablePropertiesCollection files;
  if (db->GetOptions().table_properties_collector_factories.empty() ||
      std::ssize(live) > db->GetDBOptions().max_open_files / 2 ||
      !db->GetPropertiesOfAllTables(&files).ok()) {
    return {};
  }
  Tallies tallies;
  for (const auto& [name, properties] : files) {
    const auto found = properties->user_collected_properties.find(kTallyProperty);
    if (found == properties->user_collected_properties.end()) {
      return {};
    }
    tallies.emplace_back(properties, &found->second);
  }
  return tallies;
}

TallyCursor::TallyCursor(const Tallies& tallies, std::string_view from) {
  for (const auto& property : tallies) {
    Reader r(*property);
    if (r.String() >= from) {
      PushNext(r, from);
    }
  }
}

void TallyCursor::PushNext(Reader rest, std::string_view from) {
  while (!rest.AtEnd()) {
    const Segment next = {rest.String(), rest.String(), {rest.U64(), rest.U64()}, rest};
    CAIRN_CHECK(rest.ok(), "the tallies of a file are whole");
    if (next.last >= from) {
      heap_.push(next);
      return;
    }
  }
}

TallyCursor::Segment TallyCursor::Pop() {
  const Segment passed = heap_.top();
  heap_.pop();
  PushNext(passed.rest, {});
  max_passed_key_ = std::max(max_passed_key_, passed.last);
  return passed;
}

std::optional<std::string_view> TallyCursor::Offer(std::string_view key, std::string_view bound,
                                                   const kv::TableView::Take& take) {
  std::optional<std::string_view> taken;
  while (!heap_.empty() && (taken || heap_.top().first <= key)) {
    const std::string_view max_passed_key = max_passed_key_;
    const Segment segment = Pop();
    const bool is_disjoint =
        max_passed_key < segment.first && (heap_.empty() || segment.last < heap_.top().first);
    const bool is_within = key <= segment.first && segment.last < bound;
    if (is_disjoint && is_within && segment.tally.entries > 0 && take(segment.tally)) {
      taken = segment.last;
    } else if (taken) {
      break;
    }
  }
  return taken;
}

}  // namespace cairn::storage
