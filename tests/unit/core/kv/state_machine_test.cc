#include "core/kv/state_machine.h"

#include <gtest/gtest.h>

#include <memory>
#include <random>
#include <string>

#include "base/common/roster.h"
#include "base/common/signers.h"
#include "core/chain/block_format.h"
#include "tests/unit/core/kv/random_requests.h"
#include "tests/unit/core/kv/store_model.h"

namespace cairn::kv {
namespace {

// A table that counts the ends of blocks.
class CountingTable final : public Table {
 public:
  [[nodiscard]] std::optional<std::string> Get(std::string_view key) const override {
    return table_.Get(key);
  }
  [[nodiscard]] std::optional<std::string> GetLatest(std::string_view key) const override {
    return table_.GetLatest(key);
  }
  void Merge(std::string_view key, const RecordHead& head, std::string_view value) override {
    open_ = true;
    table_.Merge(key, head, value);
  }
  void Put(std::string_view key, std::string_view value) override {
    open_ = true;
    table_.Put(key, value);
  }
  void Erase(std::string_view key) override { table_.Erase(key); }
  void Scan(std::string_view from, std::string_view to,
            const std::function<bool(std::string_view, std::string_view)>& visit) const override {
    table_.Scan(from, to, visit);
  }
  void EndBlock() override {
    open_ = false;
    ++blocks_;
  }
  [[nodiscard]] int blocks() const { return blocks_; }
  [[nodiscard]] bool open() const { return open_; }

 private:
  MemoryTable table_;
  int blocks_ = 0;
  bool open_ = false;
};

class Chain {
 public:
  BlockPtr Add(std::vector<Request> requests) {
    tip_ = chain::Seal(tip_->slot() + 1, tip_->hash, tip_->header.time + 1, std::move(requests));
    blocks_.push_back(tip_);
    return tip_;
  }
  [[nodiscard]] const std::vector<BlockPtr>& blocks() const { return blocks_; }

 private:
  BlockPtr tip_ = chain::MakeGenesis({"test", {1, 2, 3}, 100});
  std::vector<BlockPtr> blocks_;
};

Request Put(ClientId client, Sequence sequence, std::string key, std::string value) {
  return {client, sequence, 0, 0, Op::kPut, std::move(key), std::move(value)};
}

Request Del(ClientId client, Sequence sequence, std::string key) {
  return {client, sequence, 0, 0, Op::kDel, std::move(key), ""};
}

/// The value under the key, and the slot that wrote it.
std::pair<std::string, Slot> Held(const StateMachine& state, std::string_view key) {
  const std::optional<Entry> entry = state.Get(key);
  return entry ? std::pair(entry->value, entry->slot) : std::pair(std::string("none"), Slot{0});
}

TEST(StateMachineTest, HoldsWhatTheChainSays) {
  MemoryTable table;
  StateMachine state(&table, 10);
  Chain chain;
  EXPECT_EQ(state.applied(), 0U);
  EXPECT_TRUE(state.applied_hash().IsZero());
  const auto first = state.Apply(*chain.Add({Put(1, 1, "a", "1"), Put(1, 2, "b", "2")}));
  EXPECT_EQ(first, (std::vector<Outcome>{{Code::kOk, 1, 2}, {Code::kOk, 1, 3}}));
  const auto second = state.Apply(*chain.Add({Put(1, 3, "a", ""), Del(1, 4, "b")}));
  EXPECT_EQ(second, (std::vector<Outcome>{{Code::kOk, 2, 4}, {Code::kOk, 2, 5}}));
  EXPECT_EQ(Held(state, "a"), std::pair(std::string(""), Slot{2}));
  EXPECT_FALSE(state.Get("b").has_value());
  EXPECT_EQ(state.applied(), 2U);
  EXPECT_EQ(state.applied_hash(), chain.blocks().back()->hash);
}

TEST(StateMachineTest, DeletingAnAbsentKeyIsNotFoundInEveryRetry) {
  MemoryTable table;
  StateMachine state(&table, 10);
  Chain chain;
  EXPECT_EQ(state.Apply(*chain.Add({Del(1, 1, "a")})).front(), (Outcome{Code::kNotFound, 1, 1}));
  EXPECT_EQ(state.Apply(*chain.Add({Put(2, 1, "a", "1")})).front(), (Outcome{Code::kOk, 2, 2}));
  EXPECT_EQ(state.Apply(*chain.Add({Del(1, 1, "a")})).front(), (Outcome{Code::kNotFound, 1, 1}));
  EXPECT_EQ(Held(state, "a"), std::pair(std::string("1"), Slot{2}));
}

// R10.
TEST(StateMachineTest, ARequestDecidedTwiceIsAppliedOnce) {
  MemoryTable table;
  StateMachine state(&table, 10);
  Chain chain;
  const Request put = Put(1, 1, "a", "old");
  state.Apply(*chain.Add({put, Put(2, 1, "a", "new"), put}));
  EXPECT_EQ(state.Apply(*chain.Add({put})).front(), (Outcome{Code::kOk, 1, 2}));
  EXPECT_EQ(Held(state, "a"), std::pair(std::string("new"), Slot{1}));
  EXPECT_EQ(state.Recall(1, 1), (Outcome{Code::kOk, 1, 2}));
}

TEST(StateMachineTest, ARetryWhoseSessionIsGoneChangesNothing) {
  MemoryTable table;
  StateMachine state(&table, 1, 0);
  Chain chain;
  state.Apply(*chain.Add({Put(1, 1, "a", "old")}));
  state.Apply(*chain.Add({Put(2, 1, "a", "new")}));
  EXPECT_EQ(state.session_count(), 1U);
  EXPECT_EQ(state.Apply(*chain.Add({Put(1, 1, "a", "old")})).front().code, Code::kUnknownOutcome);
  EXPECT_EQ(Held(state, "a"), std::pair(std::string("new"), Slot{2}));
}

TEST(StateMachineTest, KeysAndValuesAreAnyBytes) {
  MemoryTable table;
  StateMachine state(&table, 10);
  Chain chain;
  const std::string key("\0k\xff", 3);
  const std::string value("\0\1\2\xff", 4);
  state.Apply(*chain.Add({Put(1, 1, key, value), Put(1, 2, "", "empty")}));
  EXPECT_EQ(Held(state, key), std::pair(std::string(value), Slot{1}));
  EXPECT_EQ(Held(state, ""), std::pair(std::string("empty"), Slot{1}));
}

TEST(StateMachineTest, AScanGivesTheKeysOfARangeAndNothingElseOfTheTable) {
  MemoryTable table;
  StateMachine state(&table, 10);
  Chain chain;
  state.Apply(*chain.Add({MakeFormRequest({{1, 7}}), Put(1, 1, "b", "2"), Put(1, 2, "a", "1"),
                          Put(1, 3, "\xff\xff", "4"), Put(1, 4, "", "0")}));
  std::string seen;
  const auto note = [&](const Entry& entry) {
    seen += entry.key + "=" + entry.value + ";";
    return entry.key != "b";
  };
  state.store().Scan("", "", note);
  EXPECT_EQ(seen, "=0;a=1;b=2;");
  seen.clear();
  state.store().Scan("c", "", note);
  EXPECT_EQ(seen, "\xff\xff=4;");
  seen.clear();
  state.store().Scan("a", "b", note);
  EXPECT_EQ(seen, "a=1;");
}

// R7.
TEST(StateMachineTest, WhoIsWhoIsWhatTheChainSays) {
  MemoryTable table;
  StateMachine state(&table, 10);
  Chain chain;
  EXPECT_TRUE(state.incarnations().empty());
  const Incarnations incarnations{{1, 11}, {2, 22}, {3, ~0ULL}};
  const auto outcomes = state.Apply(*chain.Add({MakeFormRequest(incarnations)}));
  EXPECT_EQ(outcomes.front(), (Outcome{Code::kOk, 1}));
  EXPECT_EQ(state.incarnations(), incarnations);
  EXPECT_EQ(StateMachine(&table, 10).incarnations(), incarnations);
}

// R7.
TEST(StateMachineTest, AReadmissionChangesWhoOneNodeIsAndNoOther) {
  MemoryTable table;
  StateMachine state(&table, 10);
  Chain chain;
  state.Apply(*chain.Add({MakeFormRequest({{1, 11}, {2, 22}, {3, 33}})}));
  EXPECT_EQ(state.Apply(*chain.Add({MakeReadmitRequest(2, 99)})).front(), (Outcome{Code::kOk, 2}));
  EXPECT_EQ(state.incarnations(), (Incarnations{{1, 11}, {2, 99}, {3, 33}}));
  Request forged = MakeReadmitRequest(3, 99);
  forged.client = 5;
  EXPECT_EQ(state.Apply(*chain.Add({forged})).front(), (Outcome{Code::kUsage, 3}));
  EXPECT_EQ(StateMachine(&table, 10).incarnations(), (Incarnations{{1, 11}, {2, 99}, {3, 33}}));
}

// R7: who was replaced has no voice, also after a restart.
TEST(StateMachineTest, AnIncarnationThatTheChainHasReplacedIsKnown) {
  MemoryTable table;
  StateMachine state(&table, 10);
  Chain chain;
  state.Apply(*chain.Add({MakeFormRequest({{1, 11}, {2, 22}, {3, 33}})}));
  EXPECT_FALSE(state.IsReplaced(2, 22));
  state.Apply(*chain.Add({MakeReadmitRequest(2, 99)}));
  state.Apply(*chain.Add({MakeRecoverRequest({{1, 111}, {2, 222}, {3, 33}})}));
  const StateMachine again(&table, 10);
  for (const StateMachine* each : std::initializer_list<const StateMachine*>{&again, &state}) {
    const StateMachine& same = *each;
    EXPECT_TRUE(same.IsReplaced(2, 22));
    EXPECT_TRUE(same.IsReplaced(2, 99));
    EXPECT_TRUE(same.IsReplaced(1, 11));
    EXPECT_FALSE(same.IsReplaced(3, 33));
    EXPECT_FALSE(same.IsReplaced(2, 222));
    EXPECT_FALSE(same.IsReplaced(1, 22)) << "of another node";
    EXPECT_FALSE(same.IsReplaced(2, 7)) << "of whom nobody has heard";
  }
}

TEST(StateMachineTest, WhoSignsIsRememberedAndAFalseListChangesNothing) {
  MemoryTable table;
  StateMachine state(&table, 10);
  Chain chain;
  state.Apply(*chain.Add({MakeFormRequest({{1, 11}, {2, 22}})}));
  const SignerKey one{{1, 2, 3}};
  const SignerKey two{{4, 5, 6}};
  const Signers first{{1, {11, one}}, {2, {22, two}}};
  EXPECT_EQ(state.Apply(*chain.Add({MakeIdentifyRequest(0, first)})).front(),
            (Outcome{Code::kOk, 2}));
  const SignerList known{2, first};
  for (const Request& wrong :
       {MakeIdentifyRequest(0, first), MakeIdentifyRequest(2, {{1, {9, two}}})}) {
    EXPECT_EQ(state.Apply(*chain.Add({wrong})).front().code, Code::kUsage);
    EXPECT_EQ(state.signers(), known);
  }
  EXPECT_EQ(StateMachine(&table, 10).signers(), known);
}

TEST(StateMachineTest, ARequestThatIsNoneOfAClientsOrTheClustersChangesNothing) {
  MemoryTable table;
  StateMachine state(&table, 10);
  Chain chain;
  Request forged = MakeFormRequest({{1, 7}});
  forged.client = 5;
  Request damaged = MakeFormRequest({{1, 7}});
  damaged.value.pop_back();
  const auto outcomes =
      state.Apply(*chain.Add({forged, damaged, Put(0, 1, "a", "1"), Put(1, 0, "a", "1")}));
  for (const Outcome& outcome : outcomes) {
    EXPECT_EQ(outcome, (Outcome{Code::kUsage, 1}));
  }
  EXPECT_TRUE(state.incarnations().empty());
  EXPECT_EQ(state.Get("a"), std::nullopt);
}

TEST(StateMachineTest, ABlockEndsOnceWithAllThatItChanged) {
  CountingTable table;
  StateMachine state(&table, 10);
  Chain chain;
  state.Apply(*chain.Add({Put(1, 1, "a", "1"), Put(2, 1, "b", "2")}));
  EXPECT_EQ(table.blocks(), 1);
  EXPECT_FALSE(table.open());
  state.Apply(*chain.Add({}));
  EXPECT_EQ(table.blocks(), 2);
  EXPECT_EQ(StateMachine(&table, 10).applied(), 2U);
}

// R11. Random requests with retries, evictions and refusals among them.
Chain RandomChain(std::uint64_t seed) {
  std::mt19937_64 random(seed);
  Chain chain;
  chain.Add({MakeFormRequest({{1, 7}, {2, 8}, {3, 9}})});
  for (Slot slot = 2; slot <= 80; ++slot) {
    std::vector<Request> requests;
    for (std::uint64_t i = random() % 12; i > 0; --i) {
      Request request;
      request.client = 1 + random() % 12;
      request.sequence = 1 + slot + random() % 6;
      request.first_open = slot / 2;
      request.session_base = slot - random() % 3;
      request.op = random() % 3 == 0 ? Op::kDel : Op::kPut;
      request.key = "key" + std::to_string(random() % 20);
      request.value = std::to_string(random());
      requests.push_back(request);
    }
    chain.Add(std::move(requests));
  }
  return chain;
}

TEST(StateMachineTest, EqualChainsGiveEqualTablesByteForByte) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const Chain chain = RandomChain(seed);
    MemoryTable lived;
    MemoryTable restarted;
    StateMachine state(&lived, 4, 3);
    for (const BlockPtr& block : chain.blocks()) {
      const std::vector<Outcome> outcomes = state.Apply(*block);
      // A new one at every block, loaded from the table that the last one left.
      StateMachine again(&restarted, 4, 3);
      EXPECT_EQ(again.applied() + 1, block->slot());
      EXPECT_EQ(again.Apply(*block), outcomes);
      ASSERT_EQ(lived, restarted) << "seed " << seed << " slot " << block->slot();
      EXPECT_EQ(again.applied_hash(), state.applied_hash());
      EXPECT_EQ(again.incarnations(), state.incarnations());
    }
    EXPECT_EQ(state.session_count(), 4U);
  }
}

TEST(StateMachineDeathTest, AppliesOnlyTheNextBlockAndOnlyOnItsParent) {
  MemoryTable table;
  StateMachine state(&table, 10);
  Chain chain;
  const BlockPtr first = chain.Add({});
  const BlockPtr second = chain.Add({});
  EXPECT_DEATH(state.Apply(*second), "in order");
  state.Apply(*first);
  EXPECT_DEATH(state.Apply(*first), "in order");
  EXPECT_DEATH(state.Apply(*chain::Seal(2, Hash{}, 1, {})), "parent");
}

TEST(StateMachineTest, DoesWhatTheModelOfTheStoreDoes) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    RandomRequests random(seed);
    MemoryTable table;
    auto state = std::make_unique<StateMachine>(&table, 10);
    StoreModel model;
    Chain chain;
    for (Sequence sequence = 1; sequence <= 200; ++sequence) {
      Request request = random.Next();
      request.client = 1 + random.Below(3);
      request.author.bytes[0] = static_cast<std::uint8_t>(request.client - 1);
      request.own_leases = request.client == 2;
      request.sequence = request.first_open = sequence;
      const BlockPtr block = chain.Add({request});
      const StoreModel::Answer expected = model.Apply(request, block->slot());
      ASSERT_EQ(state->Apply(*block).front(),
                (Outcome{expected.code, block->slot(), expected.revision}));
      if (request.op == Op::kTxn && !expected.result.parts.empty()) {
        EXPECT_EQ(api::DecodeResult(state->ResultOf(request.client, sequence)).value(),
                  expected.result);
      }
      if (random.Below(50) == 0) {
        state = std::make_unique<StateMachine>(&table, 10);
        EXPECT_EQ(state->revision(), model.revision()) << "it survives a restart";
      }
    }
  }
}

TEST(StateMachineTest, ALeaseOfOthersDoesNotExistForWhoHasPrefixes) {
  MemoryTable table;
  StateMachine state(&table, 10);
  Chain chain;
  const auto ask = [&](std::uint8_t who, Sequence sequence, Op op, std::string value) {
    Request request{who, sequence, 0, 0, op, "", std::move(value)};
    request.author.bytes[0] = who;
    request.own_leases = who != 9;
    return state.Apply(*chain.Add({request})).front().code;
  };
  const auto attach = [](const std::string& key) {
    return api::EncodeTransaction({.then = {api::TxnPut{.key = key, .lease = 5}}});
  };
  EXPECT_EQ(ask(1, 1, Op::kLease, api::EncodeGrant({5, 60})), Code::kOk);
  EXPECT_EQ(ask(2, 1, Op::kTxn, attach("other")), Code::kNoLease);
  EXPECT_EQ(ask(2, 2, Op::kRevoke, api::EncodeRevoke({5, 0})), Code::kNoLease);
  EXPECT_EQ(ask(9, 1, Op::kTxn, attach("admin")), Code::kOk) << "it has access to all keys";
  EXPECT_EQ(ask(1, 3, Op::kRevoke, api::EncodeRevoke({5, 0})), Code::kOk);
}

TEST(StateMachineTest, ATableOfANewerFormatIsRefusedWithBothVersions) {
  MemoryTable table;
  EXPECT_TRUE(CheckFormat(table).ok());
  Chain chain;
  StateMachine(&table, 10).Apply(*chain.Add({}));
  EXPECT_TRUE(CheckFormat(table).ok());
  table.Put("a", "\x07 something newer");
  const Status status = CheckFormat(table);
  EXPECT_EQ(status.code(), Code::kIntegrity);
  EXPECT_NE(status.message().find("version 7"), std::string::npos) << status.message();
  EXPECT_NE(status.message().find("version 6"), std::string::npos) << status.message();
}

TEST(StateMachineTest, ATableSaysWhereItStandsOrThatItCannotTell) {
  MemoryTable table;
  EXPECT_EQ(PositionOf(table).value(), Position{});
  Chain chain;
  const BlockPtr block = chain.Add({});
  StateMachine(&table, 10).Apply(*block);
  EXPECT_EQ(PositionOf(table).value(), (Position{1, block->hash, 1}));
  const std::string record = *table.Get("a");
  for (const std::string& damaged : {record.substr(0, record.size() - 1), record + "x"}) {
    table.Put("a", damaged);
    EXPECT_EQ(PositionOf(table).status().code(), Code::kIntegrity);
  }
}

TEST(StateMachineTest, ATableThatCannotTellWhoIsWhoIsRefused) {
  MemoryTable table;
  Chain chain;
  StateMachine(&table, 10).Apply(*chain.Add({MakeFormRequest({{1, 0xA}})}));
  EXPECT_TRUE(CheckFormat(table).ok());
  table.Put("c", "\x01nonsense");
  EXPECT_EQ(CheckFormat(table).code(), Code::kIntegrity);
}

}  // namespace
}  // namespace cairn::kv
