// How a node parks and wakes calls for the past, turn by turn: without sockets, and with the test's clock.

#include <gtest/gtest.h>

#include "node/fixture.h"
#include "node/service/past.h"
#include "tests/kv/random_requests.h"
#include "tests/kv/store_model.h"

namespace cairn::node {
namespace {

/// Keeps the replies and the postponed calls.
class RecordingDoor final : public door::Door {
 public:
  void Reply(const door::ReturnAddress& to, const api::ReplyBody& body) override {
    EXPECT_TRUE(replies.emplace(to.call_id, body).second) << "a call gets one reply";
  }
  void Owe(door::InboundCall call) override { owed_.push_back(std::move(call)); }
  void Pay(const std::function<std::size_t(door::InboundCall&)>& serve,
           const std::function<bool()>& /*time_is_up*/) override {
    for (door::InboundCall& call : std::exchange(owed_, {})) {
      serve(call);
    }
  }
  [[nodiscard]] bool OwesNow() const override { return !owed_.empty(); }

  std::optional<door::InboundCall> Next() override { return std::nullopt; }
  void SetCallers(door::Callers /*callers*/, bool /*plain_links*/) override {}
  void SetFormed(const Hash& /*block_1*/) override {}
  [[nodiscard]] bool HasRoom(const door::ReturnAddress& /*to*/) const override { return true; }
  void Await(door::ReturnAddress* /*to*/, std::size_t /*bytes*/) override {}
  [[nodiscard]] std::uint64_t dropped() const override { return 0; }
  [[nodiscard]] std::uint64_t unsent() const override { return 0; }
  [[nodiscard]] int descriptor() const override { return -1; }
  [[nodiscard]] bool MayReceive() override { return false; }
  void Look() override {}
  void Tend() override {}
  void StayAlive() override {}
  [[nodiscard]] net::Traffic traffic() const override { return {}; }

  std::map<std::uint64_t, api::ReplyBody> replies;  ///< By the call's id.

 private:
  std::vector<door::InboundCall> owed_;
};

class PastTurnsTest : public ::testing::Test {
 protected:
  void Apply(Request request) {
    kv::StateMachine& machine = *memory_.machine;
    const Slot slot = machine.applied() + 1;
    request.client = 1;
    request.sequence = request.first_open = slot;
    model_.Apply(request, slot);
    chain_[slot] = chain::Seal(slot, machine.applied_hash(), 0, {std::move(request)});
    machine.Apply(*chain_[slot]);
  }
  void Put(int times) {
    for (int i = 0; i < times; ++i) {
      Apply(testing::PutRequest(0, "key", "value"));
    }
  }
  void Ask(std::uint64_t id, const api::RangeCall& call) { door_.Owe({{.call_id = id}, call}); }
  /// A turn has time for one block.
  void Turn() {
    const auto time_is_up = [] { return true; };
    past_.Work(now_, time_is_up);
    door_.Pay([&](door::InboundCall& call) { return past_.Serve(call, now_, time_is_up); },
              time_is_up);
  }
  std::optional<api::RangePart> Take(std::uint64_t id) {
    const auto reply = door_.replies.extract(id);
    return reply ? std::optional(std::get<api::RangePart>(reply.mapped())) : std::nullopt;
  }
  /// The number of turns until the call has its reply.
  int TurnsFor(const api::RangeCall& call) {
    constexpr int kNever = 10'000;
    Ask(0, call);
    int turns = 0;
    for (; !Take(0) && turns < kNever; ++turns) {
      now_ += 1'000;
      Turn();
    }
    return turns;
  }

  const storage::TempDirectory directory_;
  DurableState memory_ =
      testing::Recall(directory_.Sub("node"), testing::MakeCluster(directory_, 1)).value();
  std::map<Slot, BlockPtr> chain_;
  kv::StoreModel model_;
  RecordingDoor door_;
  Past past_{&door_, &memory_, [this](Slot slot) { return chain_.at(slot); }, [] { return true; }};
  Micros now_ = kSecond;
};

TEST_F(PastTurnsTest, AWatchOfRecentChangesDoesNotWaitForTheIndex) {
  Put(100);
  Ask(1, {.from = "key", .view = api::View::kVersions});
  Ask(2, {.view = api::View::kChanges, .revision = model_.revision() - 1});
  Turn();
  EXPECT_FALSE(Take(1));
  EXPECT_EQ(Take(2).value().entries, std::vector{model_.changes().back()});
}

TEST_F(PastTurnsTest, AWatchThatWaitsForTheIndexIsServedWhenItsBlocksAreLoaded) {
  Put(3'000);
  const int turns = TurnsFor({.view = api::View::kChanges, .revision = 1'500});
  EXPECT_GT(turns, 1);
  EXPECT_LT(turns, 500) << "the index needs 3,000";
}

TEST_F(PastTurnsTest, OnlyAWatchOfPreviousValuesKeepsTheIndexUpToDate) {
  for (const bool previous : {false, true}) {
    for (int i = 0; i < 1'000; ++i) {
      Apply(testing::PutRequest(0, "other", "value"));
    }
    for (int i = 0; i < 20; ++i) {
      Put(1);
      const int turns = TurnsFor({.view = api::View::kChanges,
                                  .revision = model_.revision() - 1,
                                  .with_previous = previous});
      ASSERT_EQ(turns > 1, previous && i == 0) << "only the first previous value is old";
    }
    EXPECT_EQ(TurnsFor({.view = api::View::kAt, .revision = model_.revision() - 1}) == 1, previous);
  }
}

TEST_F(PastTurnsTest, EachWatchGetsAllItsChangesOnceWithoutWaitingForItsTimeToEnd) {
  std::vector<api::RangeCall> watches = {{},
                                         {.from = "u", .to = api::KeyAfter("u")},
                                         {.from = "u", .to = api::KeyAfter("u")},
                                         {.from = "v", .to = "x"},
                                         {.from = "y"}};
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
      watches[id].place = part->place;
      Ask(id, watches[id]);
    }
  };
  for (int round = 0; round < 200; ++round) {
    for (std::uint64_t left = random.Below(20); left > 0; --left) {
      now_ += random.Below(8) == 0 ? random.Below(kSecond) : 0;
      random.Below(2) == 0 ? Apply(random.Next()) : step();
    }
    for (int i = 0; past_.HasWork() || door_.OwesNow() || !door_.replies.empty(); ++i) {
      ASSERT_LT(i, 10'000) << "the node comes to rest";
      step();  // The clock stands still.
    }
    for (std::size_t id = 0; id < watches.size(); ++id) {
      std::vector<api::Entry> wanted = model_.changes();
      std::erase_if(wanted, [&](const api::Entry& one) { return !kv::IsIn(watches[id], one.key); });
      ASSERT_EQ(seen[id], wanted) << "watch " << id << " in round " << round;
    }
  }
}

}  // namespace
}  // namespace cairn::node
