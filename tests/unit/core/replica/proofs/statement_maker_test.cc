#include "core/replica/proofs/statement_maker.h"

#include <gtest/gtest.h>

#include "api/transaction_format.h"
#include "core/chain/sha256.h"
#include "unit/core/replica/one_node.h"

namespace cairn::replica {
namespace {

using Progress = StatementMaker::Progress;
using ChangeKind = chain::StatementChange::Kind;

class StatementMakerTest : public ::testing::Test {
 protected:
  void Append(std::vector<Request> requests) {
    blocks_.push_back(
        chain::Seal(blocks_.size(), blocks_.back()->hash, blocks_.size(), std::move(requests)));
    machine_.Apply(*blocks_.back());
  }
  Request Put(const std::string& key, const std::string& value = "v") {
    return PutOf(7, ++sequence_, key, value);
  }
  Request DeleteRange(const std::string& from, const std::string& to) {
    Request request =
        Put("", api::EncodeTransaction({.then = {api::TxnDelete{.keys = {from, to}}}}));
    request.op = Op::kTxn;
    return request;
  }
  /// Runs the maker under the head of this size until it ends or waits.
  Result<chain::Statement> Make(Slot size, const chain::Question& question, const Hash& root = {}) {
    const StatementSources sources{
        .history_root = [](Slot) { return Hash{}; },
        .read_block = [this](Slot slot) { return Result<BlockPtr>(blocks_.at(slot)); },
        .read_past = [](const api::RangeCall&) -> Result<api::RangePart> {
          return Status::Unavailable("the index lags");
        },
        .sign = nullptr};
    StatementMaker maker({"cairn", size, root}, question, true);
    Result<Progress> progress = Progress::kMore;
    while (progress.ok() && progress.value() == Progress::kMore) {
      progress = maker.Step(machine_, sources);
    }
    if (!progress.ok() || progress.value() == Progress::kWaiting) {
      return progress.ok() ? Status::Unavailable(maker.wait_reason()) : progress.status();
    }
    return chain::DecodeStatement(maker.TakeStatement().body);
  }
  static chain::Question Prefix(const std::string& prefix) {
    return {
        .kind = chain::Question::Kind::kEntries, .from = prefix, .to = api::EndOfPrefix(prefix)};
  }

  std::vector<BlockPtr> blocks_{paxos::Genesis()};
  Sequence sequence_ = 0;
  kv::MemoryTable table_;
  kv::StateMachine machine_{&table_, 100};
};

TEST_F(StatementMakerTest, ACopyOfARequestChangedNoKey) {
  const Request put = Put("a");
  Append({put, put});
  const chain::Statement first = Make(2, {.slot = 1, .index = 0}).value();
  EXPECT_EQ(first.revision, 2U);
  EXPECT_EQ(first.changes,
            (std::vector<chain::StatementChange>{{ChangeKind::kPut, "a", chain::Sha256("v")}}));
  EXPECT_EQ(Make(2, {.slot = 1, .index = 1}).value(), (chain::Statement{{.slot = 1, .index = 1}}));
}

TEST_F(StatementMakerTest, NothingIsStatedAboveTheHeadOrUnderAnotherRoot) {
  Append({Put("a")});
  Append({Put("b")});
  EXPECT_EQ(Make(2, {.slot = 2}).status().code(), Code::kUsage);
  EXPECT_EQ(Make(4, {.slot = 2}).status().code(), Code::kUnavailable);
  EXPECT_EQ(Make(3, {.slot = 2}, chain::Sha256("fork")).status().code(), Code::kUnavailable);
  chain::Question later = Prefix("");
  later.revision = 3;
  EXPECT_EQ(Make(2, later).status().code(), Code::kFutureRevision);
}

TEST_F(StatementMakerTest, ALargeDeleteIsStatedAsItsBoundsAndCount) {
  for (std::size_t i = 0; i <= 2 * kMaxListedDeletes; ++i) {
    Append({Put((i < kMaxListedDeletes ? "a" : "b") + std::to_string(1000 + i))});
  }
  Append({DeleteRange("a", "b"), DeleteRange("b", "c")});
  const Slot slot = machine_.applied();
  EXPECT_EQ(Make(slot + 1, {.slot = slot, .index = 0})->changes.size(), kMaxListedDeletes);
  EXPECT_EQ(
      Make(slot + 1, {.slot = slot, .index = 1})->changes,
      (std::vector<chain::StatementChange>{{ChangeKind::kDeletes, "b1064", {}, "b1128", 65}}));
}

TEST_F(StatementMakerTest, APutBetweenTwoLargeDeletesStaysProvable) {
  for (std::size_t i = 0; i < 2 * kMaxListedDeletes; ++i) {
    Append({Put((i % 2 == 0 ? "a" : "z") + std::to_string(i))});
  }
  Request request = DeleteRange("", "");
  request.value = api::EncodeTransaction(
      {.then = {api::TxnPut{.key = "m", .value = "v"}, api::TxnDelete{.keys = {"a", "b"}},
                api::TxnDelete{.keys = {"z", ""}}}});
  Append({request});
  const Slot slot = machine_.applied();
  EXPECT_EQ(chain::FindKey(Make(slot + 1, {.slot = slot}).value(), "m").value(),
            chain::Sha256("v"));
}

TEST_F(StatementMakerTest, OnlyARangeThatChangedAfterTheHeadNeedsTheIndex) {
  Append({Put("a1"), Put("b1")});
  Append({DeleteRange("b", "c")});
  const chain::Statement unchanged = Make(2, Prefix("a")).value();
  EXPECT_EQ(unchanged.question.revision, 3U);
  EXPECT_EQ(unchanged.entries,
            (std::vector<chain::StatementEntry>{{"a1", chain::Sha256("v"), 2, 2, 1, 0}}));
  EXPECT_EQ(Make(2, Prefix("b")).status().message(), "the index lags");
}

TEST_F(StatementMakerTest, ALongRangeEndsAtANamedKey) {
  for (const char* key : {"a", "b", "c"}) {
    Append({Put(key, std::string(600'000, 'v'))});
  }
  chain::Question all = Prefix("");
  EXPECT_EQ(Make(4, all)->next_key, "c");
  EXPECT_EQ(Make(4, all)->entries.size(), 2U);
  all.hash_only = true;
  EXPECT_EQ(Make(4, all)->next_key, "");
}

}  // namespace
}  // namespace cairn::replica
