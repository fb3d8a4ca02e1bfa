// The ways out when all disks are full: delete keys, or move to larger disks.

#include <gtest/gtest.h>

#include <memory>

#include "api/lease.h"
#include "api/transaction_format.h"
#include "sim/changes.h"
#include "sim/proofs.h"
#include "sim/scenario.h"

namespace cairn::sim {
namespace {

class AllDisksFull : public Scenario {
 public:
  explicit AllDisksFull(std::uint64_t seed, std::size_t spares = 0)
      : Scenario(OptionsFor(seed, spares)) {
    EXPECT_TRUE(Form());
    world.RunFor(kSecond);
  }

  void Fill(std::size_t reserve = 1 << 20) {
    for (const NodeId node : world.ids()) {
      world.FillDisk(node, 3600 * kSecond, reserve);
    }
    world.RunFor(kSecond);
  }
  Code Send(Op op, std::string key, std::string value = {}) {
    ++sent_;
    const Request request{99, sent_, sent_, 0, op, std::move(key), std::move(value)};
    const auto code = std::make_shared<std::optional<Code>>();
    (void)world.Write(1, request, [code](const api::Answer& answer) { *code = answer.code; });
    world.RunUntil([&] { return code->has_value(); }, 2 * kSecond);
    return code->value_or(Code::kUnknownOutcome);
  }
  Code Transact(std::vector<api::TxnOperation> then, std::vector<api::Compare> compares = {}) {
    return Send(Op::kTxn, "", api::EncodeTransaction({std::move(compares), std::move(then)}));
  }

 private:
  static WorldOptions OptionsFor(std::uint64_t seed, std::size_t spares) {
    WorldOptions options = SeededOptions(3, seed);
    options.spares = spares;
    return options;
  }

  Sequence sent_ = 0;
};

TEST(AllDisksFullTest, OnlyRequestsThatFreeSpaceUseTheReserve) {
  AllDisksFull s(1);
  for (const char* key : {"a", "b/1", "b/2", "c"}) {
    ASSERT_EQ(s.Send(Op::kPut, key, "value"), Code::kOk);
  }
  ASSERT_EQ(s.Send(Op::kLease, "", api::EncodeGrant({7, 600})), Code::kOk);
  s.Fill();
  const api::TxnDelete range{.keys = {"b/", "b0"}};
  EXPECT_EQ(s.Send(Op::kPut, "d", "value"), Code::kFull);
  EXPECT_EQ(s.Transact({range, api::TxnPut{.key = "d"}}), Code::kFull);
  EXPECT_EQ(s.Transact({range}, {api::ValueIs("c", "other")}), Code::kFull);
  for (const Code expected : {Code::kOk, Code::kFull}) {  // the second time, nothing is left
    EXPECT_EQ(s.Send(Op::kDel, "a"), expected);
    EXPECT_EQ(s.Transact({range}, {api::ValueIs("c", "value")}), expected);
    EXPECT_EQ(s.Send(Op::kRevoke, "", api::EncodeRevoke({7, 0})), expected);
  }
  EXPECT_EQ(s.Trouble(), "none");
}

TEST(AllDisksFullTest, ALeaseExpires) {
  AllDisksFull s(1);
  ASSERT_EQ(s.Send(Op::kLease, "", api::EncodeGrant({7, 3})), Code::kOk);
  s.Fill();
  const Slot decided = s.world.decided();
  s.world.RunFor(5 * kSecond);
  ASSERT_EQ(s.world.decided(), decided + 1) << s.Trouble();
  const paxos::Log& log = s.world.replica(s.world.Leader()).acceptor().log();
  EXPECT_EQ(log.tip_block().requests.front().op, Op::kRevoke);
}

TEST(AllDisksFullTest, NodesMoveToLargerDisksOneByOneAndProofsGoOn) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    AllDisksFull s(seed);
    s.Fill();
    for (const NodeId node : s.world.ids()) {
      s.world.FillDisk(node, 0, 0);
      ASSERT_TRUE(s.world.LoseDisk(node)) << "seed " << seed << ", node " << node;
      s.world.RunFor(5 * kSecond);
      ASSERT_TRUE(s.world.replica(node).IsVoter()) << s.Words(node);
    }
    EXPECT_TRUE(s.Writes(1, kSecond)) << s.Trouble();
    EXPECT_EQ(Prover(&s.world).AllProve(), std::nullopt);
  }
}

TEST(AllDisksFullTest, LargerMachinesAreAddedAndTheFullOnesRemoved) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    AllDisksFull s(seed, 3);
    s.Fill();
    for (NodeId node = 4; node <= 6; ++node) {
      ASSERT_EQ(AddVoter(&s.world, node), std::nullopt) << "seed " << seed;
      const NodeId leader = s.world.Leader();
      const NodeId full = leader <= 3 ? leader : s.world.roll().voters().begin()->first;
      ASSERT_EQ(Retire(&s.world, full), std::nullopt) << "seed " << seed;
    }
    EXPECT_TRUE(s.Writes(4, kSecond)) << s.Trouble();
    EXPECT_EQ(Prover(&s.world).AllProve(), std::nullopt);
  }
}

}  // namespace
}  // namespace cairn::sim
