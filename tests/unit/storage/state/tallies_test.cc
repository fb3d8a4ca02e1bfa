#include "storage/state/tallies.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <random>

#include "core/kv/range.h"
#include "rocksdb/perf_context.h"
#include "storage/state/state.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

/// A state, and a table in memory that gets the same changes and has no tallies.
class TalliesTest : public ::testing::Test {
 protected:
  TalliesTest() { Open(true); }

  void Open(bool writes_tallies) {
    state_.reset();
    state_ = State::Open(dir_.path(), {.overlay_bytes = 300'000, .writes_tallies = writes_tallies})
                 .value();
  }
  static std::string Key(std::size_t number) { return std::to_string(100'000 + number); }
  /// One block that puts values of that size, or else erases the keys.
  void Change(std::size_t first, std::size_t count, std::optional<std::size_t> bytes) {
    ++revision_;
    const std::string value(bytes.value_or(0), 'v');
    for (kv::Table* table : std::initializer_list<kv::Table*>{state_.get(), &model_}) {
      for (std::size_t i = first; i < first + count; ++i) {
        bytes ? kv::Store(table).Put(Key(i), value, 0, {revision_, revision_})
              : table->Erase(kv::kEntryPrefix + Key(i));
      }
      table->EndBlock();
    }
  }
  void Write(std::size_t first, std::size_t count, std::optional<std::size_t> bytes) {
    Change(first, count, bytes);
    ASSERT_TRUE(state_->Flush().ok());
  }
  /// The count of each part, and where the next one begins.
  static auto Parts(const kv::TableView& table, api::RangeCall range = {}) {
    range.count_only = true;
    std::vector<std::pair<std::uint64_t, std::string>> parts;
    do {
      const api::RangePart part = kv::ReadRange(table, {}, range);
      parts.emplace_back(part.count, part.next);
      range.from = part.next;
    } while (!range.from.empty());
    return parts;
  }
  static std::size_t Skipped(const kv::TableView& table) {
    std::size_t skipped = 0;
    const auto take = [&skipped](const kv::Tally& tally) {
      skipped += tally.entries;
      return true;
    };
    (void)kv::ScanSomeEntries(table, "", "", [](const kv::EntryView&) { return true; },
                              {.take = take});
    return skipped;
  }

  const TempDirectory dir_;
  std::unique_ptr<State> state_;
  kv::MemoryTable model_;
  Revision revision_ = 0;
};

TEST_F(TalliesTest, ACountSkipsMostKeysThatWereWrittenInOrder) {
  Write(0, 10'000, 1);
  Write(10'000, 10'000, 300);
  Open(true);
  Change(5'000, 1, std::nullopt);
  EXPECT_GT(Skipped(*state_), 19'000U);
  EXPECT_GT(Skipped(*state_->Snapshot()), 19'000U);
  EXPECT_EQ(Parts(*state_), Parts(model_));
}

TEST_F(TalliesTest, ChangesAndEndsAtTheEdgesOfAStretchCount) {
  Write(0, 2'000, 1);
  for (const std::size_t edge : {511U, 512U, 513U}) {
    EXPECT_EQ(Parts(*state_, {.to = Key(edge)}).front().first, edge);
    EXPECT_EQ(Parts(*state_, {.limit = edge}).front().first, edge);
  }
  for (const std::size_t edge : {767U, 1'024U}) {
    Change(edge, 1, std::nullopt);
    EXPECT_EQ(Parts(*state_), Parts(model_));
    Write(edge, 1, 1);
    EXPECT_EQ(Parts(*state_), Parts(model_));
  }
}

TEST_F(TalliesTest, AFileOfAnOlderProgramMayChangeAnyKey) {
  Write(0, 2'000, 1);
  Open(false);
  Write(1'000, 10, std::nullopt);
  Open(true);
  EXPECT_EQ(Parts(*state_), Parts(model_));
}

TEST_F(TalliesTest, PartsAreThoseOfAScanWhileFilesAreWrittenAndMergedBesideASnapshot) {
  constexpr std::size_t kKeys = 6'000;
  std::mt19937_64 random(1);
  std::unique_ptr<const kv::TableView> snapshot;
  kv::MemoryTable then;
  std::size_t skipped = 0;
  for (int round = 0; round < 90; ++round) {
    if (round % 15 == 0) {
      snapshot = state_->Snapshot();
      then = model_;
    }
    const std::size_t bytes = round % 20 == 7 ? 5'000 : random() % 600;
    const std::size_t count = 1 + random() % (round % 2 == 0 ? 1'200 : 200);
    const std::size_t first = random() % kKeys;
    Change(first, count, random() % 4 == 0 ? std::nullopt : std::optional(bytes));
    ASSERT_TRUE(random() % 2 == 0 || state_->Flush().ok());
    const api::RangeCall some = {
        .from = Key(first / 2), .to = Key(random() % kKeys), .limit = random() % kKeys};
    ASSERT_EQ(Parts(*state_), Parts(model_)) << round;
    ASSERT_EQ(Parts(*state_, some), Parts(model_, some)) << round;
    ASSERT_EQ(Parts(*snapshot), Parts(then)) << round;
    skipped += Skipped(*state_);
  }
  EXPECT_GT(skipped, kKeys);
}

TEST_F(TalliesTest, PartsThatEndAtDeletedKeysMissNothing) {
  constexpr std::size_t kKeys = 1'500;
  const auto keys_of = [](const kv::TableView& table, api::RangeCall range, std::size_t erased) {
    std::pair<std::vector<api::Entry>, std::uint64_t> all;
    do {
      const api::RangePart part = kv::ReadRange(table, {}, range, {.tombstones = erased});
      all.first.insert(all.first.end(), part.entries.begin(), part.entries.end());
      all.second += part.count;
      EXPECT_TRUE(part.next.empty() || part.next > range.from);
      range.from = part.next > range.from ? part.next : "";
    } while (!range.from.empty());
    return all;
  };
  std::mt19937_64 random(2);
  std::unique_ptr<const kv::TableView> snapshot;
  kv::MemoryTable then;
  for (int round = 0; round < 40; ++round) {
    if (round % 10 == 1) {
      snapshot = state_->Snapshot();
      then = model_;
    }
    Change(random() % kKeys, 1 + random() % 600, round % 2 == 1 ? std::nullopt : std::optional(1));
    ASSERT_TRUE(random() % 2 == 0 || state_->Flush().ok());
    const api::RangeCall range{.count_only = round % 3 == 0};
    const std::size_t erased = 30 + random() % 50;
    ASSERT_EQ(keys_of(*state_, range, erased), keys_of(model_, range, 0)) << round;
    ASSERT_TRUE(!snapshot || keys_of(*snapshot, range, erased) == keys_of(then, range, 0)) << round;
  }
}

TEST_F(TalliesTest, KeysThatReturnOverDeletedOnesAreReadManyAtATime) {
  Change(0, 4'000, 1);
  Write(0, 4'000, std::nullopt);  // RocksDB gets only the deletions.
  Change(0, 4'000, 1);
  api::RangeCall range;
  std::size_t keys = 0;
  int parts = 0;
  do {
    ASSERT_LT(++parts, 100) << "a part passes 200 deletions";
    const api::RangePart part = kv::ReadRange(*state_, {}, range, {.tombstones = 200});
    keys += part.entries.size();
    range.from = part.next;
  } while (!range.from.empty());
  EXPECT_EQ(keys, 4'000U);
}

TEST_F(TalliesTest, DeletedKeysAreNotTakenForMoreByWhoAsksForOneMore) {
  Write(0, 500, 1);
  Write(2, 498, std::nullopt);
  const kv::PartLimits few{.tombstones = 50};
  const api::RangePart part = kv::ReadRange(*state_, {}, {.limit = 3}, few);
  EXPECT_EQ(part.count, 1U);
  EXPECT_EQ(part.next, Key(1));
  EXPECT_EQ(kv::ReadRange(*state_, {}, {.from = Key(1), .limit = 2}, few).next, "");
}

TEST_F(TalliesTest, ARottenTallyIsDamage) {
  Write(0, 2'000, 1);
  state_.reset();
  const std::string stretch_end = Writer().String(kv::kEntryPrefix + Key(511)).U64(256).Take();
  for (const auto& entry : std::filesystem::directory_iterator(dir_.path() + "/state")) {
    std::fstream file(entry.path());
    const std::size_t at = std::string(std::istreambuf_iterator<char>(file), {}).find(stretch_end);
    if (at != std::string::npos) {
      file.seekp(static_cast<std::streamoff>(at + stretch_end.size() - 1)).put(1);
    }
  }
  EXPECT_EQ(State::Open(dir_.path(), {.writes_tallies = true}).status().code(), Code::kIntegrity);
}

TEST_F(TalliesTest, TheKeyBehindManyDeletedOnesIsFoundInBoundedSteps) {
  Write(0, 20'000, 1);
  Write(1, 19'998, std::nullopt);
  const kv::StateMachine machine(state_.get(), 10);
  const api::RangeCall one_more{.from = Key(0), .limit = 2};
  const kv::PartLimits few{.tombstones = 1'000};
  int steps = 1;
  while (!kv::PrepareRange(machine, one_more, few)) {
    ASSERT_LT(++steps, 45) << "a step passes 1,024 records: a put and a deletion for each key";
  }
  EXPECT_GE(steps, 8);
  const rocksdb::PerfContext& counters = *rocksdb::get_perf_context();
  const std::uint64_t before = counters.internal_delete_skipped_count;
  EXPECT_EQ(kv::ReadRange(machine, one_more, few).entries.at(1).key, Key(19'999));
  EXPECT_LT(counters.internal_delete_skipped_count - before, 3'000U);
}

TEST_F(TalliesTest, TheRestIsCountedWithoutMostOfItsLargeValues) {
  constexpr std::size_t kKeys = 3'000;
  constexpr std::size_t kBytes = 5'000;
  Write(0, kKeys, kBytes);
  const rocksdb::PerfContext& counters = *rocksdb::get_perf_context();
  const std::uint64_t before = counters.blob_read_count;
  api::RangeCall range{.count_only = true, .counts_rest = true};
  std::uint64_t count = 0;
  do {
    const api::RangePart part = kv::ReadRange(*state_, {}, range);
    count += part.count;
    range.from = part.next;
  } while (!range.from.empty());
  EXPECT_EQ(count, kKeys);
  EXPECT_LT(counters.blob_read_count - before, kKeys / 4);
}

TEST_F(TalliesTest, TheRestIsCountedAlikeWithTallies) {
  Write(0, 20'000, 1);
  const api::RangePart part = kv::ReadRange(*state_, {}, {.limit = 30, .counts_rest = true});
  EXPECT_EQ(part.entries, kv::ReadRange(model_, {}, {.limit = 30}).entries);
  EXPECT_EQ(part.next, Key(part.count));
  EXPECT_GT(part.count, kMaxRangeEntries);
}

}  // namespace
}  // namespace cairn::storage
