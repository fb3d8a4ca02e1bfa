#include "core/engine/turn.h"

#include <gtest/gtest.h>

#include "core/chain/block_format.h"
#include "core/engine/calls.h"
#include "tests/unit/core/engine/memory_environment.h"

namespace cairn::engine {
namespace {

/// A cluster of one node, whose commits end when the test says so.
class EngineTurnTest : public ::testing::Test, TurnHost {
 protected:
  void SetUp() override {
    for (int tick = 0; tick < 500; ++tick) {
      host_.now += 10'000;
      replica_.Tick(host_.now, host_.now);
      for (bool done = turn_.Begin(); !done; done = turn_.Resume()) {
        is_durable_ = true;
      }
    }
    ASSERT_TRUE(replica_.leading());
    calls_.HandleCall({{.call_id = 1}, api::Write{{7, 1, 1, 0, Op::kPut, "key", "value"}}});
  }
  Code CodeOf(std::uint64_t call) { return std::get<api::Answer>(host_.replies.at(call)).code; }

  MemoryEnvironment host_;
  replica::Replica replica_{replica::DefaultOptions(1, 11, {1}, 42),
                            {{}, {chain::MakeGenesis({"test", {1}, 100})}, {}},
                            &host_.machine,
                            host_.now};
  Turn turn_{&replica_, this};
  Calls calls_{
      &host_.env, &replica_, 1, {.serve = nullptr, .advance_proofs = [](const TimeIsUp&) {}}};
  bool has_slow_disk_ = false;
  bool is_durable_ = false;

 private:
  void Send(const std::vector<replica::Outbound>& /*messages*/) override {}
  void DeliverAnswers(std::vector<replica::LocalAnswer> answers) override {
    for (replica::LocalAnswer& answer : answers) {
      EXPECT_TRUE(calls_.HandleAnswer(std::move(answer)));
    }
  }
  void SetEra(const Hash& /*era*/) override {}
  bool BeginCommit(const replica::LedgerWrite& write) override {
    is_durable_ = false;
    return has_slow_disk_ && write.only_appends;
  }
  [[nodiscard]] bool IsDurable() const override { return is_durable_; }
  Micros EndCommit(const replica::LedgerWrite& /*write*/) override { return 100; }
  std::optional<paxos::Blocks> ReadBlocks(const replica::ServeBlocks& /*serve*/) override {
    return std::nullopt;
  }
};

TEST_F(EngineTurnTest, APutIsAnsweredAfterItsCommit) {
  ASSERT_FALSE(turn_.Begin());
  EXPECT_TRUE(host_.replies.empty());
  is_durable_ = true;
  ASSERT_TRUE(turn_.Resume());
  EXPECT_EQ(CodeOf(1), Code::kOk);
}

TEST_F(EngineTurnTest, ReadsDuringABackgroundCommitDoNotSeeItsPut) {
  has_slow_disk_ = true;
  ASSERT_TRUE(turn_.Begin());
  calls_.HandleCall({{.call_id = 2}, api::StaleRead{"key"}});
  ASSERT_TRUE(turn_.Begin());
  calls_.EndTurn();
  EXPECT_EQ(CodeOf(2), Code::kNotFound);
  EXPECT_FALSE(host_.replies.contains(1));
  is_durable_ = true;
  ASSERT_TRUE(turn_.Begin());
  EXPECT_EQ(CodeOf(1), Code::kOk);
}

}  // namespace
}  // namespace cairn::engine
