// A long delete in the state on disk (core/kv/state_machine.h).

#include <gtest/gtest.h>

#include <map>
#include <string>

#include "api/transaction_format.h"
#include "core/chain/block_format.h"
#include "core/kv/state_machine.h"
#include "storage/state/state.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

class StatePausesTest : public ::testing::Test {
 protected:
  StatePausesTest() {
    Open();
    Add({MakeVersionRequest(kSecondVersion), Next(Op::kLease, api::EncodeGrant({7, 5}))});
  }

  void Open() {
    machine_.reset();
    state_.reset();
    state_ = State::Open(directory_.path(), {.overlay_bytes = 64 << 10}).value();
    machine_ = std::make_unique<kv::StateMachine>(state_.get(), 10);
  }
  Request Next(Op op, const std::string& value) {
    ++sequence_;
    return {1, sequence_, sequence_, 0, op, {}, value};
  }
  Request Delete(const std::string& from, const std::string& to) {
    return Next(Op::kTxn, api::EncodeTransaction({.then = {api::TxnDelete{{from, to}}}}));
  }
  /// The model applies the block as a whole.
  BlockPtr Seal(std::vector<Request> requests) {
    BlockPtr block =
        chain::Seal(model_.applied() + 1, model_.applied_hash(), 1, std::move(requests));
    model_.Apply(*block);
    return block;
  }
  void Finish(const BlockPtr& block) {
    for (kv::KeyBudget budget(700); !machine_->Apply(block, &budget);) {
      budget = kv::KeyBudget(700);
    }
  }
  void Add(std::vector<Request> requests) { Finish(Seal(std::move(requests))); }
  /// Puts each `step`-th of the keys from k10000 to k15999.
  void Fill(int step, api::LeaseId lease) {
    for (int key = 10'000; key < 16'000;) {
      api::Transaction puts;
      for (; key < 16'000 && puts.then.size() < 100; key += step) {
        puts.then.emplace_back(api::TxnPut{"k" + std::to_string(key), "v", lease});
      }
      Add({Next(Op::kTxn, api::EncodeTransaction(puts))});
    }
  }
  /// The rows, with the entries of the store in their merged form.
  static std::map<std::string, std::string> Rows(const kv::Table& table) {
    std::map<std::string, std::string> rows;
    table.Scan("", "", [&](std::string_view key, std::string_view value) {
      rows.emplace(key, key.front() == kv::kEntryPrefix ? value.substr(1) : value);
      return true;
    });
    return rows;
  }

  const TempDirectory directory_;
  std::unique_ptr<State> state_;
  std::unique_ptr<kv::StateMachine> machine_;
  kv::MemoryTable table_;
  kv::StateMachine model_{&table_, 10};
  Sequence sequence_ = 0;
};

TEST_F(StatePausesTest, DeletesOverErasedEntriesAndFilesGiveTheTableOfAReplay) {
  Fill(1, 7);
  Add({Delete("k11000", "k14500")});
  ASSERT_TRUE(state_->Flush().ok());
  Open();  // It knows no gaps.
  Fill(50, 0);
  Add({Delete("k10500", "k15000")});
  Fill(20, 7);
  Add({Next(Op::kRevoke, api::EncodeRevoke({7, 0}))});
  EXPECT_TRUE(Rows(*state_) == Rows(table_));
  Add({Delete("k", "")});
  EXPECT_TRUE(Rows(*state_) == Rows(table_));
}

TEST_F(StatePausesTest, AStopInAPauseWritesNoHalfBlock) {
  Fill(1, 0);
  ASSERT_TRUE(state_->Flush().ok());
  const auto before = Rows(table_);
  const BlockPtr block = Seal({Delete("k", "l")});
  kv::KeyBudget budget(5'000);
  ASSERT_FALSE(machine_->Apply(block, &budget).has_value());
  ASSERT_TRUE(state_->Flush().ok());
  Open();
  EXPECT_TRUE(Rows(*state_) == before);
  Finish(block);
  EXPECT_TRUE(Rows(*state_) == Rows(table_));
}

}  // namespace
}  // namespace cairn::storage
