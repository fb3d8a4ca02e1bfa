#include "core/kv/retention.h"

#include <gtest/gtest.h>

#include <utility>
#include <vector>

#include "api/compaction.h"
#include "core/chain/block_format.h"
#include "core/kv/state_machine.h"

namespace cairn::kv {
namespace {

/// Version 3 at slot 1, and puts at slots 2 and 3, which are their revisions too.
class RetentionTest : public ::testing::Test {
 protected:
  static constexpr Hash kDigest{{42}};
  static constexpr RetentionPolicy kCompacted{RetentionPolicy::Kind::kCompacted};

  RetentionTest() {
    Add({MakeVersionRequest(kThirdVersion)});
    Add({Next(Op::kPut, "k", "1")});
    Add({Next(Op::kPut, "k", "2")});
  }
  Request Next(Op op, std::string key, std::string value) {
    ++sequence_;
    return {7, sequence_, sequence_, 0, op, std::move(key), std::move(value)};
  }
  /// Returns the code of the last request.
  Code Add(std::vector<Request> requests) {
    const BlockPtr block =
        chain::Seal(machine_.applied() + 1, machine_.applied_hash(), 1000, std::move(requests));
    const Code code = machine_.Apply(*block).back().code;
    const StateMachine loaded(&table_, 100);
    EXPECT_EQ(loaded.retention(), retention());
    EXPECT_EQ(loaded.compacted(), machine_.compacted());
    return code;
  }
  [[nodiscard]] const Retention& retention() const { return machine_.retention(); }

  Sequence sequence_ = 0;
  MemoryTable table_;
  StateMachine machine_{&table_, 100};
};

TEST_F(RetentionTest, APruneAgreesOnThePendingCheckpointAndCompactsThere) {
  ASSERT_EQ(Add({MakeCheckpointRequest()}), Code::kOk);
  const Checkpoint taken{4, machine_.applied_hash(), 1000, 3, kThirdVersion};
  EXPECT_EQ(retention().pending, taken);
  Add({Next(Op::kPut, "k", "3")});
  EXPECT_EQ(machine_.compacted(), 0U);
  ASSERT_EQ(Add({MakePruneRequest({4, kDigest, 3})}), Code::kOk);
  EXPECT_EQ(retention(),
            (Retention{.enabled_at = 1, .agreed = taken, .digest = kDigest, .agreed_at = 6}));
  EXPECT_EQ(machine_.compacted(), 3U);
  EXPECT_EQ(machine_.revision(), 4U);
}

TEST_F(RetentionTest, APruneNeverLowersTheCompaction) {
  Add({MakeCheckpointRequest()});
  Add({Next(Op::kPut, "k", "3"), Next(Op::kCompact, "", api::EncodeCompaction(4))});
  ASSERT_EQ(Add({MakePruneRequest({4, kDigest, 3})}), Code::kOk);
  EXPECT_EQ(machine_.compacted(), 4U);
}

TEST_F(RetentionTest, StaleAndMalformedRecordsChangeNothing) {
  EXPECT_EQ(Add({MakePruneRequest({3, kDigest, 3})}), Code::kUsage) << "none is pending";
  Add({MakeCheckpointRequest()});
  Add({MakeCheckpointRequest()});
  const Retention before = retention();
  EXPECT_EQ(Add({MakePruneRequest({5, kDigest, 3})}), Code::kUsage) << "it was replaced";
  EXPECT_EQ(Add({Next(Op::kPut, "k", "3"), MakeCheckpointRequest()}), Code::kUsage) << "not alone";
  EXPECT_EQ(Add({Next(Op::kRetain, "", MakeRetainRequest(kCompacted).value)}), Code::kUsage);
  for (const Op op : {Op::kRetain, Op::kCheckpoint, Op::kPrune}) {
    EXPECT_EQ(Add({{.op = op, .value = "\x01"}}), Code::kUsage);
  }
  EXPECT_EQ(retention(), before);
  EXPECT_EQ(Add({MakePruneRequest({6, kDigest, 3})}), Code::kOk);
  EXPECT_EQ(Add({MakePruneRequest({6, {{1}}, 3})}), Code::kUsage) << "it is agreed already";
  EXPECT_EQ(retention().digest, kDigest);
}

TEST_F(RetentionTest, TheRecordsDoNothingBelowVersionThree) {
  MemoryTable table;
  StateMachine machine(&table, 100);
  machine.Apply(*chain::Seal(1, {}, 0, {MakeVersionRequest(kSecondVersion)}));
  for (const Request& record : {MakeRetainRequest(kCompacted), MakeCheckpointRequest()}) {
    const BlockPtr block = chain::Seal(machine.applied() + 1, machine.applied_hash(), 0, {record});
    EXPECT_EQ(machine.Apply(*block).back().code, Code::kUsage);
  }
  EXPECT_FALSE(table.Get(kRetentionRow)) << "an older program may still read this table";
}

TEST_F(RetentionTest, RetainAllWithdrawsACheckpointUnlessItWasOrdered) {
  Add({MakeRetainRequest(kCompacted)});
  Add({MakeCheckpointRequest()});
  Add({MakeRetainRequest({})});
  EXPECT_EQ(Add({MakePruneRequest({5, kDigest, 3})}), Code::kUsage);
  Add({MakeCheckpointRequest({.forced = true})});
  Add({MakeRetainRequest({})});
  EXPECT_EQ(Add({MakePruneRequest({8, kDigest, 3})}), Code::kOk);
  EXPECT_FALSE(retention().forced);
}

TEST_F(RetentionTest, ACheckpointKeepsTheHashesOfItsOwnPolicy) {
  Add({MakeCheckpointRequest({.forced = true})});
  Add({MakeRetainRequest({.drop_hashes = true})});
  EXPECT_EQ(retention().pending.slot, 0U);
  Add({MakeCheckpointRequest({.forced = true})});
  Add({MakePruneRequest({6, kDigest, 3})});
  Add({MakeRetainRequest({})});
  EXPECT_EQ(retention().hashes_from, 6U);
}

TEST_F(RetentionTest, ASkipWithdrawsOnlyACheckpointThatItDoubts) {
  Add({MakeCheckpointRequest()});
  Add({Next(Op::kPut, "k", "3")});
  ASSERT_EQ(Add({MakeSkipRequest(1000, 1)}), Code::kOk);
  EXPECT_EQ(retention().pending.slot, 4U);
  ASSERT_EQ(Add({MakeSkipRequest(2000, 3)}), Code::kOk);
  EXPECT_EQ(retention().pending.slot, 0U);
}

TEST_F(RetentionTest, ASkipDoubtsNoBlockUpToTheAgreedCheckpoint) {
  Add({MakeCheckpointRequest()});
  Add({Next(Op::kPut, "k", "3")});
  Add({MakePruneRequest({4, kDigest, 3})});
  for (Slot slot = 1; slot <= 4; ++slot) {  // as in a state that was loaded from that checkpoint
    table_.Erase(EffectsRecorder::RowKey(slot));
  }
  ASSERT_EQ(Add({MakeSkipRequest(1000, 5)}), Code::kOk);
  EXPECT_EQ(machine_.skips().all().back().common_until, 3U);
}

TEST_F(RetentionTest, ADamagedRowIsFoundBeforeItIsLoaded) {
  table_.Put(kRetentionRow, EncodeRetention(retention()) + "x");
  EXPECT_EQ(CheckFormat(table_).code(), Code::kIntegrity);
}

}  // namespace
}  // namespace cairn::kv
