#include "core/chain/fork.h"

#include <gtest/gtest.h>

#include "tests/unit/core/chain/proof_stage.h"

namespace cairn::chain {
namespace {

/// Heads of one cluster, and of the same cluster after somebody rewrote what is behind slot 20.
struct Heads {
  ProofStage honest;
  ProofStage rewritten{"rewritten"};

  static Proof HeadFile(const ProofStage& stage, std::uint64_t size, std::uint64_t older) {
    return ProveHead(stage.archive(), stage.At(size - 1), older, stage.HeadOf(size, {1, 4, 5}))
        .value();
  }
  [[nodiscard]] VerifiedProof Open(const Proof& proof) const {
    return CheckProof(proof, honest.trusted()).value();
  }
};

const Heads& Both() {
  static const Heads heads;
  return heads;
}

TEST(ForkTest, AHistoryThatGoesOnIsNoFork) {
  const Heads& heads = Both();
  const VerifiedProof older = heads.Open(Heads::HeadFile(heads.honest, 30, 0));
  EXPECT_EQ(CompareHeads(older, older), HeadRelation::kSame);
  EXPECT_EQ(CompareHeads(older, heads.Open(Heads::HeadFile(heads.honest, 38, 30))),
            HeadRelation::kExtends);
  EXPECT_EQ(CompareHeads(older, heads.Open(Heads::HeadFile(heads.honest, 38, 29))),
            HeadRelation::kUnknown);
}

TEST(ForkTest, ARewrittenHistoryIsShownByAnyOlderOrEqualHead) {
  const Heads& heads = Both();
  ASSERT_EQ(heads.honest.trusted().cluster_key, heads.rewritten.trusted().cluster_key);
  const VerifiedProof older = heads.Open(Heads::HeadFile(heads.honest, 30, 0));
  const VerifiedProof same = heads.Open(Heads::HeadFile(heads.rewritten, 30, 0));
  const VerifiedProof newer = heads.Open(Heads::HeadFile(heads.rewritten, 38, 30));
  EXPECT_EQ(CompareHeads(older, same), HeadRelation::kForked);
  EXPECT_EQ(CompareHeads(older, newer), HeadRelation::kForked);
  EXPECT_EQ(CommonSigners(older, newer), (std::vector<NodeId>{1, 4, 5}));
}

TEST(ForkTest, EvidenceIsReadAsItWasWritten) {
  const Heads& heads = Both();
  const ForkEvidence fork{Heads::HeadFile(heads.honest, 30, 0),
                          Heads::HeadFile(heads.rewritten, 38, 30)};
  const std::string file = FormatFork(fork);
  const Result<ForkEvidence> read = ParseFork(file);
  ASSERT_TRUE(read.ok()) << read.status().message();
  EXPECT_EQ(read->older, fork.older);
  EXPECT_EQ(read->newer, fork.newer);
  for (std::size_t length = 0; length < file.size(); length += 7) {
    EXPECT_FALSE(ParseFork(file.substr(0, length)).ok()) << length;
  }
  EXPECT_FALSE(ParseFork(file + "\n").ok());
}

}  // namespace
}  // namespace cairn::chain
