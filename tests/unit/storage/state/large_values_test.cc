// Large values in the state, which keeps them in the blob files of RocksDB.

#include <gtest/gtest.h>

#include <algorithm>
#include <mutex>
#include <random>

#include "api/transaction_format.h"
#include "core/kv/range.h"
#include "core/kv/state_machine.h"
#include "rocksdb/iostats_context.h"
#include "storage/files/db_out_ptr.h"
#include "storage/files/files.h"
#include "storage/state/frozen_state.h"
#include "storage/state/separate_values.h"
#include "storage/state/state.h"
#include "storage/state/state_weight.h"
#include "tests/unit/storage/await_rocksdb.h"
#include "tests/unit/storage/chains.h"
#include "tests/unit/storage/state/state_life.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

/// A state, and a table in memory that gets the same blocks.
class LargeValuesTest : public ::testing::Test {
 protected:
  LargeValuesTest() { Open(); }

  void Open() {
    state_.reset();
    state_ = State::Open(dir_.path(), {.overlay_bytes = 200'000,
                                       .replay_bytes = 1'000'000,
                                       .read_bytes = 100'000,
                                       .on_damage = [](const Status&) { throw Damaged(); }})
                 .value();
    machine_.emplace(state_.get(), 10);
  }
  std::string Value(std::size_t bytes) {
    std::string value(bytes, '\0');
    std::ranges::generate(value, [this] { return static_cast<char>(random_()); });
    return value;
  }
  Request Of(Op op, std::string key, std::string value) {
    ++sequence_;
    return {1, sequence_, sequence_, 0, op, std::move(key), std::move(value)};
  }
  Request Txn(const api::Transaction& txn) { return Of(Op::kTxn, "", api::EncodeTransaction(txn)); }
  void Apply(std::vector<Request> requests) {
    const BlockPtr block =
        chain::Seal(model_.applied() + 1, model_.applied_hash(), 0, std::move(requests));
    machine_->Apply(*block);
    model_.Apply(*block);
  }
  static std::vector<api::Entry> All(const kv::TableView& table) {
    std::vector<api::Entry> entries;
    kv::ScanEntries(table, "", "", [&entries](const kv::EntryView& entry) {
      entries.push_back(entry.Copy());
      return true;
    });
    return entries;
  }
  using Rows = std::map<std::string, std::string>;
  static Rows RowsOf(const kv::TableView& table) {
    Rows rows;
    table.Scan("", "", [&rows](std::string_view key, std::string_view row) {
      return rows.emplace(key, row).second;
    });
    return rows;
  }
  void Upgrade() { Apply({MakeVersionRequest(kFifthVersion)}); }
  /// Closes the state, passes its database to `use`, and opens the state again.
  void WithDatabase(const std::function<void(rocksdb::DB*)>& use) {
    ASSERT_TRUE(state_->Flush().ok());
    state_.reset();
    std::unique_ptr<rocksdb::DB> db;
    ASSERT_TRUE(rocksdb::DB::Open(StateOptions(nullptr, std::make_shared<StateErrorListener>()),
                                  dir_.Sub("state"), DbOutPtr(&db))
                    .ok());
    use(db.get());
    db.reset();
    Open();
  }
  /// Returns the keys that have a value row. Each of them, and no other key, must have a marker.
  std::string SeparateKeys() {
    std::map<char, std::string> keys;
    WithDatabase([&keys](rocksdb::DB* db) {
      const std::unique_ptr<rocksdb::Iterator> row(db->NewIterator({}));
      for (row->SeekToFirst(); row->Valid() && row->key().ToStringView() < kFirstVisibleRow;
           row->Next()) {
        keys[row->key()[0]] += row->key().ToStringView().substr(2);
      }
    });
    EXPECT_EQ(keys['\0'], keys['\1']);
    return keys['\0'];
  }
  struct Damaged {};

  const TempDirectory dir_;
  std::unique_ptr<State> state_;
  std::optional<kv::StateMachine> machine_;
  kv::MemoryTable table_;
  kv::StateMachine model_{&table_, 10};
  std::mt19937_64 random_{1};
  Sequence sequence_ = 0;
};

TEST_F(LargeValuesTest, TheStateReadsLikeATableInMemory) {
  const auto key = [this] { return std::to_string(random_() % 8); };
  const auto request = [&] {
    const std::uint64_t kind = random_() % 8;
    return kind == 0   ? Of(Op::kDel, key(), "")
           : kind == 1 ? Txn({.then = {api::TxnPut{.key = key(), .keep_value = true}}})
                       : Of(Op::kPut, key(), Value(kind == 2 ? 1 : random_() % 40'000));
  };
  for (int life = 0; life < 4; ++life) {
    auto snapshot = state_->Snapshot();
    const std::vector<api::Entry> then = All(table_);
    for (int block = 0; block < 40; ++block) {
      if (life == 1 && block == 20) {
        Upgrade();
      }
      Apply({request(), request(), request()});
      const std::string one = key();
      ASSERT_EQ(machine_->store().GetHead(one).has_value(), model_.Get(one).has_value());
      ASSERT_TRUE(machine_->Get(one) == model_.Get(one));
      ASSERT_TRUE(machine_->store().GetLatest(one) == model_.store().GetLatest(one));
      ASSERT_TRUE(All(*state_) == All(table_));
      ASSERT_TRUE(RowsOf(*state_) == RowsOf(table_));
    }
    ASSERT_TRUE(All(*snapshot) == then);
    snapshot.reset();
    ASSERT_TRUE(state_->Flush().ok());
    Open();
  }
}

TEST_F(LargeValuesTest, APartOfARangeEndsWhereItWouldWithTheValues) {
  Apply({Of(Op::kPut, "a", Value(300'000)), Of(Op::kPut, "b", Value(300'000))});
  EXPECT_EQ(kv::ReadRange(*machine_, {.keys_only = true}).next, "b");
}

// R11: a transaction has the same outcome and results wherever a node keeps the values.
TEST_F(LargeValuesTest, LargeValuesCountTowardsTheLimitsOfATransaction) {
  for (char key = '1'; key <= '9'; ++key) {
    Apply({Of(Op::kPut, {key}, Value(1'000'000))});
  }
  for (const char* from : {"1", "2"}) {
    Apply({Txn({.compares = {api::ValueIs("9", model_.Get("9")->value)}}),
           Txn({.then = {api::TxnDelete{.keys = {from, ""}, .previous = true}}})});
    EXPECT_EQ(All(*state_).size(), from[0] == '1' ? 9U : 1U);
    for (const Sequence sequence : {sequence_ - 1, sequence_}) {
      EXPECT_TRUE(machine_->ResultOf(1, sequence) == model_.ResultOf(1, sequence));
    }
  }
}

TEST_F(LargeValuesTest, BlobFilesAreCompressed) {
  Apply({Of(Op::kPut, "a", std::string(500'000, 'x'))});
  ASSERT_TRUE(state_->Flush().ok());
  EXPECT_LT(ReadFile(dir_.Sub("state/" + ListFiles(dir_.Sub("state"), ".blob")->at(0))).size(),
            50'000U);
}

TEST_F(LargeValuesTest, ACrashCostsTheReplayOfFewValues) {
  for (int block = 0; block < 20; ++block) {
    Apply({Of(Op::kPut, "a", Value(500'000))});
  }
  Open();
  EXPECT_GE(machine_->applied(), 14U);
}

TEST_F(LargeValuesTest, AValueThatHasRottedIsNeverServed) {
  for (const std::string form : {"whole", "separate"}) {
    Apply({Of(Op::kPut, form + "a", Value(50'000)), Of(Op::kPut, form + "b", Value(50'000))});
    ASSERT_TRUE(state_->Flush().ok());
    AwaitRocksDb();
    FlipBit(dir_.Sub("state/" + ListFiles(dir_.Sub("state"), ".blob")->back()), 25'000);
    Open();
    EXPECT_THROW((void)machine_->Get(form + "a"), Damaged);
    EXPECT_THROW((void)kv::ReadRange(*machine_, {.from = form, .to = form + "z"}), Damaged);
    EXPECT_EQ(machine_->Get(form + "b"), model_.Get(form + "b"));
    Upgrade();
  }
}

TEST_F(LargeValuesTest, AMissingOrWrongValueRowIsDamage) {
  Upgrade();
  Apply({Of(Op::kPut, "a", Value(5000)), Of(Op::kPut, "b", Value(5000))});
  WithDatabase([this](rocksdb::DB* db) {
    ASSERT_TRUE(db->Delete({}, {"\0ka", 3}).ok());
    ASSERT_TRUE(db->Put({}, {"\0kb", 3}, Value(5000)).ok());
    ASSERT_TRUE(db->Flush({}).ok());
  });
  for (const std::string key : {"a", "b"}) {
    EXPECT_THROW((void)machine_->Get(key), Damaged);
    EXPECT_THROW((void)machine_->store().GetLatest(key), Damaged);
    EXPECT_THROW((void)kv::ReadRange(*state_->Snapshot(), {}, {.from = key, .limit = 1}), Damaged);
    const std::unique_ptr<FrozenState> frozen = state_->Capture();
    frozen->Scan("k" + key, "", [](std::string_view, std::string_view) { return false; });
    EXPECT_EQ(frozen->status().code(), Code::kIntegrity);
  }
}

TEST_F(LargeValuesTest, TheFormatChangesWithClusterVersionFive) {
  Apply({MakeVersionRequest(kFourthVersion), Of(Op::kPut, "a", Value(50'000)),
         Of(Op::kPut, "b", Value(50'000))});
  EXPECT_EQ(SeparateKeys(), "");
  EXPECT_EQ(state_->Get("a")->front(), 4);
  Upgrade();
  Apply({Of(Op::kPut, "b", Value(kMinSeparateBlobBytes)), Of(Op::kPut, "c", Value(950))});
  EXPECT_EQ(SeparateKeys(), "b");
  EXPECT_EQ(state_->Get("a")->front(), 6) << "release 0.4.0 reads formats 4 and 5";
  EXPECT_TRUE(RowsOf(*state_) == RowsOf(table_));
}

TEST_F(LargeValuesTest, ValuesOfTwoKilobytesLeaveTheTablesOnlyAtClusterVersionFive) {
  const auto blob_bytes_after_puts = [this] {
    for (int i = 0; i < 40; ++i) {
      Apply({Of(Op::kPut, "a" + std::to_string(i), Value(2'000)),
             Of(Op::kPut, "b" + std::to_string(i), Value(2'000))});
    }
    std::uint64_t bytes = 0;
    WithDatabase([&bytes](rocksdb::DB* db) { bytes = GetBlobUsage(db).total; });
    return bytes;
  };
  EXPECT_EQ(blob_bytes_after_puts(), 0U);
  Upgrade();
  EXPECT_GE(blob_bytes_after_puts(), 80U * 2'000);
  EXPECT_TRUE(RowsOf(*state_) == RowsOf(table_));
}

TEST_F(LargeValuesTest, NoValueRowOutlivesItsRecord) {
  Upgrade();
  for (const std::size_t bytes : {1'100, 100'000}) {  // The overlay is ingested, or flushed.
    for (char key = 'a'; key <= 'g'; ++key) {
      Apply({Of(Op::kPut, {key}, Value(bytes))});
    }
    ASSERT_EQ(SeparateKeys(), "abcdefg");
    Apply({Of(Op::kPut, "a", "small"), Of(Op::kPut, "aa", "new"), Of(Op::kDel, "c", ""),
           Of(Op::kPut, "d", Value(bytes)), Txn({.then = {api::TxnDelete{.keys = {"e", "g"}}}}),
           Of(Op::kPut, "h", Value(bytes)), Of(Op::kPut, "h", "small")});
    EXPECT_EQ(SeparateKeys(), "bdg");
    EXPECT_TRUE(RowsOf(*state_) == RowsOf(table_));
  }
}

TEST_F(LargeValuesTest, ASmallChangeIsOneRow) {
  Upgrade();
  Apply({Of(Op::kPut, "b", Value(5000))});
  Overlay overlay;
  overlay.Put("ka", std::string(10, '\0'));
  overlay.Erase("kc");
  overlay.ApplyPending();
  std::string keys;
  const RowSink note = [&keys](std::string_view key, auto /*value*/, bool /*merges*/) {
    keys += key;
    return rocksdb::Status::OK();
  };
  WithDatabase([&](rocksdb::DB* db) { EXPECT_TRUE(EncodeOverlay(db, overlay, note).ok()); });
  EXPECT_EQ(keys, "kakc");
}

TEST_F(LargeValuesTest, CountsKeyListsWeightsAndDeletesReadNoLargeValue) {
  constexpr std::size_t kBytes = 1'000'000;
  Upgrade();
  for (char key = '1'; key <= '9'; ++key) {
    Apply({Of(Op::kPut, {key}, Value(kBytes))});
  }
  ASSERT_TRUE(state_->Flush().ok());
  Open();
  std::uint64_t& read = rocksdb::get_iostats_context()->bytes_read;
  read = 0;
  const auto snapshot = state_->Snapshot();
  const kv::RewoundTable rewound(snapshot.get(), {});
  for (const api::RangeCall& range : {api::RangeCall{.keys_only = true},
                                      {.count_only = true},
                                      {.from = "1", .to = api::KeyAfter("1"), .keys_only = true}}) {
    const api::RangePart right = kv::ReadRange(model_, range);
    for (const auto& part : {kv::ReadRange(*machine_, range), kv::ReadRange(rewound, {}, range)}) {
      EXPECT_EQ(std::tie(part.entries, part.count, part.next),
                std::tie(right.entries, right.count, right.next));
    }
  }
  EXPECT_EQ(kv::ReadRange(*machine_, {.count_only = true, .counts_rest = true}).count, 9U);
  EXPECT_EQ(machine_->store().ApproximateSize("2"), model_.store().ApproximateSize("2"));

  StateWeight weight(state_.get());
  while (!weight.ScanOverlays() || !weight.ScanDatabase()) {
  }
  std::uint64_t expected = 0;
  for (const auto& [key, row] : RowsOf(table_)) {
    expected += key.starts_with('e') ? 0 : 13 + key.size() + row.size();
  }
  EXPECT_EQ(weight.bytes(), expected);
  EXPECT_EQ(weight.keys(), 9U);

  // The get exceeds the limit of bytes, so its result depends on the sizes of the values.
  Apply({Txn({.then = {api::TxnGet{.keys = {"1", ""}, .keys_only = true},
                       api::TxnDelete{.keys = {"4", ""}}}})});
  EXPECT_TRUE(machine_->ResultOf(1, sequence_) == model_.ResultOf(1, sequence_));
  Apply({Of(Op::kDel, "3", "")});
  EXPECT_LT(read, kBytes / 4);
  EXPECT_EQ(All(rewound).size(), 9U);
  EXPECT_GE(read, 9 * kBytes);
}

TEST_F(LargeValuesTest, APowerLossDuringTheChangeOfFormatLeavesAWholeBlock) {
  using Disk = ForgetfulFileSystem;
  const TempDirectory dir(MemoryDirectory());
  std::vector<Rows> rows_at(1);
  std::vector<std::pair<Disk::Moment, Slot>> moments;
  {
    std::mutex mutex;
    std::atomic<Slot> flushed = 0;
    StateLife life(dir.path());
    life.Open();
    life.disk().BeforeEach([&](const std::string& /*operation*/) {
      const std::lock_guard<std::mutex> lock(mutex);
      const Slot slot = flushed;
      moments.emplace_back(life.disk().Now(), slot);
    });
    machine_.emplace(&life.state(), 10);
    for (const std::size_t bytes : {50'000, 50'000, 5'000, 1}) {
      Apply({MakeVersionRequest(flushed == 0 ? kFourthVersion : kFifthVersion),
             Of(Op::kPut, "a", Value(bytes)), Of(Op::kPut, std::to_string(flushed), Value(5'000))});
      rows_at.push_back(RowsOf(table_));
      ASSERT_TRUE(life.state().Flush().ok());
      ++flushed;
    }
    AwaitRocksDb();
    machine_.reset();
  }
  for (const auto& [moment, flushed] : moments) {
    for (const Disk::Image& image : {moment.After(Disk::Bytes::kLost, Disk::Names::kLost),
                                     moment.After(Disk::Bytes::kTorn, Disk::Names::kKept)}) {
      Restore(image, dir.Sub("state"));
      StateLife life(dir.path(), image);
      ASSERT_NO_FATAL_FAILURE(life.Open());
      const Slot applied = kv::PositionOf(life.state())->applied;
      EXPECT_GE(applied, flushed);
      EXPECT_TRUE(RowsOf(life.state()) == rows_at.at(applied));
    }
  }
}

}  // namespace
}  // namespace cairn::storage
