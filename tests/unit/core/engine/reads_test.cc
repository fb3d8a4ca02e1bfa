// How a node parks and wakes calls for the past, turn by turn: without sockets, and with the test's clock.

#include "core/engine/reads.h"

#include <gtest/gtest.h>

#include "api/compaction.h"
#include "api/transaction_format.h"
#include "base/common/version.h"
#include "core/chain/block_format.h"
#include "core/engine/watches.h"
#include "tests/unit/core/engine/memory_environment.h"
#include "tests/unit/core/kv/random_requests.h"
#include "tests/unit/core/kv/store_model.h"

namespace cairn::engine {
namespace {

class EngineReadsTest : public ::testing::Test {
 protected:
  void Apply(Request request) {
    const Slot slot = host_.machine.applied() + 1;
    request.client = 1;
    request.sequence = request.first_open = slot;
    model_.Apply(request, slot);
    AppendBlock(std::move(request));
  }
  void AppendBlock(Request request) {
    kv::StateMachine& machine = host_.machine;
    const Slot slot = machine.applied() + 1;
    host_.chain[slot] = chain::Seal(slot, machine.applied_hash(), 0, {std::move(request)});
    machine.Apply(*host_.chain[slot]);
  }
  void Put(int times) {
    for (int i = 0; i < times; ++i) {
      Apply({.key = "key", .value = "value"});
    }
  }
  void Ask(std::uint64_t id, const api::RangeCall& call) { host_.Defer({{.call_id = id}, call}); }
  /// A turn has time for one block.
  void Turn() {
    const auto time_is_up = [] { return true; };
    reads_.Poll(host_.now, host_.machine.applied());
    watches_.Poll(host_.now, time_is_up);
    index_.Poll(host_.now, time_is_up);
    watches_.CatchUp(host_.now, time_is_up);
    const auto serve = [&](InboundCall& call) {
      return RangeOf(call).view == api::View::kChanges ? watches_.Serve(call, true, time_is_up)
                                                       : reads_.Serve(call, 1, time_is_up);
    };
    host_.ServeDeferred(serve, [] { return false; });
  }
  /// Turns until no watch has work.
  void Settle() {
    do {
      Turn();
    } while (watches_.HasWork() || host_.CanServeDeferred());
  }
  std::optional<api::RangePart> Take(std::uint64_t id) {
    const auto reply = host_.replies.extract(id);
    return reply ? std::optional(std::get<api::RangePart>(reply.mapped())) : std::nullopt;
  }
  /// The number of turns until the call has its reply.
  int TurnsFor(const api::RangeCall& call) {
    constexpr int kNever = 10'000;
    Ask(0, call);
    int turns = 0;
    for (; !Take(0) && turns < kNever; ++turns) {
      host_.now += 1'000;
      Turn();
    }
    return turns;
  }

  /// Computes the statement of all entries under the head of this size.
  Result<chain::Statement> Prove(Slot size, Revision revision = 0, const std::string& from = "") {
    using Progress = replica::StatementMaker::Progress;
    const TimeIsUp time_is_up = [] { return false; };
    replica::StatementSources sources = reads_.MakeStatementSources(time_is_up);
    sources.history_root = [](Slot) { return Hash{}; };
    replica::StatementMaker maker(
        {"cairn", size, {}},
        {.kind = chain::Question::Kind::kEntries, .from = from, .revision = revision}, true);
    Result<Progress> progress = Progress::kMore;
    while (progress.ok() && progress.value() != Progress::kDone) {
      progress = maker.Step(host_.machine, sources);
    }
    return progress.ok() ? chain::DecodeStatement(maker.TakeStatement().body) : progress.status();
  }

  MemoryEnvironment host_;
  kv::StoreModel model_;
  RangeReplies replies_{&host_.env};
  IndexManager index_{&host_.env, &replies_};
  Reads reads_{&host_.env, &replies_, &index_};
  Watches watches_{&host_.env, &replies_, &index_};
};

TEST_F(EngineReadsTest, AReadThatCannotGoElsewhereKeepsItsReadPointUntilTheNodeCatchesUp) {
  Ask(1, {.from = "key"});
  host_.Defer(
      {.address = {.call_id = 2}, .body = api::RangeCall{.from = "key"}, .awaits_catch_up = true});
  Turn();
  reads_.RequestReadPoints([](const Author& /*author*/) { return replica::Token{7}; });
  ASSERT_TRUE(reads_.OnReadPoint({7, {Code::kOk, "", 1, ""}}));
  for (int i = 0; i < 60; ++i) {
    host_.now += kSecond;
    Turn();
  }
  EXPECT_EQ(std::get<api::Answer>(host_.replies.at(1)).code, Code::kUnavailable);
  ASSERT_FALSE(host_.replies.contains(2));
  Put(1);
  Turn();
  EXPECT_EQ(Take(2).value().entries.size(), 1U);
}

TEST_F(EngineReadsTest, AWatchOfRecentChangesDoesNotWaitForTheIndex) {
  Put(100);
  Ask(1, {.from = "key", .stale = true, .view = api::View::kVersions});
  Ask(2, {.view = api::View::kChanges, .revision = model_.revision() - 1});
  Turn();
  EXPECT_FALSE(Take(1));
  EXPECT_EQ(Take(2).value().entries, std::vector{model_.changes().back()});
}

TEST_F(EngineReadsTest, AWatchThatWaitsForTheIndexIsServedWhenItsBlocksAreLoaded) {
  Put(3'000);
  const int turns = TurnsFor({.view = api::View::kChanges, .revision = 1'500});
  EXPECT_GT(turns, 1);
  EXPECT_LT(turns, 500) << "the index needs 3,000";
}

TEST_F(EngineReadsTest, OnlyAWatchThatLagsOpensTheIndex) {
  Put(3'000);
  EXPECT_EQ(TurnsFor({.view = api::View::kChanges, .revision = model_.revision() - 1}), 1);
  EXPECT_FALSE(host_.index);
  EXPECT_FALSE(index_.IsNeeded());
  Ask(1, {.view = api::View::kChanges, .revision = 1});
  for (int i = 0; i < 4'000 && !host_.replies.contains(1); ++i) {
    Turn();
  }
  EXPECT_EQ(Take(1).value().entries.at(0), model_.changes().front());
  EXPECT_TRUE(host_.index);
  EXPECT_TRUE(index_.IsNeeded());
}

TEST_F(EngineReadsTest, ACallWaitsWhileTheIndexOpensAndLearnsOfAFailure) {
  Put(3);
  const api::RangeCall versions{.from = "key", .stale = true, .view = api::View::kVersions};
  host_.opening = Status::Unavailable("not yet");
  Ask(1, versions);
  Turn();
  Turn();
  EXPECT_TRUE(host_.replies.empty());
  host_.opening = Status::Other("no permission");
  Turn();
  EXPECT_EQ(std::get<api::Answer>(host_.replies.at(1)).message, "no permission");
  host_.opening = Status::Ok();
  EXPECT_LT(TurnsFor(versions), 10);
}

TEST_F(EngineReadsTest, AnIndexBelowANewBaseIsDeletedIfNoCallHasNeededIt) {
  Put(3);
  EXPECT_EQ(TurnsFor({.view = api::View::kChanges, .revision = model_.revision() - 1}), 1);
  index_.BuildAhead([] { return false; });
  ASSERT_TRUE(index_.HasReached(model_.revision()));
  Put(3);
  host_.base.slot = 5;
  host_.base.revision = 6;
  Turn();
  EXPECT_FALSE(host_.index);
  EXPECT_FALSE(index_.IsSeeding());
  EXPECT_FALSE(index_.IsReclaiming());
  EXPECT_EQ(TurnsFor({.view = api::View::kChanges, .revision = 6}), 1);

  host_.base.scan = [](auto&&...) { return Status::Other("the seeding gets no further"); };
  index_.BuildAhead([] { return true; });
  Turn();
  ASSERT_TRUE(host_.index);
  EXPECT_FALSE(index_.IsSeeding()) << "a busy node does not continue what one idle turn began";
  EXPECT_FALSE(index_.IsReclaiming());
}

TEST_F(EngineReadsTest, OnlyAWatchOfPreviousValuesKeepsTheIndexUpToDate) {
  for (const bool previous : {false, true}) {
    for (int i = 0; i < 1'000; ++i) {
      Apply({.key = "other", .value = "value"});
    }
    for (int i = 0; i < 20; ++i) {
      Put(1);
      const int turns = TurnsFor({.view = api::View::kChanges,
                                  .revision = model_.revision() - 1,
                                  .with_previous = previous});
      ASSERT_EQ(turns > 1, previous && i == 0) << "only the first previous value is old";
    }
    for (int i = 0; i < 1'000; ++i) {
      Turn();
    }
    EXPECT_EQ(TurnsFor({.view = api::View::kAt, .revision = model_.revision() - 1}) == 1, previous);
  }
}

TEST_F(EngineReadsTest, EachWatchGetsAllItsChangesOnceWithoutWaitingForItsTimeToEnd) {
  std::vector<api::RangeCall> watches = {{},
                                         {.from = "u", .to = api::KeyAfter("u")},
                                         {.from = "u", .to = api::KeyAfter("u")},
                                         {.from = "v", .to = "x"},
                                         {.from = "y"}};
  host_.env.sizes.watch_lag_threshold = 3;
  std::vector<std::vector<api::Entry>> seen(watches.size());
  for (std::size_t id = 0; id < watches.size(); ++id) {
    watches[id].view = api::View::kChanges;
    watches[id].wait_ms = 600;
    Ask(id, watches[id]);
  }
  kv::RandomRequests random(1);
  random.compactions = false;
  const auto step = [&] {
    const std::size_t id = random.Below(2 * watches.size());
    if (id >= watches.size()) {
      Turn();
    } else if (const auto part = Take(id)) {
      seen[id].insert(seen[id].end(), part->entries.begin(), part->entries.end());
      watches[id].revision = part->revision;
      watches[id].change_offset = part->change_offset;
      Ask(id, watches[id]);
    }
  };
  for (int round = 0; round < 200; ++round) {
    for (std::uint64_t left = random.Below(20); left > 0; --left) {
      host_.now += random.Below(8) == 0 ? random.Below(kSecond) : 0;
      random.Below(2) == 0 ? Apply(random.Next()) : step();
    }
    for (int i = 0; watches_.HasWork() || index_.HasWork() || host_.CanServeDeferred() ||
                    !host_.replies.empty();
         ++i) {
      ASSERT_LT(i, 10'000) << "the node comes to rest";
      step();  // The clock stands still.
    }
    for (std::size_t id = 0; id < watches.size(); ++id) {
      std::vector<api::Entry> wanted = model_.changes();
      std::erase_if(wanted,
                    [&](const api::Entry& one) { return !kv::IsInRange(watches[id], one.key); });
      ASSERT_EQ(seen[id], wanted) << "watch " << id << " in round " << round;
    }
  }
}

TEST_F(EngineReadsTest, LaggingWatchesShareTheirReadsOfBlocks) {
  constexpr std::size_t kWatches = 100;
  constexpr std::size_t kBlocks = 2'000;
  host_.env.sizes.part_limits.cache_bytes = 0;
  host_.env.sizes.part_limits.block_bytes = 64 << 10;
  for (std::size_t i = 0; i < kBlocks; ++i) {
    Apply({.key = std::to_string(i % kWatches), .value = std::to_string(i)});
  }
  ASSERT_LT(TurnsFor({.view = api::View::kAt, .revision = 1}), 10'000) << "this builds the index";
  host_.blocks_read = 0;
  std::vector<api::RangeCall> watches;
  for (std::size_t id = 0; id < kWatches; ++id) {
    const std::string key = std::to_string(id);
    Ask(id, watches.emplace_back(api::RangeCall{.from = key,
                                                .to = api::KeyAfter(key),
                                                .view = api::View::kChanges,
                                                .revision = 1 + 10 * id}));
  }
  Settle();
  for (std::size_t id = 0; id < kWatches; ++id) {
    std::vector<api::Entry> wanted = model_.changes();
    std::erase_if(wanted, [&](const api::Entry& one) {
      return one.key != watches[id].from || one.revision <= watches[id].revision;
    });
    EXPECT_EQ(Take(id).value_or(api::RangePart{}).entries, wanted) << "watch " << id;
  }
  EXPECT_LE(host_.blocks_read, 3 * kBlocks);
}

TEST_F(EngineReadsTest, APruneOrCompactionDuringASharedPassEndsOnlyTheWatchesBelowIt) {
  host_.env.sizes.watch_lag_threshold = 0;
  host_.env.sizes.part_limits.block_bytes = 1;  // A step reads one block.
  host_.env.sizes.part_limits.blocks = 0;  // The state tells the versions, so no index is needed.
  for (int i = 0; i < 100; ++i) {
    Apply({.key = std::to_string(i), .value = "value"});
  }
  const auto ask = [this](std::uint64_t id, Revision revision, bool goes_on) {
    Ask(id, {.view = api::View::kChanges, .revision = revision, .is_continuation = goes_on});
  };
  ask(1, 10, true);
  ask(2, 30, false);
  ask(3, 30, true);
  ask(4, 50, false);
  for (int i = 0; i < 8; ++i) {
    Turn();
  }
  ASSERT_EQ(watches_.size(), 4U);
  host_.base.slot = 19;
  host_.base.revision = 20;
  Apply({.op = Op::kCompact, .value = api::EncodeCompaction(40)});
  Settle();
  EXPECT_EQ(std::get<api::Answer>(host_.replies.at(1)).code, Code::kCompacted);
  EXPECT_EQ(std::get<api::Answer>(host_.replies.at(2)).code, Code::kCompacted);
  const std::vector<api::Entry>& all = model_.changes();
  EXPECT_EQ(Take(3).value().entries, std::vector(all.begin() + 29, all.end()));
  EXPECT_EQ(Take(4).value().entries, std::vector(all.begin() + 49, all.end()));
}

TEST_F(EngineReadsTest, AWatchLeavesASharedPassOnlyWithWholeRevisions) {
  host_.env.sizes.watch_lag_threshold = 0;
  host_.env.sizes.part_limits.entries = 2;
  Put(1);
  Apply({.op = Op::kTxn,
         .value = api::EncodeTransaction(
             {.then = {api::TxnPut{"a", "v"}, api::TxnPut{"b", "v"}, api::TxnPut{"c", "v"}}})});
  Ask(1, {.view = api::View::kChanges, .revision = 1});
  Ask(2, {.from = "key", .view = api::View::kChanges, .revision = 1});
  Turn();
  host_.now += kSecond;
  Turn();
  const api::RangePart narrow = Take(2).value();
  EXPECT_EQ(narrow.revision, 2U);
  EXPECT_EQ(narrow.change_offset, 0U);
}

TEST_F(EngineReadsTest, KeysOutsideTheRangeOfTheirCallAreRefused) {
  Put(1);
  Ask(1, {.from = "l", .view = api::View::kAt, .revision = 2, .keys = {"key"}});
  Turn();
  EXPECT_EQ(std::get<api::Answer>(host_.replies.at(1)).code, Code::kUsage);
}

TEST_F(EngineReadsTest, AWatchThatWaitsAfterTheRestOfARevisionGetsTheNextChange) {
  Put(1);
  Ask(1, {.view = api::View::kChanges,
          .revision = model_.revision() - 1,
          .change_offset = 1,
          .wait_ms = 600});
  Turn();
  ASSERT_EQ(watches_.size(), 1U);
  Put(1);
  Turn();
  EXPECT_EQ(Take(1).value().entries, std::vector{model_.changes().back()});
}

TEST_F(EngineReadsTest, ARestoreEndsAWaitingWatchOnlyIfItsClientHasSeenADoubtedRevision) {
  AppendBlock(MakeVersionRequest(kSecondVersion));
  Put(2);
  const auto watch_after = [](Revision revision, std::uint32_t place) {
    return api::RangeCall{.from = "u",
                          .view = api::View::kChanges,
                          .revision = revision,
                          .change_offset = place,
                          .wait_ms = 600};
  };
  Ask(1, watch_after(2, 0));
  Ask(2, watch_after(2, 1));
  Ask(3, watch_after(3, 0));
  Turn();
  ASSERT_EQ(watches_.size(), 3U);
  AppendBlock(MakeSkipRequest(1'000, /*blocks_in_doubt=*/1));
  Apply({.key = "u", .value = "value"});
  Settle();
  EXPECT_EQ(Take(1).value().entries.at(0).revision, 1'001U);
  EXPECT_EQ(std::get<api::Answer>(host_.replies.at(2)).code, Code::kCompacted);
  EXPECT_EQ(std::get<api::Answer>(host_.replies.at(3)).code, Code::kCompacted);
}

/// Selects the keys "both" and "plain", and the previous values of "both".
struct TwoKeys final : api::ChangeSelector {
  void BeginRead(Revision revision) override { last_read = revision; }
  [[nodiscard]] bool WantsChange(std::string_view key) const override {
    return key == "both" || key == "plain";
  }
  [[nodiscard]] bool WantsPrevious(std::string_view key) const override { return key == "both"; }
  [[nodiscard]] std::size_t CountWatches() const override { return 2; }

  Revision last_read = 0;
};

api::RangeCall FeedCall(Revision after,
                        std::shared_ptr<TwoKeys> keys = std::make_shared<TwoKeys>()) {
  return {.view = api::View::kChanges,
          .revision = after,
          .wait_ms = 500,
          .with_previous = true,
          .selector = std::move(keys)};
}

TEST_F(EngineReadsTest, ASelectorNarrowsChangesAndPreviousValues) {
  for (const char* const value : {"1", "2"}) {
    for (const char* const key : {"plain", "other", "both"}) {
      Apply({.key = key, .value = value});
    }
  }
  const auto selector = std::make_shared<TwoKeys>();
  Ask(1, FeedCall(4, selector));
  Settle();
  const api::RangePart part = Take(1).value();
  ASSERT_EQ(part.entries.size(), 2U);
  EXPECT_EQ(part.entries[0].key + part.previous.at(0).value, "plain");
  EXPECT_EQ(part.entries[1].key + part.previous.at(1).value, "both1");
  EXPECT_EQ(selector->last_read, part.revision);
  EXPECT_EQ(watches_.size(), 2U) << "its watches also count between its calls";
}

TEST_F(EngineReadsTest, UnselectedChangesNeitherEndNorExtendAWait) {
  api::RangeCall hurried = FeedCall(1);
  hurried.reports_progress = true;
  Ask(1, FeedCall(1));
  Ask(2, hurried);
  Settle();
  EXPECT_EQ(watches_.size(), 4U);
  for (int i = 0; i < 5; ++i) {
    Put(1);
    Settle();
    EXPECT_FALSE(Take(1));
    host_.now += 100'000;
  }
  EXPECT_EQ(Take(2).value().revision, 2U);
  Put(1);
  Settle();
  EXPECT_EQ(Take(1).value().revision, model_.revision());
}

TEST_F(EngineReadsTest, ACallWithASelectorFailsAtARestoreAndDoesNotWaitForTheIndex) {
  AppendBlock(MakeVersionRequest(kSecondVersion));
  for (int i = 0; i < 3'000; ++i) {
    Apply({.key = "plain", .value = "value"});
  }
  Ask(1, FeedCall(1));
  Turn();
  EXPECT_EQ(std::get<api::Answer>(host_.replies.at(1)).code, Code::kUnavailable);
  Ask(2, FeedCall(model_.revision()));
  Settle();
  AppendBlock(MakeSkipRequest(10'000, /*blocks_in_doubt=*/0));
  Put(1);
  Settle();
  EXPECT_EQ(std::get<api::Answer>(host_.replies.at(2)).code, Code::kCompacted);
}

TEST_F(EngineReadsTest, AReadGetsALargeResultAtOnceOnlyIfItAllowsThat) {
  for (const char* const key : {"a", "b", "c"}) {
    Apply({.key = key, .value = std::string(kMaxTxnResultBytes / 2, 'v')});
  }
  api::RangeCall read{
      .stale = true,
      .transaction = api::EncodeTransaction({.then = {api::TxnGet{.keys = {"a", "d"}}}})};
  Ask(1, read);
  read.allows_large_result = true;
  Ask(2, read);
  Turn();
  const auto entries = [this](std::uint64_t id) {
    const std::string& result = std::get<api::Answer>(host_.replies.at(id)).value;
    return api::DecodeResult(result)->parts.at(0).entries.size();
  };
  EXPECT_EQ(entries(1), 1U);
  EXPECT_EQ(entries(2), 3U);
}

TEST_F(EngineReadsTest, WhileTheUndoLogIsOnANativeListChangesNodesWithoutTheIndex) {
  reads_.ExpectRecentReads();
  Put(3);
  Ask(1, {.view = api::View::kAt, .revision = 3, .is_continuation = true});
  Turn();
  EXPECT_EQ(Take(1).value().entries, std::vector{model_.changes().at(1)});
  EXPECT_FALSE(host_.index);
  EXPECT_GT(TurnsFor({.view = api::View::kAt, .revision = 3}), 1) << "a first part needs authors";
}

TEST_F(EngineReadsTest, ARangeThatIsBeingWrittenIsProvedWithoutTheIndex) {
  Put(3);
  EXPECT_EQ(Prove(3).status().code(), Code::kUnavailable);
  EXPECT_EQ(Prove(4, 3, "k").status().code(), Code::kUnavailable) << "nor is a later part indexed";
  Put(2);
  EXPECT_EQ(Prove(5).value().entries.at(0).version, 4U);
  host_.machine.SetUndoLimit(0);
  EXPECT_EQ(Prove(6, 5).value().entries.at(0).version, 4U) << "the state is kept for later parts";
  EXPECT_FALSE(host_.index);
  EXPECT_EQ(Prove(6, 3).value().entries.at(0).version, 2U) << "a named revision is not declined";
  EXPECT_TRUE(host_.index);
}

TEST_F(EngineReadsTest, ALatePartOfAProofNeedsNoIndex) {
  host_.env.sizes.part_limits.entries = 1;
  Apply({.key = "a", .value = "value"});
  Put(1);
  ASSERT_TRUE(Prove(3).ok());
  Put(1);
  host_.now += 30 * kSecond;
  Turn();
  EXPECT_EQ(Prove(4, 3, "k").value().entries.at(0).version, 1U);
  EXPECT_FALSE(host_.index);
}

}  // namespace
}  // namespace cairn::engine
