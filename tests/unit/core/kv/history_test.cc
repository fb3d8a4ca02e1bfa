#include "core/kv/history.h"

#include <gtest/gtest.h>

#include <map>
#include <vector>

#include "core/chain/block_format.h"
#include "core/kv/range.h"
#include "tests/unit/core/kv/random_requests.h"
#include "tests/unit/core/kv/store_model.h"

namespace cairn::kv {
namespace {

using Entries = std::vector<Entry>;

/// A chain of random requests, its state and index, and what the store held at each revision.
class HistoryTest : public ::testing::Test {
 protected:
  explicit HistoryTest(std::size_t piece_keys = kMaxChunkKeys)
      : machine_(&table_, 10, kSessionRest, piece_keys) {}

  void Build(std::uint64_t seed, int blocks) {
    RandomRequests random(seed);
    random.compactions = false;
    Sequence sequence = 0;
    past_[1] = {};
    for (int i = 0; i < blocks; ++i) {
      std::vector<Request> requests;
      for (std::uint64_t left = 1 + random.Below(4); left > 0; --left) {
        requests.push_back(random.Next());
        requests.back().client = 1;
        requests.back().sequence = requests.back().first_open = ++sequence;
        if (random.Below(8) == 0) {
          requests.push_back(requests.back());  // decided twice
        }
      }
      const BlockPtr block = Add(std::move(requests));
      Sequence last = 0;
      for (const Request& request : block->requests) {
        if (request.sequence != last) {
          model_.Apply(request, block->slot());
          past_[model_.revision()] = model_.entries();
        }
        last = request.sequence;
      }
    }
  }

  BlockPtr Add(std::vector<Request> requests) {
    const BlockPtr block = chain::Seal(machine_.applied() + 1, machine_.applied_hash(),
                                       1000 + machine_.applied(), std::move(requests));
    machine_.Apply(*block);
    if (block->slot() <= indexed_) {
      index_.Add(*block, machine_);
    }
    chain_.push_back(block);
    return block;
  }

  Entries ReadAll(api::RangeCall call) {
    Entries all;
    for (;;) {
      const Result<api::RangePart> part = history_.Read(call, limits_);
      EXPECT_TRUE(part.ok());
      EXPECT_LE(part->entries.size(), limits_.entries);
      for (Entry entry : part->entries) {
        entry.time = 0;
        all.push_back(std::move(entry));
      }
      if (call.view == api::View::kAt && !part->next.empty()) {
        call.from = part->next;
      } else if (call.view == api::View::kChanges && part->revision < machine_.revision()) {
        if (std::pair(part->revision, part->change_offset) <=
            std::pair(call.revision, call.change_offset)) {
          ADD_FAILURE() << "the next part begins where this one began";
          return all;
        }
        call.revision = part->revision;
        call.change_offset = part->change_offset;
      } else if (call.view == api::View::kVersions && part->revision != 0) {
        call.revision = part->revision;
      } else {
        return all;
      }
    }
  }

  /// Reads all changes with their previous entries, and compares those with the changes before them.
  /// Adds to the index only when a part asks for it.
  void ExpectPrevious() {
    api::RangeCall call{.view = api::View::kChanges, .revision = 1, .with_previous = true};
    std::map<std::string, Entry> store;
    while (call.revision < machine_.revision()) {
      const Result<api::RangePart> part = history_.Read(call, limits_);
      if (!part.ok()) {
        ASSERT_EQ(part.status().code(), Code::kUnavailable);
        const Block& block = *chain_.at(index_.slot());
        index_.AddStep(block, machine_);
        continue;
      }
      ASSERT_EQ(part->previous.size(), part->entries.size());
      for (std::size_t i = 0; i < part->entries.size(); ++i) {
        Entry change = part->entries[i];
        ASSERT_EQ(part->previous[i], store[change.key]) << change.revision;
        change.time = 0;
        store[change.key] = change.deleted() ? Entry{} : change;
      }
      ASSERT_GT(std::pair(part->revision, part->change_offset),
                std::pair(call.revision, call.change_offset));
      call.revision = part->revision;
      call.change_offset = part->change_offset;
    }
    std::erase_if(store, [](const auto& one) { return one.second.key.empty(); });
    EXPECT_EQ(store, model_.entries());
  }

  /// The entries and the count of a whole range of the present or the past.
  std::pair<Entries, std::uint64_t> ReadAndCount(api::RangeCall call) {
    std::pair<Entries, std::uint64_t> all;
    do {
      const api::RangePart part = call.view == api::View::kAt ? history_.Read(call, limits_).value()
                                                              : ReadRange(machine_, call, limits_);
      for (Entry entry : part.entries) {
        entry.time = 0;
        all.first.push_back(std::move(entry));
      }
      all.second += part.count;
      call.count_only |= call.limit != 0 && part.entries.size() == call.limit;
      call.limit -= call.limit == 0 ? 0 : part.entries.size();
      call.from = part.next;
    } while (!call.from.empty());
    return all;
  }

  MemoryTable table_;
  MemoryTable index_table_;
  StateMachine machine_;
  VersionIndex index_{&index_table_};
  std::vector<BlockPtr> chain_;
  History history_{&machine_, &index_, [this](Slot slot) { return chain_.at(slot - 1); }};
  Slot indexed_ = ~Slot{0};  // the index lacks later blocks
  PartLimits limits_;
  StoreModel model_;
  std::map<Revision, std::map<std::string, Entry>> past_;
};

TEST_F(HistoryTest, TheUndoLogGivesTheSameChangesAndPreviousValues) {
  machine_.SetUndoLimit(std::size_t{1} << 20);
  indexed_ = 0;
  Build(13, 300);
  // Without the log, these limits make the history ask for the index.
  limits_ = {.entries = 2, .blocks = 1, .block_bytes = 40'000, .cache_bytes = 0};
  ExpectPrevious();
  EXPECT_EQ(index_.slot(), 0U) << "the index was needed";
}

TEST_F(HistoryTest, TheStoreIsAtEachRevisionAsItWas) {
  Build(1, 300);
  EXPECT_EQ(machine_.revision(), model_.revision());
  for (const auto& [revision, entries] : past_) {
    Entries expected;
    for (const auto& [key, entry] : entries) {
      expected.push_back(entry);
    }
    ASSERT_EQ(ReadAll({.view = api::View::kAt, .revision = revision}), expected) << revision;
  }
  EXPECT_EQ(
      history_.Read({.view = api::View::kAt, .revision = machine_.revision() + 1}).status().code(),
      Code::kFutureRevision);
}

TEST_F(HistoryTest, ThePastIsTheSameWhicheverLimitEndsItsParts) {
  Build(9, 300);
  for (const auto limit : {&PartLimits::entries, &PartLimits::bytes, &PartLimits::blocks,
                           &PartLimits::block_bytes, &PartLimits::versions}) {
    for (Revision revision = 1; revision <= machine_.revision(); revision += 37) {
      for (const api::RangeCall& call :
           {api::RangeCall{.view = api::View::kAt, .revision = revision},
            {.from = "u", .view = api::View::kVersions, .revision = revision},
            {.to = "v", .view = api::View::kChanges, .revision = revision}}) {
        limits_ = {};
        const Entries whole = ReadAll(call);
        limits_.cache_bytes = 0;
        limits_.*limit = 1 + revision % 3;
        ASSERT_EQ(ReadAll(call), whole) << revision;
      }
    }
  }
}

TEST_F(HistoryTest, DeletedKeysDoNotMakeAPartLongerThanClientsAccept) {
  std::vector<Request> puts;
  for (Sequence i = 1; i <= kMaxRangeEntries + 1; ++i) {
    puts.push_back({1, i, i, 0, Op::kPut, "k" + std::to_string(10'000 + i), "v"});
  }
  Add(puts);
  const Revision before = machine_.revision();
  Add({{2, 1, 1, 0, Op::kDel, "k10001", {}}});
  EXPECT_EQ(ReadAll({.view = api::View::kAt, .revision = before}).size(), puts.size());
}

TEST_F(HistoryTest, APastThatWasCompactedIsReadByThoseOnlyWhoHadBegun) {
  Build(5, 100);
  const Revision first = machine_.revision() / 2;
  const Entries versions = ReadAll({.from = "u", .view = api::View::kVersions});
  Request compact;
  compact.client = compact.sequence = 2;
  compact.op = Op::kCompact;
  compact.value = api::EncodeCompaction(first);
  Add({compact});
  const auto code = [&](api::RangeCall call) { return history_.Read(call).status().code(); };
  EXPECT_EQ(code({.view = api::View::kAt, .revision = first - 1}), Code::kCompacted);
  EXPECT_EQ(code({.view = api::View::kAt, .revision = first}), Code::kOk);
  EXPECT_EQ(code({.view = api::View::kAt, .revision = first - 1, .is_continuation = true}),
            Code::kOk);
  EXPECT_EQ(code({.view = api::View::kChanges, .revision = first - 2}), Code::kCompacted);
  EXPECT_EQ(code({.view = api::View::kChanges, .revision = first - 2, .is_continuation = true}),
            Code::kOk);
  const auto changes = history_.Read({.view = api::View::kChanges, .revision = first - 1});
  EXPECT_EQ(changes.value().entries.at(0).revision, first) << "not even a deletion is missing";

  Entries left;
  for (const Entry& version : versions) {
    if (version.revision > first || !version.deleted()) {
      left.push_back(version);
    }
    if (version.revision <= first) {
      break;
    }
  }
  EXPECT_EQ(ReadAll({.from = "u", .view = api::View::kVersions}), left);
  EXPECT_LT(left.size(), versions.size());
}

TEST_F(HistoryTest, TheChangesSinceARevisionLeadToThePresent) {
  Build(2, 300);
  for (const auto& [revision, entries] : past_) {
    std::map<std::string, Entry> replayed = entries;
    Revision last = revision;
    for (const Entry& change : ReadAll({.view = api::View::kChanges, .revision = revision})) {
      ASSERT_GE(change.revision, last);
      last = change.revision;
      change.deleted() ? (void)replayed.erase(change.key)
                       : (void)replayed.insert_or_assign(change.key, change);
    }
    ASSERT_EQ(replayed, model_.entries()) << revision;
  }
}

TEST_F(HistoryTest, AKeyHasAllItsVersionsNewestFirst) {
  Build(3, 300);
  const Entries versions = ReadAll({.from = "u", .view = api::View::kVersions});
  ASSERT_GT(versions.size(), 50U);
  Revision last = machine_.revision() + 1;
  for (const Entry& version : versions) {
    ASSERT_LT(version.revision, last);
    last = version.revision;
    const auto& then = past_.at(version.revision);
    ASSERT_EQ(then.contains("u"), !version.deleted());
    if (!version.deleted()) {
      EXPECT_EQ(then.at("u"), version);
    }
  }
}

TEST_F(HistoryTest, ARangeOfChangesHasItsOwnKeysOnly) {
  Build(4, 50);
  for (const Entry& change :
       ReadAll({.from = "v", .to = "x", .view = api::View::kChanges, .revision = 1})) {
    EXPECT_TRUE(change.key == "v" || change.key == "w") << change.key;
  }
}

TEST_F(HistoryTest, ARevisionThatIsTooLargeForAPartGoesOnInTheNextOne) {
  Request request;
  request.client = request.sequence = request.first_open = 1;
  request.op = Op::kTxn;
  api::Transaction puts;
  std::vector<std::string> keys;
  for (int i = 0; i < 100; ++i) {
    keys.push_back("k" + std::to_string(100 + i));
    puts.then.emplace_back(api::TxnPut{.key = keys.back(), .value = std::string(9'000, 'v')});
  }
  request.value = api::EncodeTransaction(puts);
  Add({request});
  const api::RangeCall changes{.view = api::View::kChanges, .revision = 1};
  ASSERT_LT(history_.Read(changes)->entries.size(), keys.size());
  std::vector<std::string> seen;
  for (const Entry& change : ReadAll(changes)) {
    seen.push_back(change.key);
  }
  EXPECT_EQ(seen, keys);
}

// The node that has sent the changes so far was ahead of this one.
TEST_F(HistoryTest, AStateThatIsBehindTheCallerKeepsHisPlace) {
  Build(6, 5);
  const Result<api::RangePart> part = history_.Read(
      {.view = api::View::kChanges, .revision = machine_.revision(), .change_offset = 7});
  EXPECT_TRUE(part->entries.empty());
  EXPECT_EQ(part->revision, machine_.revision());
  EXPECT_EQ(part->change_offset, 7U);
}

TEST_F(HistoryTest, APartReadsNoMoreOfWhatHasChangedThanOfWhatItShows) {
  constexpr std::size_t kLarge = 100'000;
  Request request;
  request.client = request.first_open = 1;
  request.op = Op::kPut;
  for (const char* value : {"1", "2"}) {
    for (const char* key : {"a", "b", "c", "d", "e", "f"}) {
      ++request.sequence;
      request.key = key;
      request.value = std::string(kLarge, *value);
      Add({request});
    }
  }
  const Revision old = machine_.revision() - 6;
  const Result<api::RangePart> part = history_.Read({.view = api::View::kAt, .revision = old});
  EXPECT_EQ(part->next, "d");
  const Entries all = ReadAll({.view = api::View::kAt, .revision = old});
  ASSERT_EQ(all.size(), 6U);
  EXPECT_EQ(all.back().value, std::string(kLarge, '1'));
}

TEST_F(HistoryTest, TheIndexGoesOnWhereItStood) {
  Build(5, 20);
  const VersionIndex again(&index_table_);
  EXPECT_EQ(again.slot(), index_.slot());
  EXPECT_EQ(again.hash(), machine_.applied_hash());
  EXPECT_EQ(again.revision(), machine_.revision());
  EXPECT_TRUE(VersionIndex::IsSupportedFormat(index_table_));
  index_table_.Put("a", "\x09");
  EXPECT_FALSE(VersionIndex::IsSupportedFormat(index_table_));
}

TEST_F(HistoryTest, RecentChangesNeedNoIndex) {
  indexed_ = 50;
  Build(7, 250);
  for (const std::string from : {"y", "w", ""}) {  // Each finds some ages known, and others not.
    Entries expected = model_.changes();
    std::erase_if(expected, [&from](const Entry& change) { return change.key < from; });
    EXPECT_EQ(ReadAll({.from = from, .view = api::View::kChanges}), expected);
  }
}

TEST_F(HistoryTest, ChangesLongAgoWaitForTheIndexUnlessTheirBlocksWereFollowed) {
  indexed_ = 0;
  Build(8, 1'000);
  EXPECT_EQ(history_.Read({.view = api::View::kChanges}).status().code(), Code::kUnavailable);
  for (Slot slot = 1; slot <= machine_.applied(); ++slot) {
    ASSERT_TRUE(history_.ChangesIn(slot).ok());
  }
  EXPECT_EQ(ReadAll({.view = api::View::kChanges}), model_.changes());
}

TEST_F(HistoryTest, APutBeforeAForgottenDeletionWaitsForTheIndex) {
  indexed_ = 0;
  Add({{1, 1, 1, 0, Op::kPut, "a", "1"}, {1, 2, 2, 0, Op::kDel, "a", {}}});
  const StateMachine restarted(&table_, 10);
  History history(&restarted, &index_, [this](Slot slot) { return chain_.at(slot - 1); });
  EXPECT_EQ(history.Read({.view = api::View::kChanges}).status().code(), Code::kUnavailable);
  index_.Add(*chain_[0], machine_);
  EXPECT_EQ(history.Read({.view = api::View::kChanges})->entries.at(0).version, 1U);
}

TEST_F(HistoryTest, EachChangeHasWhatItReplacedWhicheverLimitEndsItsPart) {
  Build(11, 300);
  ExpectPrevious();
  for (const auto limit :
       {&PartLimits::entries, &PartLimits::bytes, &PartLimits::blocks, &PartLimits::block_bytes}) {
    limits_ = {.cache_bytes = 0};
    limits_.*limit = 3;
    ExpectPrevious();
  }
}

TEST_F(HistoryTest, PreviousValuesInRecentBlocksNeedNoIndex) {
  indexed_ = 0;
  Build(12, 100);
  ExpectPrevious();
  limits_.entries = 2;
  ExpectPrevious();
  EXPECT_EQ(index_.slot(), 0U);
}

TEST_F(HistoryTest, PreviousValuesBeyondTheRecentBlocksComeFromAnIndexThatLags) {
  indexed_ = 0;
  Build(13, 300);
  limits_ = {.entries = 2, .blocks = 1, .block_bytes = 40'000, .cache_bytes = 0};
  ExpectPrevious();
  EXPECT_GT(index_.slot(), 0U);
}

TEST_F(HistoryTest, TheValueWithWhichAKeyWasCreatedNeedsNoIndexHoweverOldItIs) {
  indexed_ = 0;
  Sequence sequence = 0;
  const auto write = [&](Op op, const std::string& key, const std::string& value) {
    ++sequence;
    Add({{1, sequence, sequence, 0, op, key, value}});
  };
  write(Op::kPut, "a", "first of a");
  write(Op::kPut, "b", "first of b");
  for (int i = 0; i < 1'000; ++i) {
    write(Op::kPut, "other", "");
  }
  const Revision before = machine_.revision();
  write(Op::kPut, "a", "second");
  write(Op::kDel, "b", "");
  const Result<api::RangePart> part =
      history_.Read({.view = api::View::kChanges, .revision = before, .with_previous = true});
  EXPECT_EQ(part.value().previous,
            (Entries{{"a", "first of a", 1, 2, 2, 1}, {"b", "first of b", 2, 3, 3, 1}}));
}

TEST_F(HistoryTest, FiltersLimitsAndLeasesChooseAlikeInThePresentAndInThePast) {
  RandomRequests random(14);
  for (Sequence sequence = 1; sequence < 2'000; ++sequence) {
    random.compactions = false;
    Request request = random.Next();
    request.client = 1;
    request.sequence = request.first_open = sequence;
    model_.Apply(request, Add({request})->slot());
    past_[model_.revision()] = model_.entries();
    const Revision at = std::max<Revision>(model_.revision() - random.Below(2), 1);
    if (!past_.contains(at)) {
      continue;
    }
    const auto bound = [&] { return random.Below(3) == 0 && at > 9 ? at - random.Below(9) : 0; };
    const api::RangeCall call{
        .limit = random.Below(3),
        .view = at == model_.revision() ? api::View::kPresent : api::View::kAt,
        .revision = at,
        .filter = {bound(), bound(), bound(), bound()},
        .counts_rest = true,
        .lease = random.Below(2) * random.Below(4)};
    limits_ = {.entries = 1 + random.Below(3), .bytes = 1 + random.Below(20), .lookups = 2};
    std::pair<Entries, std::uint64_t> expected;
    for (const auto& [key, entry] : past_.at(at)) {
      const api::RevisionFilter& filter = call.filter;
      const bool is_out = entry.revision < filter.min_revision ||
                          entry.created < filter.min_created ||
                          (filter.max_revision != 0 && entry.revision > filter.max_revision) ||
                          (filter.max_created != 0 && entry.created > filter.max_created);
      if (call.lease == 0 || call.lease == entry.lease) {
        ++expected.second;
        if (!is_out && (call.limit == 0 || expected.first.size() < call.limit)) {
          expected.first.push_back(entry);
        }
      }
    }
    ASSERT_EQ(ReadAndCount(call), expected) << sequence;
  }
}

/// Eight blocks of conditional updates, and then one block that updates a key of each.
class PlacedValuesOfHistoryTest : public HistoryTest {
 protected:
  PlacedValuesOfHistoryTest() {
    Add({MakeVersionRequest(kSecondVersion)});
    for (int block = 0; block < 8; ++block) {
      std::vector<Request> updates;
      for (int i = 0; i < 32; ++i) {
        updates.push_back(Update(8 * i + block, 'a'));
      }
      Add(updates);
    }
    before_ = machine_.revision();
    std::vector<Request> updates;
    for (int key = 0; key < 60; ++key) {
      updates.push_back(Update(key, 'b'));
    }
    Add(updates);
  }

  Request Update(int key, char letter) {
    const std::string name = std::to_string(key);
    api::Transaction update;
    update.then.emplace_back(api::TxnPut{.key = name, .value = std::string(2'000, letter) + name});
    ++sequence_;
    Request request{1, sequence_, sequence_, 0, Op::kTxn, {}, api::EncodeTransaction(update)};
    request.author.bytes.fill(9);
    return request;
  }
  History::ReadBlock CountedBlocks() {
    return [this](Slot slot) { return ++blocks_, chain_.at(slot - 1); };
  }
  History::ReadPartial Bytes(bool rotten) {
    return [this, rotten](Slot slot, std::size_t offset, std::span<char> bytes) {
      chain_.at(slot - 1)->encoded.copy(bytes.data(), bytes.size(), offset);
      bytes.back() = rotten ? '?' : bytes.back();
      return bytes.size();
    };
  }

  Sequence sequence_ = 0;
  Revision before_ = 0;
  int blocks_ = 0;
};

TEST_F(PlacedValuesOfHistoryTest, OnePartHasAllPreviousValuesAndReadsNoneOfTheirBlocks) {
  History history(&machine_, &index_, CountedBlocks(), Bytes(false));
  const api::RangePart part =
      history.Read({.view = api::View::kChanges, .revision = before_, .with_previous = true})
          .value();
  EXPECT_EQ(blocks_, 1);
  ASSERT_EQ(part.previous.size(), 60U);
  for (std::size_t key = 0; key < 60; ++key) {
    EXPECT_EQ(part.previous[key].value, std::string(2'000, 'a') + std::to_string(key));
    EXPECT_EQ(part.previous[key].version, 1U);
  }
}

TEST_F(PlacedValuesOfHistoryTest, AnOldVersionIsTheSameAsInItsBlockAlsoIfItsBytesAreRotten) {
  const api::RangeCall versions{.from = "7", .view = api::View::kVersions};
  const Entries expected = history_.Read(versions).value().entries;
  ASSERT_EQ(expected.size(), 2U);
  for (const bool rotten : {false, true}) {
    History history(&machine_, &index_, CountedBlocks(), Bytes(rotten));
    EXPECT_EQ(history.Read(versions).value().entries, expected);
    EXPECT_EQ(blocks_, rotten ? 2 : 0);
  }
}

TEST_F(HistoryTest, AnIndexOfFormatTwoIsContinuedInFormatThree) {
  Add({{1, 1, 1, 0, Op::kPut, "a", "short"}});
  std::string position = index_table_.Get("a").value();
  EXPECT_EQ(position.front(), 3);
  position.front() = 2;
  index_table_.Put("a", position);
  ASSERT_TRUE(VersionIndex::IsSupportedFormat(index_table_));
  EXPECT_EQ(VersionIndex(&index_table_).slot(), index_.slot());
  Add({{1, 2, 2, 0, Op::kPut, "a", std::string(5'000, 'a')},
       {1, 3, 3, 0, Op::kPut, "b", std::string(5'000, 'b')}});
  EXPECT_TRUE(index_.Find("a", machine_.revision()).value().location.has_value());
  EXPECT_EQ(index_table_.Get("a").value().front(), 3);
}

/// The parameter: the keys of a piece of effects.
class PiecesTest : public HistoryTest, public ::testing::WithParamInterface<std::size_t> {
 protected:
  PiecesTest() : HistoryTest(GetParam()) { Add({MakeVersionRequest(kSecondVersion)}); }

  void ExpectChanges() {
    for (const auto& [from, to] : {std::pair("w", "x"), {"x", ""}, {"", ""}}) {
      const api::RangeCall call{.from = from, .to = to, .view = api::View::kChanges};
      Entries expected = model_.changes();
      std::erase_if(expected,
                    [&call](const Entry& change) { return !IsInRange(call, change.key); });
      EXPECT_EQ(ReadAll(call), expected);
    }
  }
};

TEST_P(PiecesTest, RecentChangesAndTheirPreviousValuesNeedNoIndex) {
  indexed_ = 0;
  Build(21, 200);
  ExpectChanges();
  ExpectPrevious();
  limits_.entries = 1;
  ExpectChanges();
  ExpectPrevious();
  EXPECT_EQ(index_.slot(), 1U);
}

TEST_P(PiecesTest, ChangesAreTheSameWhicheverLimitEndsTheirParts) {
  indexed_ = 0;
  Build(22, 200);
  limits_ = {.blocks = 2, .block_bytes = 1, .cache_bytes = 0};
  ExpectPrevious();
  while (index_.slot() < machine_.applied()) {
    index_.AddStep(*chain_.at(index_.slot()), machine_);
  }
  for (const auto limit : {&PartLimits::entries, &PartLimits::bytes, &PartLimits::block_bytes}) {
    limits_ = {.cache_bytes = 0};
    limits_.*limit = 1;
    ExpectChanges();
    ExpectPrevious();
  }
}

TEST_P(PiecesTest, AnIndexThatIsOpenedAnewAfterEachPieceHasEveryVersion) {
  Build(23, 200);
  MemoryTable table;
  std::size_t steps = 0;
  for (; VersionIndex(&table).slot() < machine_.applied(); ++steps) {
    VersionIndex index(&table);
    index.AddStep(*chain_.at(index.slot()), machine_);
  }
  EXPECT_GT(steps, machine_.applied());
  EXPECT_TRUE(table == index_table_);
  for (const auto& [revision, entries] : past_) {
    ASSERT_EQ(ReadAll({.view = api::View::kAt, .revision = revision}).size(), entries.size());
  }
  for (const Entry& version : ReadAll({.from = "w", .view = api::View::kVersions})) {
    ASSERT_EQ(past_.at(version.revision).contains("w"), !version.deleted());
  }
}

INSTANTIATE_TEST_SUITE_P(Keys, PiecesTest, ::testing::Values(1, 2));

}  // namespace
}  // namespace cairn::kv
