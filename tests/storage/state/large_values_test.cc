// Large values in the state, which keeps them in the blob files of RocksDB.

#include <gtest/gtest.h>

#include <random>

#include "api/transaction_format.h"
#include "kv/range.h"
#include "kv/state_machine.h"
#include "storage/files/files.h"
#include "storage/state/state.h"
#include "tests/storage/await_rocksdb.h"
#include "tests/storage/chains.h"
#include "tests/storage/temp_directory.h"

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
    return std::string(bytes, static_cast<char>('a' + random_() % 26));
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

TEST_F(LargeValuesTest, ACrashCostsTheReplayOfFewValues) {
  for (int block = 0; block < 20; ++block) {
    Apply({Of(Op::kPut, "a", Value(500'000))});
  }
  Open();
  EXPECT_GE(machine_->applied(), 14U);
}

TEST_F(LargeValuesTest, AValueThatHasRottedIsNeverServed) {
  Apply({Of(Op::kPut, "a", Value(50'000)), Of(Op::kPut, "b", Value(50'000))});
  ASSERT_TRUE(state_->Flush().ok());
  AwaitRocksDb();
  FlipBit(dir_.Sub("state/" + ListFiles(dir_.Sub("state"), ".blob")->at(0)), 25'000);
  Open();
  EXPECT_THROW((void)machine_->Get("a"), Damaged);
  EXPECT_THROW(All(*state_), Damaged);
  EXPECT_EQ(machine_->Get("b"), model_.Get("b"));
}

}  // namespace
}  // namespace cairn::storage
