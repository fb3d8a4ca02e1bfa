#include "storage/state/placed_values.h"

#include <gtest/gtest.h>

#include <random>

#include "api/transaction_format.h"
#include "kv/range.h"
#include "storage/state/state.h"
#include "tests/storage/chains.h"
#include "tests/storage/temp_directory.h"

namespace cairn::storage {
namespace {

/// A state on a ledger, and a table in memory that gets the same blocks.
class PlacedValuesTest : public ::testing::Test {
 protected:
  PlacedValuesTest() { Open(); }

  void Open() {
    state_.reset();
    state_ = State::Open(dir_.path(),
                         {.overlay_bytes = 200'000,
                          .replay_bytes = 1'000'000,
                          .read_bytes = 100'000,
                          .on_damage = [](const Status&) { throw Damaged::kState; },
                          .ledger = ledger_.get(),
                          .places_values = true,
                          .on_ledger_damage = [](const Status&) { throw Damaged::kLedger; }})
                 .value();
    machine_.emplace(state_.get(), 10);
  }
  /// Values begin alike, so that a search meets false beginnings.
  std::string Value(std::size_t bytes) {
    return std::string(40, 'v').append(bytes, static_cast<char>('a' + random_() % 26));
  }
  Request Of(Op op, std::string key, std::string value) {
    ++sequence_;
    return {1, sequence_, sequence_, 0, op, std::move(key), std::move(value)};
  }
  Request Txn(const api::Transaction& txn) { return Of(Op::kTxn, "", api::EncodeTransaction(txn)); }
  BlockPtr Next(std::vector<Request> requests) {
    return chain::Seal(ledger_->head().tip + 1, ledger_->tip_hash(), 0, std::move(requests));
  }
  void Apply(std::vector<Request> requests) {
    const BlockPtr block = Next(std::move(requests));
    ledger_->Commit(Decide(1, {block}));
    machine_->Apply(*block);
    model_.Apply(*block);
  }
  /// The record as the state's files have it.
  std::string Stored(const std::string& key) {
    EXPECT_TRUE(state_->Flush().ok());
    return State::Open(dir_.path(), {.read_only = true}).value()->Get("k" + key).value();
  }
  static std::vector<api::Entry> All(const kv::TableView& table) {
    std::vector<api::Entry> entries;
    kv::ScanEntries(table, "", "", [&entries](const kv::EntryView& entry) {
      entries.push_back(entry.Copy());
      return true;
    });
    return entries;
  }
  enum class Damaged : std::uint8_t { kNothing, kState, kLedger };
  Damaged ReadFinds(const std::string& key) {
    try {
      EXPECT_EQ(machine_->Get(key), model_.Get(key));
    } catch (const Damaged damaged) {
      return damaged;
    }
    return Damaged::kNothing;
  }

  const TempDirectory dir_;
  const std::unique_ptr<Ledger> ledger_ = Ledger::Open(dir_.path(), Genesis(), Ours()).value();
  std::unique_ptr<State> state_;
  std::optional<kv::StateMachine> machine_;
  kv::MemoryTable table_;
  kv::StateMachine model_{&table_, 10};
  std::mt19937_64 random_{1};
  Sequence sequence_ = 0;
};

TEST_F(PlacedValuesTest, LargeValuesOfPutsAndTransactionsAreWrittenOnce) {
  Apply({Of(Op::kPut, "a", Value(50'000)), Of(Op::kPut, "small", "1"),
         Txn({.compares = {api::RevisionIs("a", 0)},
              .then = {api::TxnPut{.key = "b", .value = Value(5'000)}},
              .otherwise = {api::TxnPut{.key = "b", .value = Value(6'000)},
                            api::TxnPut{.key = "c", .value = Value(7'000)}}})});
  for (const char* key : {"a", "b", "c"}) {
    EXPECT_LT(Stored(key).size(), 40U) << key;
    EXPECT_EQ(ReadFinds(key), Damaged::kNothing);
  }
  EXPECT_FALSE(kv::IsPlaced(Stored("small")));
  EXPECT_EQ(machine_->store().SizeOf("a"), model_.store().SizeOf("a"));
}

// The length before a value ends with zeros, too.
TEST_F(PlacedValuesTest, AValueThatBeginsWithZerosIsWrittenOnce) {
  Apply({Of(Op::kPut, "a", std::string(512, '\0') + Value(50'000))});
  EXPECT_LT(Stored("a").size(), 40U);
  EXPECT_EQ(ReadFinds("a"), Damaged::kNothing);
}

TEST_F(PlacedValuesTest, AValueStaysInItsRecordIfTheLedgerHasAnotherBlock) {
  const BlockPtr block = Next({Of(Op::kPut, "a", Value(50'000))});
  ledger_->Commit(Decide(1, {Next({Of(Op::kPut, "a", Value(60'000))})}));
  machine_->Apply(*block);
  EXPECT_GT(Stored("a").size(), 50'000U);
}

// R11: where a node keeps a value changes nothing that it reads.
TEST_F(PlacedValuesTest, TheStateReadsLikeATableWithoutPlaces) {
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
      Apply({request(), request(), request()});
      const std::string one = key();
      ASSERT_TRUE(machine_->Get(one) == model_.Get(one));
      ASSERT_TRUE(machine_->store().GetLatest(one) == model_.store().GetLatest(one));
      ASSERT_TRUE(All(*state_) == All(table_));
    }
    ASSERT_TRUE(All(*snapshot) == then);
    snapshot.reset();
    ASSERT_TRUE(state_->Flush().ok());
    Open();
  }
}

TEST_F(PlacedValuesTest, APartOfARangeEndsWhereItWouldWithTheValues) {
  Apply({Of(Op::kPut, "a", Value(300'000)), Of(Op::kPut, "b", Value(300'000))});
  EXPECT_EQ(kv::ReadRange(*machine_, {.keys_only = true}).next, "b");
}

// A lease may have gigabytes of values, and it ends in one turn.
TEST_F(PlacedValuesTest, ADeleteAndTheEndOfALeaseLoadNoValue) {
  Apply({Of(Op::kLease, "", api::EncodeGrant({.id = 7, .seconds = 10})),
         Of(Op::kPut, "a", Value(50'000)),
         Txn({.then = {api::TxnPut{.key = "b", .value = Value(50'000), .lease = 7}}})});
  ASSERT_EQ(All(*state_).size(), 2U);
  Apply({Of(Op::kDel, "a", ""), Of(Op::kRevoke, "", api::EncodeRevoke({7}))});
  EXPECT_TRUE(All(*state_).empty());
  EXPECT_LT(state_->loaded_bytes(), 50'000U);
}

TEST_F(PlacedValuesTest, ATransactionLoadsNoValueThatItDoesNotNeed) {
  Apply({Of(Op::kPut, "a", Value(50'000)), Of(Op::kPut, "b", Value(50'000))});
  std::filesystem::remove(dir_.Sub("ledger/000001.blocks"));
  Apply({Txn(
      {.compares = {api::RevisionIs("a", 2)},
       .then = {api::TxnGet{.keys = {"", ""}, .keys_only = true},
                api::TxnPut{.key = "a", .keep_lease = true}, api::TxnDelete{.keys = {"b", ""}}}})});
  EXPECT_TRUE(All(*state_) == All(table_));
}

// R11: a transaction has the same outcome and results wherever a node keeps the values.
TEST_F(PlacedValuesTest, PlacedValuesCountTowardsTheLimitsOfATransaction) {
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

TEST_F(PlacedValuesTest, ACrashCostsTheReplayOfFewValues) {
  for (int block = 0; block < 20; ++block) {
    Apply({Of(Op::kPut, "a", Value(500'000))});
  }
  Open();
  EXPECT_GE(machine_->applied(), 14U);
}

TEST_F(PlacedValuesTest, AValueThatHasRottedIsNeverServed) {
  Apply({Of(Op::kPut, "a", Value(50'000)), Of(Op::kPut, "b", Value(50'000))});
  FlipBit(dir_.Sub("ledger/000001.blocks"), 25'000);
  EXPECT_EQ(ReadFinds("a"), Damaged::kLedger);
  EXPECT_THROW(All(*state_), Damaged);
  EXPECT_EQ(kv::ReadRange(*state_->Snapshot(), {}, {.count_only = true}).count, 2U)
      << "it reads no value";
  EXPECT_EQ(kv::ReadRange(*machine_, {.keys_only = true}).entries,
            kv::ReadRange(model_, {.keys_only = true}).entries);
  EXPECT_EQ(ReadFinds("b"), Damaged::kNothing);
  Apply({Of(Op::kPut, "a", "new")});
  EXPECT_EQ(ReadFinds("a"), Damaged::kNothing) << "a value that was replaced is not read";
  std::filesystem::remove(dir_.Sub("ledger/000001.blocks"));
  EXPECT_EQ(ReadFinds("b"), Damaged::kLedger);
}

TEST_F(PlacedValuesTest, AWrongPlaceInASoundBlockIsDamageOfTheState) {
  Apply({Of(Op::kPut, "a", Value(50'000))});
  const std::string record = Stored("a");
  for (std::size_t at = record.size() - 16; at < record.size(); ++at) {
    std::string wrong = record;
    ++wrong[at];
    state_->Put("ka", wrong);
    EXPECT_EQ(ReadFinds("a"), Damaged::kState) << at;
  }
}

TEST_F(PlacedValuesTest, ARangeLoadsOnlyTheValuesThatItReturns) {
  Apply({Of(Op::kPut, "b", Value(50'000))});
  FlipBit(dir_.Sub("ledger/000001.blocks"), 25'000);  // A load of b is noticed.
  Apply({Of(Op::kPut, "a", Value(50'000)), Of(Op::kPut, "c", Value(50'000)),
         Of(Op::kPut, "d", "small"), Of(Op::kPut, "e", Value(50'000))});
  const auto snapshot = state_->Snapshot();
  for (const api::RangeCall& call :
       {api::RangeCall{.limit = 1}, {.limit = 1, .counts_rest = true}, {.filter = {.least = 3}}}) {
    const api::RangePart expected = kv::ReadRange(model_, call);
    EXPECT_TRUE(kv::ReadRange(*machine_, call).entries == expected.entries);
    EXPECT_TRUE(kv::ReadRange(*snapshot, {}, call).entries == expected.entries);
    EXPECT_EQ(kv::ReadRange(*machine_, call).count, expected.count);
  }
  EXPECT_THROW((void)kv::ReadRange(*machine_, {.limit = 2}), Damaged);
}

}  // namespace
}  // namespace cairn::storage
