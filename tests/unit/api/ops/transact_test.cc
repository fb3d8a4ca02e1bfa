#include "api/ops/transact.h"

#include <gtest/gtest.h>

#include "api/ops/delete_range.h"
#include "base/common/limits.h"
#include "unit/api/ops/fake_node.h"
#include "unit/core/kv/random_requests.h"

namespace cairn::ops::testing {
namespace {

std::vector<api::TxnPart> PartsOf(FakeNode* node, Transact* transact) {
  std::vector<api::TxnPart> parts;
  while (node->Pull(transact)) {
    const OutputInfo& piece = transact->output_info();
    parts.resize(piece.index + 1);
    FakeNode::Append(transact->entries(), &parts.back().entries);
    parts.back().count = piece.count;
    parts.back().more = piece.more;
  }
  return parts;
}

void FillT(FakeNode* node) {
  for (const char* key : {"t/1", "t/2", "t/3"}) {
    node->Put(key, std::string(100'000, key[2]));
  }
}

api::Transaction RangeBetweenPuts() {
  return {.then = {api::TxnPut{"t/a", "a"}, api::TxnGet{{"t/", "t0"}}, api::TxnPut{"t/b", "b"}}};
}

TEST(Transact, RebuildsARangeBetweenTwoChanges) {
  FakeNode node;
  FillT(&node);
  Transact transact(&node.session, RangeBetweenPuts());
  const std::vector<api::TxnPart> parts = PartsOf(&node, &transact);
  ASSERT_TRUE(transact.status().ok());
  EXPECT_TRUE(parts.at(1).entries == node.Present("t/", "t/b"));
  EXPECT_EQ(parts.at(1).count, 4U);
  transact.Restart();
  EXPECT_TRUE(PartsOf(&node, &transact) == parts);
  EXPECT_EQ(node.writes, 1);
}

TEST(Transact, ReadsDeferredValuesAsTheTransactionSawThem) {
  FakeNode node;
  FillT(&node);
  const std::vector<api::Entry> before = node.Present("t/1", "t/2");
  Transact transact(
      &node.session,
      {.then = {api::TxnGet{{"t/1"}}, api::TxnPut{"t/1", "new"}, api::TxnGet{{"absent"}}}},
      {{.wants_count = true}, {.wants_count = true}});
  transact.DeferValues();
  const std::vector<api::TxnPart> parts = PartsOf(&node, &transact);
  ASSERT_TRUE(transact.status().ok());
  EXPECT_TRUE(parts.at(0).entries == before);
  EXPECT_EQ(parts.at(0).count, 1U);
  EXPECT_TRUE(parts.at(2) == api::TxnPart{});
}

TEST(Transact, AnnouncesFurtherReadsOnlyIfItsResultMayLackEntries) {
  const auto announces = [](api::Transaction transaction, bool defers = false) {
    FakeNode node;
    bool announced = false;
    node.before = [&](const api::CallBody& call) {
      const auto* const write = std::get_if<api::Write>(&call);
      announced = announced || (write != nullptr && write->may_read_result);
      return std::nullopt;
    };
    Transact transact(&node.session, std::move(transaction),
                      std::vector<ScanShape>(defers ? 1 : 0));
    if (defers) {
      transact.DeferValues();
    }
    PartsOf(&node, &transact);
    return announced;
  };
  const api::Transaction update{.then = {api::TxnPut{"k", "v"}}, .otherwise = {api::TxnGet{{"k"}}}};
  EXPECT_FALSE(announces(update));
  EXPECT_TRUE(announces(update, /*defers=*/true));
  EXPECT_TRUE(announces(RangeBetweenPuts()));
  EXPECT_TRUE(announces({.then = {api::TxnGet{{"a"}}, api::TxnDelete{{"b"}, true}}}));
  EXPECT_TRUE(announces({.then = {api::TxnGet{.keys = {"a"}, .revision = 1}}}));
}

TEST(Transact, KeepsTryingAfterTheCommitAndNeverSaysUnavailable) {
  for (const Micros outage : {60 * kSecond, 6000 * kSecond}) {
    FakeNode node;
    FillT(&node);
    node.before = [&](const api::CallBody&) {
      return node.writes > 0 && node.now < outage ? std::optional(Unavailable()) : std::nullopt;
    };
    Transact transact(&node.session, RangeBetweenPuts(), {}, {.deadline = 100 * kSecond});
    PartsOf(&node, &transact);
    EXPECT_EQ(transact.status().code(), outage < 100 * kSecond ? Code::kOk : Code::kUnknownOutcome);
  }
}

TEST(Transact, ReadsAgainWithinTheShapeOfTheGet) {
  FakeNode node;
  FillT(&node);
  Transact transact(&node.session, RangeBetweenPuts(),
                    {{.limit = 2, .wants_count = true, .descending = true}});
  const api::TxnPart part = PartsOf(&node, &transact).at(1);
  ASSERT_EQ(part.entries.size(), 2U);
  EXPECT_EQ(part.entries[0].key + part.entries[1].key, "t/at/3");
  EXPECT_EQ(part.count, 4U);
  EXPECT_TRUE(part.more);
  EXPECT_EQ(node.values, 1);
}

TEST(Transact, HasItsOwnRevisionFromItsFirstChangeOn) {
  FakeNode node;
  Transact transact(&node.session, {.then = {api::TxnGet{{"k"}}, api::TxnDelete{{"k"}},
                                             api::TxnPut{"k", "v"}, api::TxnGet{{"k"}}}});
  std::vector<Revision> revisions;
  while (node.Pull(&transact)) {
    revisions.push_back(transact.output_info().revision);
  }
  EXPECT_EQ(revisions, (std::vector<Revision>{1, 1, 2, 2}));
  EXPECT_EQ(node.calls, 2);
}

TEST(Transact, ReadsFromThePastWhatAnotherNodeReturns) {
  FakeNode whole;
  FakeNode forgetful;
  forgetful.forgets_results = true;
  forgetful.limits.entries = 2;
  kv::RandomRequests random(7);
  int compared = 0;
  for (int i = 0; i < 3000; ++i) {
    SCOPED_TRACE(i);
    const Request request = random.Next();
    const Result<api::Transaction> transaction = api::DecodeTransaction(request.value);
    if (request.op != cairn::Op::kTxn || !transaction.ok() || transaction->truncates_deletes) {
      whole.Do(request.op, request.key, request.value);
      forgetful.Do(request.op, request.key, request.value);
      continue;
    }
    Transact told(&whole.session, transaction.value());
    Transact read(&forgetful.session, transaction.value());
    const std::vector<api::TxnPart> due = PartsOf(&whole, &told);
    const std::vector<api::TxnPart> parts = PartsOf(&forgetful, &read);
    ASSERT_EQ(read.applied(), told.applied());
    if (read.status().code() != Code::kUnknownOutcome) {
      ASSERT_EQ(read.status().code(), told.status().code());
      ASSERT_EQ(parts, due);
      compared += due.size() > 1 ? 1 : 0;
    }
  }
  EXPECT_GT(compared, 100);
}

TEST(Transact, SendsNothingThatBreaksALimit) {
  FakeNode node;
  Transact transact(&node.session, {.then = {api::TxnPut{"k", std::string(kMaxValueBytes, 'v')}}});
  EXPECT_FALSE(node.Pull(&transact));
  EXPECT_EQ(transact.status().code(), Code::kUsage);
  EXPECT_EQ(node.calls, 0);
}

TEST(DeleteRange, TakesOneTransaction) {
  FakeNode node;
  FillT(&node);
  const Entries due = node.Present();
  DeleteRange del(&node.session, {{"t/", "t0"}, true});
  for (int pass = 0; pass < 2; ++pass, del.Restart()) {
    EXPECT_TRUE(node.Drain(&del) == due);
    EXPECT_EQ(del.deleted(), 3U);
    EXPECT_EQ(node.writes, 1);
  }
}

TEST(DeleteRange, DeletesNothingIfALeaderOfVersion1RefusesTheRange) {
  FakeNode node;
  for (int i = 0; i < 10; ++i) {
    node.Put(KeyOf(i), std::string(kMaxTxnBytes / 8, 'v'));
  }
  DeleteRange del(&node.session, {{"k", "l"}});
  node.Drain(&del);
  EXPECT_EQ(del.status().code(), Code::kTooLarge);
  EXPECT_EQ(node.Present().size(), 10U);
}

}  // namespace
}  // namespace cairn::ops::testing
