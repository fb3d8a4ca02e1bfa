#include "core/engine/range_count_cache.h"

#include <gtest/gtest.h>

#include <map>
#include <random>
#include <vector>

#include "base/common/limits.h"
#include "core/chain/block_format.h"
#include "core/kv/range.h"

namespace cairn::engine {
namespace {

class RangeCountsTest : public ::testing::Test {
 protected:
  struct Page {
    std::vector<std::string> keys;
    std::uint64_t count = 0;
  };

  static std::string Key(std::uint64_t number) { return std::to_string(100'000 + number); }
  void Write(Op op, const std::string& key) {
    Request request;
    request.client = 7;
    request.sequence = request.first_open = ++sequence_;
    request.op = op;
    request.key = key;
    (void)machine_.Apply(
        *chain::Seal(machine_.applied() + 1, machine_.applied_hash(), 1, {std::move(request)}));
  }
  /// Keeps a copy of the present state, and returns its revision.
  Revision Capture() {
    kv::MemoryTable& copy = states_[machine_.revision()];
    table_.Scan("", "", [&](std::string_view key, std::string_view value) {
      copy.Put(key, value);
      return true;
    });
    return machine_.revision();
  }
  Revision Fill(std::uint64_t keys) {
    for (std::uint64_t i = 0; i < keys; ++i) {
      Write(Op::kPut, Key(i));
    }
    return Capture();
  }
  /// Reads and counts part by part, as ops::ForwardScan does. `counts` may be null.
  Page ReadPage(RangeCountCache* counts, api::RangeCall call) {
    const auto read = [this](const api::RangeCall& one) -> Result<api::RangePart> {
      api::RangePart part =
          kv::ReadRange(states_.at(one.revision), {.revision = one.revision}, one, {.entries = 8});
      visited_ += part.count;
      return part;
    };
    call.view = api::View::kAt;
    call.counts_rest = true;
    Page page;
    do {
      call.count_only = call.limit == 0;
      const api::RangePart part =
          (counts == nullptr ? read(call) : counts->Read(call, call.revision, read)).value();
      for (const api::Entry& entry : part.entries) {
        page.keys.push_back(entry.key);
      }
      page.count += part.count;
      call.limit -= part.entries.size();
      call.from = part.next;
    } while (!call.from.empty());
    return page;
  }
  /// Lists the keys through the nodes in turn, and returns the number of keys that all nodes visited.
  std::uint64_t List(std::uint64_t keys, std::uint64_t limit, std::size_t nodes) {
    std::vector<RangeCountCache> counts(nodes);
    api::RangeCall call{.to = Key(keys), .limit = limit, .revision = machine_.revision()};
    visited_ = 0;
    for (std::uint64_t n = 0; n * limit < keys; ++n) {
      const Page page = ReadPage(&counts[n % nodes], call);
      EXPECT_EQ(page.count, keys - n * limit);
      EXPECT_EQ(page.keys.at(0), Key(n * limit));
      call.from = api::KeyAfter(page.keys.back());
    }
    return visited_;
  }

  kv::MemoryTable table_;
  kv::StateMachine machine_{&table_, 10};
  std::map<Revision, kv::MemoryTable> states_;
  Sequence sequence_ = 0;
  std::uint64_t visited_ = 0;
};

// A part returns 8 keys and counts 32, so the larger pages and their gaps take several parts.
TEST_F(RangeCountsTest, APagedListVisitsALinearNumberOfKeysAlsoWithGaps) {
  Fill(4'000);
  for (const std::size_t nodes : {1U, 3U, 5U}) {
    for (const std::uint64_t limit : {1U, 5U, 50U}) {
      for (const std::uint64_t keys : {400U, 4'000U}) {
        // Each node counts the range once, and then passes each key as part of a page or of a gap.
        EXPECT_LE(List(keys, limit, nodes), 3 * nodes * keys)
            << keys << " keys, " << limit << " a page, " << nodes << " nodes";
      }
    }
  }
}

TEST_F(RangeCountsTest, CountsEqualUncachedCountsUnderRandomOperations) {
  for (const std::size_t max_bytes : {0U, 1'000U, 100'000U}) {
    std::mt19937_64 random(max_bytes);
    RangeCountCache counts(max_bytes);
    std::vector<Revision> revisions = {Fill(200)};
    for (int step = 0; step < 2'000; ++step) {
      if (random() % 100 == 0) {
        for (int i = 0; i < 40; ++i) {
          const Op op = random() % 2 == 0 ? Op::kPut : Op::kDel;
          Write(op, Key(random() % 200));
        }
        revisions.push_back(Capture());
      }
      api::RangeCall call{.from = random() % 10 == 0 ? "" : Key(random() % 210),
                          .to = random() % 2 == 0 ? "" : Key(100 + 50 * (random() % 2)),
                          .limit = random() % 20,
                          .revision = revisions[random() % revisions.size()]};
      call.filter.min_revision = random() % 10 == 0 ? call.revision - 50 : 0;
      call.lease = random() % 20 == 0 ? 5 : 0;
      const Page expected = ReadPage(nullptr, call);
      const Page page = ReadPage(&counts, call);
      ASSERT_EQ(page.count, expected.count) << "step " << step;
      ASSERT_EQ(page.keys, expected.keys) << "step " << step;
      ASSERT_LE(counts.bytes(), max_bytes);
    }
  }
}

TEST_F(RangeCountsTest, APageMayEndAtAKeyOfTheMaximumLength) {
  Write(Op::kPut, std::string(kMaxKeyBytes, 'a'));
  Write(Op::kPut, "b");
  Write(Op::kPut, std::string(kMaxKeyBytes, '\xff'));
  const Revision revision = Capture();
  RangeCountCache counts;
  for (const std::uint64_t limit : {1U, 1U, 3U}) {
    EXPECT_EQ(ReadPage(&counts, {.limit = limit, .revision = revision}).count, 3U);
  }
  EXPECT_EQ(ReadPage(&counts, {.from = "b", .limit = 1, .revision = revision}).count, 2U);
}

TEST_F(RangeCountsTest, ACachedCountDoesNotHideAnError) {
  const Revision revision = Fill(100);
  RangeCountCache counts;
  ASSERT_EQ(ReadPage(&counts, {.limit = 5, .revision = revision}).count, 100U);
  const auto refuse = [](const api::RangeCall&) -> Result<api::RangePart> {
    return Status(Code::kCompacted, "compacted");
  };
  const api::RangeCall call{.count_only = true, .view = api::View::kAt, .counts_rest = true};
  EXPECT_EQ(counts.Read(call, revision, refuse).status().code(), Code::kCompacted);
}

}  // namespace
}  // namespace cairn::engine
