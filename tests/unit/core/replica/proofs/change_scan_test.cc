#include "core/replica/proofs/change_scan.h"

#include <gtest/gtest.h>

#include "api/transaction_format.h"
#include "unit/core/replica/one_node.h"

namespace cairn::replica {
namespace {

class ChangeScanTest : public ::testing::Test {
 protected:
  void SetUp() override { Append({MakeVersionRequest(kSecondVersion)}); }
  void Append(std::vector<Request> requests) {
    blocks_.push_back(
        chain::Seal(blocks_.size(), blocks_.back()->hash, blocks_.size(), std::move(requests)));
    machine_.Apply(*blocks_.back());
  }
  Request Put(const std::string& key) { return PutOf(7, ++sequence_, key, "v"); }
  Request Transact(const api::Transaction& transaction) {
    Request request = PutOf(7, ++sequence_, "", api::EncodeTransaction(transaction));
    request.op = Op::kTxn;
    return request;
  }
  /// Lists the changes from "b" to "y" as sign, key and revision, with a bar after each part, or the error.
  std::string Scan(Revision first, Revision last, std::size_t max_events = 100,
                   std::size_t max_bytes = 1 << 20) {
    const auto read = [this](Slot slot) {
      ++reads_;
      return Result<BlockPtr>(blocks_.at(slot));
    };
    std::string text;
    for (chain::SpanPosition begin{first}; begin.revision != 0; text += "|") {
      ChangeScan scan({.from = "b", .to = "y", .revision = last, .begin = begin}, max_bytes);
      std::size_t count = 0;
      const auto visit = [&](const kv::Change& change, Micros) {
        if (++count <= max_events) {
          text += (change.is_delete ? "-" : "+") + std::string(change.key) +
                  std::to_string(change.revision);
        }
        return count <= max_events;
      };
      while (!scan.is_done()) {
        if (const Status status = scan.Step(machine_, base_, read, visit); !status.ok()) {
          return std::string(CodeName(status.code()));
        }
      }
      begin = scan.next();
    }
    return text;
  }

  std::vector<BlockPtr> blocks_{paxos::Genesis()};
  Sequence sequence_ = 0;
  int reads_ = 0;
  kv::Base base_;
  kv::MemoryTable table_;
  kv::StateMachine machine_{&table_, 100, kSessionRest, /*piece_keys=*/2};
};

TEST_F(ChangeScanTest, PartsOfAnySizeGiveEachChangeOnce) {
  Append({Put("a"), Put("b"), Put("c"), Put("d"), Put("e"), Put("f"), Put("g")});
  Append({Put("z"),
          Transact({.then = {api::TxnPut{.key = "w"}, api::TxnDelete{.keys = {"a", "h"}},
                             api::TxnPut{.key = "x"}}}),
          Put("b")});
  EXPECT_EQ(Scan(8, 10, 4), "+g8+w10-b10-c10|-d10-e10-f10-g10|+x10|");
  for (std::size_t size = 1; size < 17; ++size) {
    std::string joined = Scan(1, 11, size);
    std::erase(joined, '|');
    EXPECT_EQ(joined, "+b3+c4+d5+e6+f7+g8+w10-b10-c10-d10-e10-f10-g10+x10+b11") << size;
  }
}

TEST_F(ChangeScanTest, OnlyBlocksThatChangedAKeyAreReadAndCounted) {
  for (const char* key : {"b", "a", "c"}) {
    const Request put = Put(key);
    for (int copy = 0; copy < 20; ++copy) {
      Append({put});
    }
  }
  EXPECT_EQ(Scan(1, 4, 100, /*max_bytes=*/1), "+b2||+c4|");
  EXPECT_EQ(reads_, 3);
  base_ = {.slot = 10, .revision = 2};
  EXPECT_EQ(Scan(3, 4, 100, /*max_bytes=*/1), "|+c4|");
}

TEST_F(ChangeScanTest, ASpanCrossesARestoreButNotTheBase) {
  EXPECT_EQ(Scan(1, 1), "|");
  Append({Put("b")});
  Append({MakeSkipRequest(100)});
  Append({Put("c")});
  EXPECT_EQ(Scan(1, 101), "+b2+c101|");
  EXPECT_EQ(Scan(50, 100), "|");
  EXPECT_EQ(Scan(1, 50), "compacted");
  EXPECT_EQ(Scan(103, 101), "usage");
  base_ = {.slot = 2, .revision = 2};
  EXPECT_EQ(Scan(3, 101), "+c101|");
  EXPECT_EQ(Scan(2, 101), "compacted");
  base_ = {.slot = 1, .revision = 1};
  EXPECT_EQ(Scan(1, 101), "compacted");
}

}  // namespace
}  // namespace cairn::replica
