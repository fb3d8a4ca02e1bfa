#include "core/replica/transfer/startup_transfer.h"

#include <gtest/gtest.h>

#include <optional>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "core/replica/transfer/rules.h"
#include "unit/core/replica/one_node.h"
#include "unit/core/replica/transfer/served_file.h"

namespace cairn::replica {
namespace {

/// The node has 12 blocks of `chain_`, and knows 10 of them as decided.
class TransferRulesTest : public testing::Test {
 protected:
  [[nodiscard]] auto Answer(const paxos::Fetch& fetch, const Base& base,
                            ClusterVersion supports = kNewestVersion) const {
    return AnswerToFetch(2, fetch, supports, base, head_);
  }
  /// Returns the first and the last slot that the node serves.
  [[nodiscard]] std::vector<Slot> Served(const paxos::Fetch& fetch) const {
    const auto answer = Answer(fetch, base_);
    const auto* serve = std::get_if<ServeBlocks>(&answer);
    return serve == nullptr ? std::vector<Slot>() : std::vector{serve->from, serve->last};
  }
  /// Adds the install of a base at this block to a write of the blocks 11 and 12.
  [[nodiscard]] std::optional<LedgerWrite> WriteFor(const BlockPtr& block,
                                                    const std::optional<Hash>& own) const {
    return MakeInstallWrite(
        {.head = head_, .blocks = paxos::Part(chain_, 11, 12), .repaired = {chain_[6]}}, {block},
        own);
  }
  [[nodiscard]] LedgerHead HeadAt(Slot tip, Slot decided) const {
    return {head_.promised, head_.accepted, tip, decided};
  }

  const std::vector<BlockPtr> chain_ = paxos::Chain(30);
  const std::vector<BlockPtr> other_ = paxos::Chain(30, "other");
  const LedgerHead head_{{5, 2, 20}, {4, 3, 30}, 12, 10};
  const Base base_{5, chain_[5]->hash, {}, kThirdVersion};
};

TEST_F(TransferRulesTest, UndecidedBlocksAreServedOnlyByHash) {
  EXPECT_EQ(Served({5, 20}), (std::vector<Slot>{5, 10}));
  EXPECT_EQ(Served({2, 20, true}), (std::vector<Slot>{5, 12}));
  EXPECT_TRUE(std::holds_alternative<std::monostate>(Answer({11, 20}, base_)));
  EXPECT_TRUE(std::holds_alternative<std::monostate>(Answer({0, 20}, base_)));
}

TEST_F(TransferRulesTest, AFetchBelowTheBaseGetsTheBase) {
  EXPECT_EQ(std::get<Base>(Answer({4, 20}, base_, kThirdVersion)), base_);
  EXPECT_EQ(std::get<Base>(Answer({2, 4, true}, base_)), base_);
}

TEST_F(TransferRulesTest, NoBaseIsOfferedToAnOldPeerOrWithoutAHash) {
  EXPECT_TRUE(std::holds_alternative<std::monostate>(Answer({4, 20}, base_, kSecondVersion)));
  EXPECT_TRUE(std::holds_alternative<std::monostate>(Answer({4, 20}, {.slot = 5})));
}

TEST_F(TransferRulesTest, ABaseAboveTheTipReplacesAllBlocksAndKeepsTheBallots) {
  const LedgerWrite write = WriteFor(chain_[20], std::nullopt).value();
  EXPECT_TRUE(write.needed);
  EXPECT_EQ(write.head, HeadAt(20, 20));
  EXPECT_EQ(write.base.value().block, chain_[20]);
  EXPECT_TRUE(write.blocks.empty());
  EXPECT_TRUE(write.repaired.empty());
}

TEST_F(TransferRulesTest, ABaseThatContradictsAnUndecidedBlockDropsTheBlocksAboveIt) {
  const LedgerWrite write = WriteFor(other_[11], chain_[11]->hash).value();
  EXPECT_EQ(write.head, HeadAt(11, 11));
  EXPECT_TRUE(write.blocks.empty());
}

TEST_F(TransferRulesTest, ABaseThatContradictsADecidedBlockIsRefused) {
  EXPECT_FALSE(WriteFor(other_[10], chain_[10]->hash).has_value());
  EXPECT_EQ(WriteFor(chain_[10], chain_[10]->hash).value().head, head_);
}

TEST_F(TransferRulesTest, ABaseInAHoleKeepsTheBlocksAboveIt) {
  const LedgerWrite write = WriteFor(chain_[11], std::nullopt).value();
  EXPECT_EQ(write.head, HeadAt(12, 11));
  EXPECT_EQ(write.blocks, paxos::Part(chain_, 12, 12));
}

/// Node 1 of three has lost one block of that ledger. Only node 2 may answer, and only with a base.
class StartupTransferTest : public TransferRulesTest {
 protected:
  using Outcome = StartupTransfer::Outcome;
  static constexpr Slot kDecided = 8;
  static constexpr Slot kUndecided = 11;

  void Lose(Slot slot) {
    const auto read_hash = [this](Slot at) {
      return at <= head_.tip ? std::optional(chain_[at]->hash) : std::nullopt;
    };
    transfer_.emplace(StartupTransfer::Options{.incarnation = 7,
                                               .stamp = {1, 100, 100},
                                               .peers = {2, 3},
                                               .head = head_,
                                               .holes = {{slot, slot, chain_[slot]->hash}},
                                               .base = {},
                                               .replay_from = 3,
                                               .read_hash = read_hash},
                      now_);
  }
  void Offer(const BlockPtr& block) {
    block_ = block;
    file_.emplace(*block, 3);
  }
  /// Returns a heartbeat of node 3.
  static Inbound Beat(bool leading, bool satisfied, const Stamp& stamp = {5, 50, 50}) {
    paxos::Heartbeat beat;
    beat.leading = leading;
    beat.satisfied = satisfied;
    return {3, 30, beat, stamp};
  }
  static Inbound Accusing(Inbound inbound) {
    inbound.seen = {.incarnation = 7, .suspect_run_id = 1, .run_id = 9, .commits = 200};
    return inbound;
  }
  /// Advances the clock, delivers the heartbeats before each tick, and returns the outcome.
  std::optional<Outcome> Pass(Micros duration, const std::vector<Inbound>& beats = {}) {
    for (const Micros end = now_ + duration; now_ < end && !transfer_->outcome();) {
      now_ += kSecond / 10;
      inbox_.insert(inbox_.end(), beats.begin(), beats.end());
      for (const Inbound& inbound : std::exchange(inbox_, {})) {
        transfer_->Step(inbound, now_);
        CarryOut(transfer_->TakeEffects());
      }
      transfer_->Tick(now_);
      CarryOut(transfer_->TakeEffects());
    }
    return transfer_->outcome();
  }
  void CarryOut(const Effects& effects) {
    EXPECT_TRUE(effects.before_sync.empty() && effects.after_apply.empty());
    if (effects.write.needed) {
      writes_.push_back(effects.write);
      transfer_->OnDurable(effects.write.head, {});
    }
    for (const auto& [to, message] : effects.after_sync) {
      if (const auto* ask = std::get_if<FetchPart>(&message)) {
        asked_for_parts_.insert(to);
        inbox_.push_back({to, 20, file_.value().Answer(*ask)});
      } else if (!std::holds_alternative<paxos::Fetch>(message)) {
        ADD_FAILURE() << "it sent a heartbeat, a vote or the like: message " << message.index();
      } else if (to == 2 && file_) {
        inbox_.push_back({to, 20, file_->base});
      }
    }
    if (!effects.file.empty() && effects.file.back().kind == FileStep::Kind::kFinish) {
      has_stored_ = true;
      transfer_->OnFileStored(block_);
    }
  }

  Micros now_ = 10 * kSecond;
  std::optional<StartupTransfer> transfer_;
  BlockPtr block_;  // at the slot of `file_`
  std::optional<ServedFile> file_;
  std::vector<Inbound> inbox_;
  std::vector<LedgerWrite> writes_;
  std::set<NodeId> asked_for_parts_;
  bool has_stored_ = false;
};

TEST_F(StartupTransferTest, ItDoesNotGiveUpWhileABlockIsArriving) {
  Lose(kUndecided);
  for (int i = 0; i < 100; ++i) {
    transfer_->OnMessageProgress(2, now_);
    ASSERT_FALSE(Pass(kSecond / 10, {Beat(true, true)}).has_value());
  }
  EXPECT_EQ(Pass(4 * kSecond, {Beat(true, true)}), Outcome::kGiveUp);
}

TEST_F(StartupTransferTest, ItRepairsTheLostBlockAndNeitherVotesNorSendsAHeartbeat) {
  Lose(kDecided);
  inbox_.push_back({3, 30, paxos::Prepare{{9, 3, 30}, 10, {4, 3, 30}, 12}});
  inbox_.push_back({3, 30, paxos::Blocks{{other_[kDecided]}, 10, true}});
  EXPECT_EQ(Pass(5 * kSecond, {Beat(true, true)}), std::nullopt);
  inbox_.push_back({3, 30, paxos::Blocks{{chain_[kDecided]}, 10, true}});
  EXPECT_EQ(Pass(kSecond), Outcome::kComplete);
  ASSERT_EQ(writes_.size(), 1U);
  EXPECT_EQ(writes_[0].head, head_);
  EXPECT_EQ(writes_[0].repaired, std::vector{chain_[kDecided]});
}

TEST_F(StartupTransferTest, ItGivesUpAnUndecidedBlockAfterThreeSecondsOfALeaderWithAMajority) {
  Lose(kUndecided);
  EXPECT_EQ(Pass(10 * kSecond, {Beat(true, false)}), std::nullopt);
  EXPECT_EQ(Pass(10 * kSecond, {Beat(false, true)}), std::nullopt);
  EXPECT_EQ(Pass(2 * kSecond, {Beat(true, true)}), std::nullopt);
  EXPECT_EQ(Pass(2 * kSecond), std::nullopt);
  EXPECT_EQ(Pass(3 * kSecond, {Beat(true, true)}), std::nullopt) << "a gap restarts the period";
  EXPECT_EQ(Pass(kSecond / 10, {Beat(true, true)}), Outcome::kGiveUp);
}

TEST_F(StartupTransferTest, ItGivesUpADecidedBlockOnlyIfItIsAccusedBesideAMajority) {
  Lose(kDecided);
  EXPECT_EQ(Pass(10 * kSecond, {Accusing(Beat(true, false))}), std::nullopt);
  EXPECT_EQ(Pass(10 * kSecond), std::nullopt);
  EXPECT_EQ(Pass(10 * kSecond, {Beat(true, true)}), std::nullopt);
  EXPECT_EQ(Pass(kSecond / 10, {Accusing(Beat(true, true))}), std::nullopt);
  EXPECT_EQ(Pass(10 * kSecond, {Beat(true, true)}), std::nullopt) << "one message proves nothing";
  EXPECT_EQ(Pass(2 * kSecond, {Accusing(Beat(true, true))}), Outcome::kGiveUp);
}

TEST_F(StartupTransferTest, ALeaderOfAnotherEraDoesNotMakeItGiveUp) {
  Lose(kUndecided);
  Inbound beat = Beat(true, true);
  beat.era = chain_[1]->hash;
  EXPECT_EQ(Pass(10 * kSecond, {beat}), std::nullopt);
}

TEST_F(StartupTransferTest, ASecondOrStaleProcessOfAPeerDoesNotMakeItGiveUp) {
  Lose(kUndecided);
  const Inbound first = Beat(false, false);
  const Inbound second = Beat(true, true, {6, 50, 50});
  const Inbound stale = Beat(true, true, {7, 40, 40});
  EXPECT_EQ(Pass(kSecond, {first}), std::nullopt);
  EXPECT_EQ(Pass(10 * kSecond, {first, second}), std::nullopt);
  EXPECT_EQ(Pass(10 * kSecond, {stale}), std::nullopt);
  EXPECT_EQ(Pass(10 * kSecond, {second}), Outcome::kGiveUp) << "the first process has ended";
}

TEST_F(StartupTransferTest, ItFetchesABaseOnlyFromPeersThatHaveOfferedOne) {
  Lose(kDecided);
  Offer(chain_[20]);
  EXPECT_EQ(Pass(10 * kSecond, {Beat(false, false)}), Outcome::kNewBase);
  EXPECT_EQ(asked_for_parts_, std::set<NodeId>{2});
  ASSERT_EQ(writes_.size(), 1U);
  EXPECT_EQ(writes_[0].head, HeadAt(20, 20));
  EXPECT_EQ(writes_[0].base.value().digest, file_->base.digest);
}

TEST_F(StartupTransferTest, AnOfferWithAFalseHashIsNotInstalled) {
  Lose(kDecided);
  Offer(chain_[20]);
  file_->base.hash = other_[20]->hash;
  EXPECT_EQ(Pass(5 * kSecond), std::nullopt);
  EXPECT_TRUE(std::exchange(has_stored_, false));
  EXPECT_EQ(Pass(10 * kSecond), std::nullopt);
  EXPECT_FALSE(has_stored_) << "the same offer is not fetched again";
  EXPECT_TRUE(writes_.empty());
  Offer(chain_[20]);
  EXPECT_EQ(Pass(5 * kSecond), Outcome::kNewBase) << "a true offer of that slot is accepted";
}

TEST_F(StartupTransferTest, ItReturnsToItsOwnBaseIfNoPeerSendsTheLaterOne) {
  transfer_.emplace(StartupTransfer::Options{.incarnation = 7,
                                             .stamp = {1, 100, 100},
                                             .peers = {2, 3},
                                             .head = head_,
                                             .holes = {},
                                             .base = ServedFile(*chain_[5], 3).base,
                                             .replay_from = std::nullopt,
                                             .read_hash = {}},
                    now_);
  transfer_->OnUnreadableBase(/*exists=*/false);
  const auto fetched_slot = [this] { return transfer_->fetch().value().base().slot; };
  Offer(chain_[20]);
  for (int tick = 0; tick < 50 && fetched_slot() != 20; ++tick) {
    ASSERT_EQ(Pass(kSecond / 10), std::nullopt);
  }
  // From now on the peers have only the node's own base.
  inbox_.clear();
  Offer(chain_[5]);
  ASSERT_EQ(Pass(9 * kSecond), std::nullopt);
  EXPECT_EQ(fetched_slot(), 20U);
  EXPECT_EQ(Pass(5 * kSecond), Outcome::kComplete);
  EXPECT_TRUE(writes_.empty());
}

TEST_F(StartupTransferTest, ItDoesNotRaiseItsDecidedSlotWhileItIsAccused) {
  Lose(kDecided);
  Offer(chain_[20]);
  EXPECT_EQ(Pass(10 * kSecond, {Accusing(Beat(false, false))}), std::nullopt);
  EXPECT_TRUE(has_stored_);
  EXPECT_EQ(Pass(10 * kSecond), Outcome::kNewBase);
}

TEST_F(StartupTransferTest, ABaseThatContradictsADecidedBlockIsOfAnotherChain) {
  Lose(kDecided);
  Offer(other_[10]);
  EXPECT_EQ(Pass(10 * kSecond), Outcome::kChainMismatch);
  EXPECT_TRUE(writes_.empty());
}

}  // namespace
}  // namespace cairn::replica
