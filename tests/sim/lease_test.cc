// Leases over changes of leaders: they never end before their time, and always soon after it.

#include <gtest/gtest.h>

#include <algorithm>

#include "sim/scenario.h"

namespace cairn::sim {
namespace {

constexpr api::LeaseId kLease = 7;
constexpr Micros kLife = 2 * kSecond;

/// Keeps one lease alive, at any node, and knows until when it must exist.
class Holder {
 public:
  explicit Holder(World* world) : world_(world) {}

  bool Grant() {
    Request request;
    request.client = request.sequence = request.first_open = 1;
    request.op = Op::kLease;
    request.value = api::EncodeGrant({kLease, kLife / kSecond});
    bool granted = false;
    const Micros asked = world_->now();
    world_->Write(world_->Leader(), request,
                  [&granted](const api::Answer& answer) { granted = answer.code == Code::kOk; });
    const bool done = world_->RunUntil([&] { return granted; }, kSecond);
    lives_until_ = asked + kLife;
    return done;
  }

  void KeepAlive() {
    const NodeId node = world_->ids()[world_->random().Below(world_->ids().size())];
    const Micros asked = world_->now();
    world_->AskLease(node, {kLease, true}, [this, asked](const api::Answer& answer) {
      if (answer.code == Code::kOk && !api::DecodeLeases(answer.value).empty()) {
        lives_until_ = std::max(lives_until_, asked + kLife);
      }
    });
  }

  /// Whether some node has applied the end of the lease.
  [[nodiscard]] bool Ended() const {
    return std::ranges::any_of(world_->ids(), [this](NodeId id) {
      return world_->Up(id) && world_->machine(id).applied() > granted_at_ &&
             !world_->machine(id).leases().Has(kLease);
    });
  }
  void Granted() { granted_at_ = world_->machine(world_->Leader()).applied(); }
  [[nodiscard]] Micros lives_until() const { return lives_until_; }

 private:
  World* world_;
  Micros lives_until_ = 0;
  Slot granted_at_ = 0;
};

TEST(LeaseTest, ALeaseLivesAsLongAsWasConfirmedWhoeverLeads) {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    Scenario s(3 + 2 * (seed % 2), seed);
    ASSERT_TRUE(s.Form());
    Holder holder(&s.world);
    ASSERT_TRUE(holder.Grant());
    ASSERT_TRUE(s.world.RunUntil([&] { return s.Settled(); }, kSecond));
    holder.Granted();
    // The holder is late now and then, so that some leases end.
    for (int turn = 0; turn < 60 && !holder.Ended(); ++turn) {
      if (s.world.random().Chance(0.7)) {
        holder.KeepAlive();
      }
      if (const NodeId leader = s.world.Leader(); leader != 0 && s.world.random().Chance(0.2)) {
        if (s.world.random().Chance(0.5)) {  // it wakes up and does not know of the next leader
          s.world.Pause(leader, kLife / 2);
        } else {
          s.world.random().Chance(0.5) ? s.world.Kill(leader)
                                       : s.Split({{leader}, s.Except({leader})});
        }
      }
      s.world.RunUntil([&] { return holder.Ended(); }, kLife / 4);
      if (s.world.random().Chance(0.5)) {  // else the old leader may be asked while others elect
        for (const NodeId id : s.world.ids()) {
          s.world.Start(id);
        }
        s.world.Heal();
      }
    }
    if (holder.Ended()) {
      EXPECT_GE(s.world.now(), holder.lives_until()) << "seed " << seed;
    }
  }
}

TEST(LeaseTest, ALeaseThatNobodyKeepsAliveEndsSoonAfterItsTime) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Scenario s(3, seed);
    ASSERT_TRUE(s.Form());
    Holder holder(&s.world);
    ASSERT_TRUE(holder.Grant());
    ASSERT_TRUE(s.world.RunUntil([&] { return s.Settled(); }, kSecond));
    holder.Granted();
    EXPECT_TRUE(s.world.RunUntil([&] { return holder.Ended(); }, kLife + kSecond / 2));
    EXPECT_GE(s.world.now(), holder.lives_until()) << "seed " << seed;
  }
}

TEST(LeaseTest, AnExpiryInABlockOutlastsWritesThatFullDisksRefuse) {
  WorldOptions options = SeededOptions(3, 1);
  options.slots_in_flight = 1;
  options.delay_min = options.delay_max = 5'000;
  Scenario s(options);
  ASSERT_TRUE(s.Form(5 * kSecond));
  Holder holder(&s.world);
  ASSERT_TRUE(holder.Grant());
  s.world.RunFor(kLife / 2);
  holder.Granted();
  const NodeId leader = s.world.Leader();
  const paxos::Log& log = s.world.replica(leader).acceptor().log();
  ASSERT_TRUE(s.world.RunUntil([&] { return log.tip() > log.decided(); }, kLife));
  for (const NodeId id : s.Except({leader})) {
    s.world.FillDisk(id, kLife / 2, 0);
  }
  Code code = Code::kOk;
  s.world.Write(leader, {2, 1, 1, 0, Op::kPut, "a", "1"},
                [&code](const api::Answer& answer) { code = answer.code; });
  ASSERT_TRUE(s.world.RunUntil([&code] { return code == Code::kFull; }, kLife / 4));
  holder.KeepAlive();
  ASSERT_TRUE(s.world.RunUntil([&] { return holder.Ended(); }, 2 * kLife));
  EXPECT_GE(s.world.now(), holder.lives_until());
}

TEST(LeaseTest, TenThousandLeasesEndTogetherWithinHalfASecond) {
  WorldOptions options = SeededOptions(3, 1);
  options.delay_min = options.delay_max;  // Blocks keep their order, as over TCP.
  Scenario s(options);
  ASSERT_TRUE(s.Form());
  const NodeId leader = s.world.Leader();
  for (api::LeaseId id = 1; id <= 10'000; ++id) {
    s.world.Write(leader, {1, id, id, 0, Op::kLease, {}, api::EncodeGrant({id, kLife / kSecond})},
                  [](const api::Answer&) {});
  }
  const auto& leases = s.world.machine(leader).leases().all();
  ASSERT_TRUE(s.world.RunUntil([&] { return leases.size() == 10'000; }, kSecond));
  EXPECT_TRUE(s.world.RunUntil([&] { return leases.empty(); }, kLife + kSecond / 2))
      << leases.size() << " are left";
}

}  // namespace
}  // namespace cairn::sim
