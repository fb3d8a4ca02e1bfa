#include <gtest/gtest.h>

#include <filesystem>

#include "base/common/retention.h"
#include "offline/verify.h"
#include "tests/unit/offline/make_base.h"
#include "tests/unit/storage/base_stage.h"

namespace cairn::offline {
namespace {

class VerifyBaseTest : public storage::BaseStage {
 protected:
  VerifyBaseTest() {
    EXPECT_TRUE(StartAt(100).state->Flush().ok());
    std::filesystem::copy(path_ + "/state", dir_.Sub("old"));
    EXPECT_TRUE(StartAt(kTip).state->Flush().ok());
    const auto index = MakeBase(path_, kBase);
    EXPECT_TRUE(index.ok()) << index.status().message();
  }

  void AppendPrune(const Hash& digest) {
    const storage::Identity identity = storage::DataDirectory::OpenExisting(path_)->identity();
    const auto ledger = storage::Ledger::Open(path_, chain_.front(),
                                              {.node = 1, .incarnation = identity.incarnation})
                            .value();
    const Block& tip = *chain_.back();
    replica::LedgerWrite write;
    write.needed = true;
    write.head = ledger->head();
    write.head.tip = tip.slot() + 1;
    write.blocks = {chain::Seal(write.head.tip, tip.hash, tip.header.time,
                                {MakePruneRequest({kBase, digest, 1})})};
    ledger->Commit(write);
    chain_.push_back(write.blocks.front());
  }
  void ExpectFault(const std::string& text) const {
    const VerifyReport report = Verify(path_);
    EXPECT_FALSE(report.ok);
    EXPECT_EQ(report.problem.code(), Code::kIntegrity);
    EXPECT_NE(report.problem.message().find(text), std::string::npos) << report.problem.message();
  }
};

TEST_F(VerifyBaseTest, ItProvesFromTheBaseOn) {
  const VerifyReport report = Verify(path_);
  EXPECT_TRUE(report.ok) << report.problem.message();
  EXPECT_EQ(report.base, kBase);
  EXPECT_EQ(report.blocks, 1 + kTip - kBase + 1);
  EXPECT_EQ(report.state, kTip);
  EXPECT_EQ(MakeBase(path_, kBase).status().code(), Code::kUsage);
  EXPECT_EQ(MakeBase(path_, 0).value()->digest(), DigestAt(kTip));
  EXPECT_TRUE(Verify(path_).ok) << Verify(path_).problem.message();
}

TEST_F(VerifyBaseTest, TheChainMustNameTheDigestOfTheBase) {
  AppendPrune(DigestAt(kBase - 1));
  ExpectFault("and the chain names " + DigestAt(kBase - 1).Hex());
  AppendPrune(DigestAt(kBase));
  const VerifyReport report = Verify(path_);
  EXPECT_TRUE(report.ok) << report.problem.message();
  EXPECT_EQ(report.base_agreed_at, kTip + 2);
}

TEST_F(VerifyBaseTest, AStateBelowTheBaseIsNoFault) {
  std::filesystem::remove_all(path_ + "/state");
  std::filesystem::rename(dir_.Sub("old"), path_ + "/state");
  const VerifyReport report = Verify(path_);
  EXPECT_TRUE(report.ok) << report.problem.message();
  EXPECT_FALSE(report.state.has_value());
  EXPECT_EQ(report.notes.size(), 1U);
}

TEST_F(VerifyBaseTest, AnEntryFromBelowTheBaseIsCompared) {
  {
    const auto state = storage::State::Open(path_, {}).value();
    state->Erase("klarge10");
    ASSERT_TRUE(state->Flush().ok());
  }
  ExpectFault("\"large10\", last written at slot 10, is missing");
}

TEST_F(VerifyBaseTest, DamageOfTheHistoryOrTheFileIsFound) {
  storage::FlipBit(path_ + "/history/0", 20 * sizeof(Hash));
  ExpectFault("differs from the chain at block 20");
  RotBase();
  ExpectFault("checkpoints/300");
  std::filesystem::remove(path_ + "/checkpoints/300");
  ExpectFault("is missing");
}

}  // namespace
}  // namespace cairn::offline
