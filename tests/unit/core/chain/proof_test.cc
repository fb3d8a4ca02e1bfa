#include "core/chain/proof.h"

#include <gtest/gtest.h>

#include "core/chain/recovery.h"
#include "tests/unit/core/chain/proof_stage.h"

namespace cairn::chain {
namespace {

const ProofStage& Stage() {
  static const ProofStage stage;
  return stage;
}

Proof Receipt(Slot slot, std::uint32_t index, const std::string& head, bool shown = true) {
  Result<Proof> proof = ProveRequest(Stage().archive(), Stage().At(slot), index, shown, head);
  EXPECT_TRUE(proof.ok()) << proof.status().message();
  return proof.ok() ? std::move(proof).value() : Proof{};
}

/// The verdict of a person who gets the file.
Result<VerifiedProof> Judge(const std::string& file,
                            const TrustAnchors& trusted = Stage().trusted()) {
  const Result<Proof> proof = ParseProof(file);
  return proof.ok() ? CheckProof(proof.value(), trusted) : proof.status();
}

TEST(ProofTest, EveryRequestOfEveryBlockIsProven) {
  const std::string head = Stage().HeadOf(40, {1, 4, 5});
  for (Slot slot = 0; slot < 40; slot += 3) {
    for (std::uint32_t i = 0; i < Stage().At(slot).requests.size(); ++i) {
      const Result<VerifiedProof> proven = Judge(FormatProof(Receipt(slot, i, head)));
      ASSERT_TRUE(proven.ok()) << proven.status().message();
      EXPECT_EQ(proven->request->request, Stage().At(slot).requests[i]);
      EXPECT_EQ(proven->hash, Stage().At(slot).hash);
      EXPECT_EQ(proven->head.signed_at.size(), 3U);
    }
  }
}

TEST(ProofTest, AHiddenValueIsKnownByItsDigestOnly) {
  const std::string file = FormatProof(Receipt(20, 3, Stage().HeadOf(40, {1, 4, 5}), false));
  const Result<VerifiedProof> proven = Judge(file);
  ASSERT_TRUE(proven.ok()) << proven.status().message();
  EXPECT_FALSE(proven->request->shown);
  EXPECT_EQ(proven->request->request.value, "");
  EXPECT_EQ(proven->request->request.key, "key 3");
  EXPECT_EQ(proven->request->digest, Sha256("value"));
}

TEST(ProofTest, ATransactionIsProvenWithAndWithoutItsValues) {
  for (const bool shown : {true, false}) {
    const Proof receipt =
        Receipt(ProofStage::kTransaction, 0, Stage().HeadOf(40, {1, 4, 5}), shown);
    const Result<VerifiedProof> proven = Judge(FormatProof(receipt));
    ASSERT_TRUE(proven.ok()) << proven.status().message();
    EXPECT_EQ(proven->request->request.op, Op::kTxn);
    EXPECT_EQ(proven->request->request.value.empty(), !shown);
  }
}

TEST(ProofTest, KeysMayChangeUntilNoFirstOneIsLeft) {
  const Proof receipt = Receipt(20, 3, Stage().HeadOf(80, {1, 2, 3}));
  EXPECT_EQ(receipt.legs.size(), 2U);
  const Result<VerifiedProof> proven = Judge(FormatProof(receipt));
  ASSERT_TRUE(proven.ok()) << proven.status().message();
  EXPECT_EQ(proven->signers.at(3).key, DerivePublicKey(SeedOf("3b")));
}

TEST(ProofTest, AnOperatorsRecoveryIsTakenOnlyIfItIsNamed) {
  const std::string file = FormatProof(Receipt(20, 3, Stage().HeadOf(100, {1, 2, 3})));
  EXPECT_TRUE(Judge(file, Stage().WithRecovery()).ok())
      << Judge(file, Stage().WithRecovery()).status().message();
  const std::string why = Judge(file).status().message();
  EXPECT_NE(why.find("add --accept-recovery 90:" + Stage().At(90).hash.Hex()), std::string::npos)
      << why;
}

TEST(ProofTest, AHeadOfTheSizeOfAKeptOneTakesItsSignatures) {
  // Of the keys before slot 40, only those of nodes 1 and 2 sign this one.
  const Result<VerifiedProof> proven =
      Judge(FormatProof(Receipt(20, 3, Stage().HeadOf(41, {1, 2, 3}))));
  EXPECT_TRUE(proven.ok()) << proven.status().message();
}

TEST(ProofTest, ARecoveryPassesOverListsThatNobodyVouchedFor) {
  for (const std::size_t kept : {0U, 1U}) {
    ProofSource archive = Stage().archive();
    archive.heads.resize(kept);
    const Result<Proof> proof =
        ProveRequest(archive, Stage().At(20), 3, true, Stage().HeadOf(100, {1, 2, 3}));
    ASSERT_TRUE(proof.ok()) << proof.status().message();
    EXPECT_EQ(proof->legs.size(), kept + 1);
    EXPECT_EQ(ClaimedAnchors(proof.value()).recoveries, Stage().WithRecovery().recoveries);
    EXPECT_TRUE(CheckProof(proof.value(), Stage().WithRecovery()).ok());
    const std::string why = CheckProof(proof.value(), Stage().trusted()).status().message();
    EXPECT_NE(why.find("add --accept-recovery 90:"), std::string::npos) << why;
  }
}

TEST(ProofTest, OnlyAListOfAllMembersPassesOverOthers) {
  const SignerList first = SignersAfter({}, 2, Stage().At(2).requests.front().value).value();
  EXPECT_TRUE(SignersAfterRecovery(first, 90, Stage().At(90).requests.front().value).ok());
  EXPECT_FALSE(SignersAfterRecovery(first, 61, Stage().At(61).requests.front().value).ok());
  EXPECT_FALSE(SignersAfter(first, 90, Stage().At(90).requests.front().value).ok());
}

TEST(ProofTest, AFileHoldsAgainstWhatItClaimsItself) {
  const Proof late = Receipt(20, 3, Stage().HeadOf(80, {1, 2, 3}));
  EXPECT_EQ(ClaimedAnchors(late).cluster_key, Stage().trusted().cluster_key);
  EXPECT_TRUE(CheckProof(late, ClaimedAnchors(late)).ok());
  const Proof recovered = Receipt(20, 3, Stage().HeadOf(100, {1, 2, 3}));
  EXPECT_TRUE(CheckProof(recovered, ClaimedAnchors(recovered)).ok());
  EXPECT_EQ(ClaimedAnchors(Proof{}).cluster_key, "");
}

TEST(ProofTest, AHeadShowsTheRootThatItHadWhenItWasSmaller) {
  const Result<Proof> proof =
      ProveHead(Stage().archive(), Stage().At(79), 33, Stage().HeadOf(80, {1, 2, 3}));
  ASSERT_TRUE(proof.ok()) << proof.status().message();
  EXPECT_EQ(proof->older.root, Stage().RootAt(33));
  EXPECT_TRUE(Judge(FormatProof(proof.value())).ok());
  Proof other = proof.value();
  other.older.root = Stage().RootAt(34);
  EXPECT_FALSE(Judge(FormatProof(other)).ok());
}

TEST(ProofTest, AReceiptCanBeRenewedUnderANewerHead) {
  const Proof old = Receipt(20, 3, Stage().HeadOf(40, {1, 4, 5}));
  const Result<Proof> renewed = RefreshProof(Stage().archive(), old, Stage().HeadOf(80, {1, 2, 3}));
  ASSERT_TRUE(renewed.ok()) << renewed.status().message();
  const Result<VerifiedProof> proven = Judge(FormatProof(renewed.value()));
  ASSERT_TRUE(proven.ok()) << proven.status().message();
  EXPECT_EQ(proven->head.head.size, 80U);
  EXPECT_EQ(renewed->request, old.request);
}

TEST(ProofTest, ANodeSaysWhatItCannotProve) {
  const ProofSource& archive = Stage().archive();
  const std::string head = Stage().HeadOf(40, {1, 4, 5});
  EXPECT_EQ(ProveRequest(archive, Stage().At(20), 99, true, head).status().code(), Code::kUsage);
  EXPECT_EQ(ProveRequest(archive, Stage().At(50), 0, true, head).status().code(), Code::kUsage);
  const std::string few = Stage().HeadOf(40, {1, 4});
  EXPECT_EQ(ProveRequest(archive, Stage().At(20), 0, true, few).status().code(),
            Code::kUnavailable);
  ProofSource blind = archive;
  blind.history = [](std::uint64_t, std::uint64_t) { return std::nullopt; };
  EXPECT_EQ(ProveRequest(blind, Stage().At(20), 0, true, head).status().code(), Code::kUnavailable);
}

TEST(ProofTest, AProofOfAnotherClusterIsRefused) {
  const std::string file = FormatProof(Receipt(20, 3, Stage().HeadOf(40, {1, 4, 5})));
  EXPECT_FALSE(Judge(file, {MakeOrigin(Stage().At(3).hash), {}}).ok());
}

// The head has exactly a majority, so that no signature can be spared.
TEST(ProofTest, NoByteOfAProofCanBeChangedOrLeftOut) {
  const std::string file = FormatProof(Receipt(20, 3, Stage().HeadOf(40, {1, 4, 5})));
  for (std::size_t at = 0; at < file.size(); ++at) {
    std::string changed = file;
    changed[at] = static_cast<char>(changed[at] ^ (1 << (at % 8)));
    EXPECT_FALSE(Judge(changed).ok()) << at;
    EXPECT_FALSE(Judge(file.substr(0, at)).ok()) << at;
  }
}

}  // namespace
}  // namespace cairn::chain
