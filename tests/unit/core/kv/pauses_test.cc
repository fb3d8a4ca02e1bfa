// Deletes and ends of leases of any size, and the pauses of StateMachine::Apply in them.

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/chain/block_format.h"
#include "core/kv/state_machine.h"
#include "tests/unit/core/kv/random_requests.h"
#include "tests/unit/core/kv/store_model.h"

namespace cairn::kv {
namespace {

class ObservedTable final : public MemoryTable {
 public:
  void EndBlock() override { ++blocks; }
  void Scan(std::string_view from, std::string_view to, const Visit& visit) const override {
    is_scanned_ = true;
    MemoryTable::Scan(from, to, visit);
    is_scanned_ = false;
  }
  void Put(std::string_view key, std::string_view value) override {
    EXPECT_FALSE(is_scanned_) << "a scan must not change the table";
    MemoryTable::Put(key, value);
  }

  std::size_t blocks = 0;

 private:
  mutable bool is_scanned_ = false;
};

class PausesTest : public ::testing::Test {
 protected:
  BlockPtr Next(std::vector<Request> requests) {
    for (Request& request : requests) {
      if (request.op != Op::kVersion) {
        request.client = 1;
        request.sequence = request.first_open = ++sequence_;
      }
    }
    return chain::Seal(machine_.applied() + 1, machine_.applied_hash(), 1, std::move(requests));
  }
  static Request Txn(std::vector<api::TxnOperation> operations) {
    return {.op = Op::kTxn, .value = api::EncodeTransaction({.then = std::move(operations)})};
  }
  /// Returns the outcome of the last transaction.
  Outcome Fill(std::size_t keys, api::LeaseId lease = 0, const std::string& prefix = "k") {
    std::vector<Request> requests;
    for (std::size_t key = 0; key < keys;) {
      std::vector<api::TxnOperation> puts;
      for (; key < keys && puts.size() < kMaxTxnOperations; ++key) {
        puts.emplace_back(api::TxnPut{prefix + std::to_string(key), "v", lease});
      }
      requests.push_back(Txn(std::move(puts)));
    }
    return machine_.Apply(*Next(std::move(requests))).back();
  }
  /// Applies the block with this budget in each turn, and counts the turns.
  std::vector<Outcome> InTurns(StateMachine* machine, const BlockPtr& block, std::size_t keys) {
    const Revision before = machine->revision();
    const Revision compacted = machine->compacted();
    for (turns_ = 1;; ++turns_) {
      KeyBudget budget(keys);
      if (auto outcomes = machine->Apply(block, &budget)) {
        return *std::move(outcomes);
      }
      EXPECT_TRUE(machine->paused());
      EXPECT_EQ(machine->applied() + 1, block->slot());
      EXPECT_EQ(std::pair(machine->revision(), machine->compacted()), std::pair(before, compacted));
    }
  }
  void Upgrade() { machine_.Apply(*Next({MakeVersionRequest(kSecondVersion)})); }
  [[nodiscard]] std::size_t Pieces(const BlockPtr& block) const {
    return Changes(*block, machine_.EffectsOf(block->slot())).chunks().size();
  }

  ObservedTable table_;
  StateMachine machine_{&table_, 10};
  Sequence sequence_ = 0;
  std::size_t turns_ = 0;
};

TEST_F(PausesTest, AnyPausesGiveEqualTablesAndTheAnswersOfTheModel) {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    MemoryTable whole_table;
    ObservedTable table;
    const std::size_t piece_keys = 1 + seed % 3;
    StateMachine whole(&whole_table, 10, kSessionRest, piece_keys);
    StateMachine machine(&table, 10, kSessionRest, piece_keys);
    RandomRequests random(seed);
    StoreModel model;
    std::size_t pauses = 0;
    for (Slot slot = 1; slot <= 200; ++slot) {
      std::vector<Request> requests = {random.Next(), random.Next(), random.Next()};
      if (slot == 40) {
        requests[1] = MakeVersionRequest(kSecondVersion);
      }
      const BlockPtr block =
          chain::Seal(slot, whole.applied_hash(), slot, Next(std::move(requests))->requests);
      const std::vector<Outcome> outcomes = InTurns(&machine, block, 1 + random.Below(4) / 3);
      pauses += turns_ - 1;
      ASSERT_EQ(outcomes, whole.Apply(*block));
      ASSERT_TRUE(table == whole_table) << "seed " << seed << ", slot " << slot;
      for (std::size_t i = 0; i < outcomes.size(); ++i) {
        const Request& request = block->requests[i];
        if (request.op == Op::kVersion) {
          continue;
        }
        const StoreModel::Answer expected = model.Apply(request, slot);
        ASSERT_EQ(outcomes[i], (Outcome{expected.code, slot, expected.revision}));
        if (!expected.result.parts.empty()) {
          ASSERT_EQ(api::DecodeResult(machine.ResultOf(1, request.sequence)).value(),
                    expected.result);
        }
      }
    }
    EXPECT_GT(pauses, 0U);
  }
}

TEST_F(PausesTest, ARangeOfAnySizeGoesAtOneRevisionFromTheSecondVersionOn) {
  constexpr std::size_t kKeys = 2 * kMaxChunkKeys + 1;
  const Revision before = Fill(kKeys).revision;
  const Request all = Txn({api::TxnDelete{{"k", "l"}}});
  EXPECT_EQ(machine_.Apply(*Next({all})).at(0).code, Code::kTooLarge);
  Upgrade();
  const BlockPtr block = Next({all});
  const std::size_t blocks = table_.blocks;
  EXPECT_EQ(InTurns(&machine_, block, 1'000).at(0),
            (Outcome{Code::kOk, block->slot(), before + 1}));
  EXPECT_EQ(turns_, 9U);
  EXPECT_EQ(table_.blocks, blocks + 1) << "the table keeps whole blocks";
  EXPECT_EQ(api::DecodeResult(machine_.ResultOf(1, sequence_))->parts.at(0).count, kKeys);
  EXPECT_EQ(Pieces(block), 3U);
  machine_.store().Scan("", "", [](const Entry& left) {
    ADD_FAILURE() << left.key;
    return false;
  });
}

TEST_F(PausesTest, ALeaseHasAnyNumberOfKeysFromTheSecondVersionOn) {
  machine_.Apply(*Next({{.op = Op::kLease, .value = api::EncodeGrant({7, 5})}}));
  EXPECT_EQ(Fill(kMaxLeaseKeys + 1, 7).code, Code::kTooLarge);
  Upgrade();
  EXPECT_EQ(Fill(kMaxLeaseKeys + 1, 7).code, Code::kOk);
  const Revision before =
      Fill(300, 0, "k1").revision;  // Some keys leave it, and others come between.
  const BlockPtr block = Next({{.op = Op::kRevoke, .value = api::EncodeRevoke({7, 0})}});
  EXPECT_EQ(InTurns(&machine_, block, 1'000).at(0).revision, before + 1);
  EXPECT_GT(turns_, 4U);
  std::size_t left = 0;
  machine_.store().Scan("", "", [&](const Entry& entry) { return ++left > 0 && entry.lease == 0; });
  EXPECT_EQ(left, 300U);
  table_.Scan("l", "n", [](std::string_view row, std::string_view) {
    ADD_FAILURE() << row;
    return false;
  });
}

// A program that speaks only that version must be able to read the state.
TEST_F(PausesTest, TheFirstVersionWritesNoPieces) {
  Fill(kMaxTxnKeys, 0, "a");
  Fill(kMaxTxnKeys, 0, "b");
  const BlockPtr block =
      Next({Txn({api::TxnDelete{{"a", "b"}}}), Txn({api::TxnDelete{{"b", ""}}})});
  InTurns(&machine_, block, 1'000);
  EXPECT_EQ(Changes(*block, machine_.EffectsOf(block->slot())).inline_changes().size(),
            2 * kMaxTxnKeys);
  EXPECT_EQ(Pieces(block), 0U);
}

TEST_F(PausesTest, LongKeysMakeShortTurnsAndPieces) {
  Upgrade();
  Fill(200, 0, std::string(4'000, 'k'));
  const BlockPtr block = Next({Txn({api::TxnDelete{{"k", "l"}}})});
  InTurns(&machine_, block, 1'000);
  EXPECT_GT(turns_, 2U);
  EXPECT_GT(Pieces(block), 2U);
}

using PausesDeathTest = PausesTest;

TEST_F(PausesDeathTest, NobodyReadsHalfABlock) {
  Fill(2);
  KeyBudget budget(1);
  ASSERT_FALSE(machine_.Apply(Next({Txn({api::TxnDelete{{"k", "l"}}})}), &budget).has_value());
  EXPECT_DEATH((void)machine_.Get("k0"), "half a block");
}

}  // namespace
}  // namespace cairn::kv
