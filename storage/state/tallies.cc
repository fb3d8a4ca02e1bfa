#include "storage/state/tallies.h"

#include <algorithm>
#include <string>

#include "base/common/check.h"
#include "core/kv/store.h"
#include "rocksdb/table_properties.h"

namespace cairn::storage {
namespace {

constexpr const char* kProperty = "cairn.tallies.1";
/// A trade-off: RocksDB keeps properties in memory, and each page of a count reads about one
/// segment key by key.
constexpr std::size_t kStretchEntries = 256;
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
    EndStretch();
    (*properties)[kProperty] = Writer().String(last_).Raw(stretches_.bytes()).Take();
    return rocksdb::Status::OK();
  }

  [[nodiscard]] rocksdb::UserCollectedProperties GetReadableProperties() const override {
    return {};
  }
  [[nodiscard]] const char* Name() const override { return kProperty; }

 private:
  /// `bytes` is the size of the record, or unset if the entry is not a record.
  void Count(std::string_view key, std::optional<std::size_t> bytes) {
    if (tally_.entries == 0) {
      first_ = key;
      is_plain_ = true;
    }
    // A file keeps the older records of a key that a snapshot needs.
    is_plain_ = is_plain_ && bytes && key != last_;
    last_ = key;
    tally_.bytes += bytes.value_or(0);
    if (++tally_.entries == kStretchEntries) {
      EndStretch();
    }
  }

  void EndStretch() {
    if (tally_.entries > 0) {
      stretches_.String(first_).String(last_).U64(is_plain_ ? tally_.entries : 0).U64(tally_.bytes);
    }
    tally_ = {};
  }

  Writer stretches_;
  std::string first_;
  std::string last_;
  kv::Tally tally_;
  bool is_plain_ = true;
};

class TallyCollectorFactory final : public rocksdb::TablePropertiesCollectorFactory {
 public:
  rocksdb::TablePropertiesCollector* CreateTablePropertiesCollector(Context /*context*/) override {
    return std::make_unique<TallyCollector>().release();
  }
  [[nodiscard]] const char* Name() const override { return kProperty; }
};

}  // namespace

std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> TallyCollectors() {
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
    const auto found = properties->user_collected_properties.find(kProperty);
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
      Queue(r, from);
    }
  }
}

void TallyCursor::Queue(Reader rest, std::string_view from) {
  while (!rest.AtEnd()) {
    const Stretch next = {rest.String(), rest.String(), {rest.U64(), rest.U64()}, rest};
    CAIRN_CHECK(rest.ok(), "the tallies of a file are whole");
    if (next.last >= from) {
      ahead_.push(next);
      return;
    }
  }
}

TallyCursor::Stretch TallyCursor::Pass() {
  const Stretch passed = ahead_.top();
  ahead_.pop();
  Queue(passed.rest, {});
  reach_ = std::max(reach_, passed.last);
  return passed;
}

std::optional<std::string_view> TallyCursor::Offer(std::string_view key, std::string_view bound,
                                                   const kv::TableView::Take& take) {
  std::optional<std::string_view> taken;
  while (!ahead_.empty() && (taken || ahead_.top().first <= key)) {
    const std::string_view reach = reach_;
    const Stretch stretch = Pass();
    const bool is_alone =
        reach < stretch.first && (ahead_.empty() || stretch.last < ahead_.top().first);
    const bool is_within = key <= stretch.first && stretch.last < bound;
    if (is_alone && is_within && stretch.tally.entries > 0 && take(stretch.tally)) {
      taken = stretch.last;
    } else if (taken) {
      break;
    }
  }
  return taken;
}

}  // namespace cairn::storage
