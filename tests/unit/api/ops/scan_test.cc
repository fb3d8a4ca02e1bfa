#include "api/ops/scan.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "api/compaction.h"
#include "api/ops/list_versions.h"
#include "base/common/limits.h"
#include "unit/api/ops/fake_node.h"

namespace cairn::ops::testing {
namespace {

constexpr api::LeaseId kLease = 5;

/// What etcd does with all entries in memory, before the limit.
Entries Sorted(Entries all, const ScanShape& shape) {
  std::erase_if(all, [&](const api::Entry& entry) {
    const api::RevisionFilter& filter = shape.filter;
    return entry.revision < filter.min_revision ||
           (filter.max_created != 0 && entry.created > filter.max_created);
  });
  const auto less = [&](const api::Entry& a, const api::Entry& b) {
    return shape.sort == SortBy::kKey       ? a.key < b.key
           : shape.sort == SortBy::kVersion ? a.version < b.version
           : shape.sort == SortBy::kCreated ? a.created < b.created
           : shape.sort == SortBy::kValue   ? a.value < b.value
                                            : a.revision < b.revision;
  };
  std::ranges::stable_sort(all, [&](const auto& a, const auto& b) {
    return shape.descending ? less(b, a) : less(a, b);
  });
  for (api::Entry& entry : all) {
    entry.value = shape.keys_only ? "" : entry.value;
  }
  return all;
}

TEST(Scan, AgreesWithASortInMemoryWhileOthersWrite) {
  std::mt19937 random(41);
  const auto below = [&](std::uint64_t end) -> std::uint64_t { return random() % end; };
  for (int run = 0; run < 1500; ++run) {
    SCOPED_TRACE(run);
    FakeNode node;
    node.Do(cairn::Op::kLease, {}, api::EncodeGrant({kLease, 100}));
    const auto change = [&] {
      const std::string key = KeyOf(static_cast<int>(below(16)));
      below(6) == 0
          ? node.Do(cairn::Op::kDel, key, {})
          : node.Do(
                {.then = {api::TxnPut{key, std::string(1 + below(4), 'v'), below(2) * kLease}}});
    };
    for (std::uint64_t i = below(30); i > 0; --i) {
      change();
    }
    node.limits.entries = 1 + below(6);
    node.limits.versions = 1 + below(30);
    ScanQuery query{.from = below(2) == 0 ? "" : KeyOf(3),
                    .to = below(2) == 0 ? "" : KeyOf(13),
                    .shape = {.limit = below(2) * below(20),
                              .keys_only = below(3) == 0,
                              .count_only = below(8) == 0,
                              .wants_count = below(2) == 0,
                              .wants_next = below(2) == 0,
                              .filter = {.min_revision = below(3) / 2 * below(20),
                                         .max_created = below(3) / 2 * below(20)},
                              .sort = static_cast<SortBy>(below(2) * below(5)),
                              .descending = below(2) == 0},
                    .lease = below(4) / 3 * kLease,
                    .max_buffer_bytes = 1 + below(1000)};
    std::size_t spare = below(5000);
    query.spare_buffer_bytes = below(2) == 0 ? &spare : nullptr;
    const ScanShape& shape = query.shape;
    const Revision revision = node.revision();
    Entries all = node.Present(query.from, query.to);
    std::erase_if(all,
                  [&](const api::Entry& entry) { return query.lease != 0 && entry.lease == 0; });
    Entries due = shape.count_only ? Entries() : Sorted(all, shape);
    std::optional<std::string> next;
    if (shape.limit != 0 && due.size() > shape.limit) {
      next = due[shape.limit].key;
      due.resize(shape.limit);
    }
    if (below(3) == 0) {
      query.revision = revision;
      query.wants_current_revision = true;
      change();
    }
    const Revision present = node.revision();
    node.before = [&](const api::CallBody&) {
      if (node.calls > 0 && node.calls < 8) {
        change();
      }
      return std::nullopt;
    };
    Scan scan(query);
    for (int pass = 0; pass < 2; ++pass, scan.Restart()) {
      ASSERT_EQ(node.Drain(&scan), due);
      ASSERT_TRUE(scan.status().ok());
      const ScanSummary& found = scan.summary();
      ASSERT_EQ(found.revision, revision);
      ASSERT_EQ(found.current_revision, present);
      ASSERT_EQ(found.returned, due.size());
      ASSERT_TRUE(!(shape.wants_count || shape.count_only) || found.count == all.size());
      ASSERT_TRUE(!(shape.wants_count || shape.wants_next) || found.more == next.has_value());
      ASSERT_TRUE(!shape.wants_next || found.next == next);
    }
  }
}

/// Each value fills a part.
void FillLarge(FakeNode* node, int keys) {
  node->limits.bytes = 100;
  for (int i = 0; i < keys; ++i) {
    node->Put(KeyOf(i), std::string(1000, 'v'));
  }
}

TEST(Scan, LoadsNoNeedlessValues) {
  FakeNode node;
  FillLarge(&node, 60);
  for (const ScanShape& shape :
       {ScanShape{.limit = 1, .wants_count = true, .descending = true},
        ScanShape{.count_only = true}, ScanShape{.limit = 34, .wants_count = true},
        ScanShape{.limit = 34, .wants_next = true},
        ScanShape{.limit = 2, .wants_count = true, .sort = SortBy::kCreated}}) {
    node.values = 0;
    Scan scan({.shape = shape});
    EXPECT_EQ(node.Drain(&scan).size(), shape.limit);
    EXPECT_EQ(node.values, static_cast<int>(shape.limit));
  }
}

TEST(Scan, HoldsNoMoreThanItsMemoryAndOnePart) {
  FakeNode node;
  FillLarge(&node, 60);
  for (const Revision revision : {Revision{0}, node.revision()}) {
    for (const ScanShape& shape :
         {ScanShape{}, ScanShape{.descending = true}, ScanShape{.sort = SortBy::kValue},
          ScanShape{.sort = SortBy::kRevision}}) {
      Scan scan({.shape = shape, .revision = revision, .max_buffer_bytes = 5000});
      std::size_t held = 0;  // entries since the last call
      node.before = [&held](const api::CallBody&) { return held = 0, std::nullopt; };
      while (node.Pull(&scan)) {
        held += scan.entries().size();
        EXPECT_LE(held, 5U);
      }
      EXPECT_EQ(scan.summary().returned, 60U);
    }
  }
}

TEST(Scan, SortsWithoutACallForEachValueAndReadsNoValueThrice) {
  FakeNode node;
  for (int i = 0; i < 600; ++i) {
    node.Put(std::to_string(i), std::string(1000, 'v'));
  }
  Scan all({});
  ASSERT_EQ(node.Drain(&all).size(), 600U);
  const int one_pass = std::exchange(node.calls, 0);
  node.values = 0;
  Scan scan({.shape = {.sort = SortBy::kRevision}, .max_buffer_bytes = 150'000});
  EXPECT_EQ(node.Drain(&scan).size(), 600U);
  EXPECT_LE(node.calls, 2 * one_pass);
  EXPECT_LE(node.values, 2 * 600);
}

TEST(Scan, SortsOnceAndReadsEachValueOnceToMeasureAndSendAResult) {
  constexpr int kKeys = 600;
  constexpr std::size_t kSpareBytes = 1 << 20;
  FakeNode node;
  for (int i = 0; i < kKeys; ++i) {
    node.Put(std::to_string(i), std::string(1000 + i, 'v'));
  }
  node.limits.entries = 10;
  std::size_t spare = kSpareBytes;
  {
    Scan scan({.shape = {.sort = SortBy::kRevision},
               .max_buffer_bytes = 5000,
               .spare_buffer_bytes = &spare});
    ASSERT_TRUE(node.Pull(&scan));
    const std::size_t first = scan.entries().size();
    scan.AllowBlankValues();
    const Entries measured = node.Drain(&scan);
    EXPECT_LT(spare, kSpareBytes);
    scan.Restart();
    const Entries sent = node.Drain(&scan);
    ASSERT_EQ(sent.size(), first + measured.size());
    for (std::size_t i = 0; i < sent.size(); ++i) {
      EXPECT_EQ(sent[i].value, std::string(1000 + i, 'v'));
      EXPECT_TRUE(i < first || measured[i - first].value.size() == sent[i].value.size());
    }
  }
  EXPECT_LE(node.values, kKeys + 3 * 10) << "only the first parts are read twice";
  EXPECT_LE(node.calls, 2 * kKeys / 10 + 2);
  EXPECT_EQ(spare, kSpareBytes);
}

TEST(Scan, ReadsOneKeyWithOneCall) {
  FakeNode node;
  node.Put("k", "v");
  Scan scan({.from = "k",
             .to = api::KeyAfter("k"),
             .shape = {.limit = 1, .wants_count = true, .descending = true}});
  EXPECT_EQ(node.Drain(&scan).size(), 1U);
  EXPECT_EQ(node.calls, 1);
}

TEST(Scan, GoesOnAfterTheLongestKeyWithAKeyThatIsAllowed) {
  FakeNode node;
  node.Put(std::string(kMaxKeyBytes, 'a'), "v");
  node.Put("b", "v");
  node.before = [](const api::CallBody& call) {
    EXPECT_LE(std::get<api::RangeCall>(call).from.size(), kMaxKeyBytes);
    return std::nullopt;
  };
  Scan scan({.shape = {.limit = 1, .wants_count = true}});
  node.Drain(&scan);
  EXPECT_EQ(scan.summary().count, 2U);
}

TEST(Scan, SurvivesACompactionOnlyAfterItsFirstPart) {
  FakeNode node;
  FillLarge(&node, 3);
  Scan begun({});
  Scan late({.revision = node.revision()});
  ASSERT_TRUE(node.Pull(&begun));
  node.Put("z", "v");
  node.Do(cairn::Op::kCompact, {}, api::EncodeCompaction(node.revision()));
  EXPECT_EQ(node.Drain(&begun).size(), 2U);
  begun.Restart();
  EXPECT_EQ(node.Drain(&begun).size(), 3U);
  EXPECT_TRUE(node.Drain(&late).empty());
  EXPECT_EQ(late.status().code(), Code::kCompacted);
}

TEST(ListVersions, ComeNewestFirstOverSeveralParts) {
  FakeNode node;
  node.limits.blocks = 2;
  for (int i = 1; i <= 7; ++i) {
    node.Put("k", std::to_string(i));
  }
  for (const auto& [limit, due] : {std::pair(0U, "7654321"), std::pair(3U, "765")}) {
    ListVersions versions("k", limit);
    std::string values;
    for (const api::Entry& entry : node.Drain(&versions)) {
      values += entry.value;
    }
    EXPECT_EQ(values, due);
    EXPECT_EQ(versions.count(), values.size());
  }
}

}  // namespace
}  // namespace cairn::ops::testing
