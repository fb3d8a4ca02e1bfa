#include "core/replica/proofs/heads.h"

#include <gtest/gtest.h>

#include "core/chain/head.h"
#include "core/chain/recovery.h"
#include "core/chain/sha256.h"
#include "unit/core/replica/signing_leader.h"

namespace cairn::replica {
namespace {

using HeadsTest = SigningLeader;

TEST_F(HeadsTest, ANodeSignsNothingThatItHasNotDecided) {
  node_->Submit(1, PutOf(7, 1));
  node_.Turns();
  ASSERT_EQ(node_.Tip(), 3U);
  node_.Hear(2, AskHead{4, 0});
  node_.Pass(500'000);
  EXPECT_TRUE(node_.signs.empty()) << "block 3 is in its log, and not decided";
  AcceptAll(node_, ballot_);
  ASSERT_EQ(node_.signs.size(), 1U);
  EXPECT_EQ(node_.signs.front().to, 2U);
  EXPECT_EQ(node_.signs.front().size, 4U);
}

TEST_F(HeadsTest, AHeadIsWholeOnceAMajorityHasSigned) {
  node_->heads().RequestHead();
  node_.Pass(20'000);
  const auto asked = node_.Said<AskHead>(2);
  ASSERT_FALSE(asked.empty());
  EXPECT_EQ(asked.front().size, 3U);
  SignOwn(Root(5));
  EXPECT_EQ(node_->heads().newest().size, 0U) << "one of three is no majority";
  node_.Hear(3, SignedBy(2, 3, Root(5)));
  EXPECT_EQ(node_->heads().newest().size, 0U) << "node 3 can't sign for node 2";
  node_.Hear(3, SignedBy(3, 3, Root(5)));
  ASSERT_EQ(node_->heads().newest().size, 3U);
  const auto head = chain::VerifyHeadSignatures(
      node_->heads().newest().note, node_->heads().origin(), node_.machine().signers().signers);
  ASSERT_TRUE(head.ok()) << head.status().message();
  EXPECT_EQ(head->signed_at.size(), 2U);
  const chain::Verifier log{node_->heads().origin(), chain::SignatureType::kPlain,
                            chain::DerivePublicKey(SeedOf(1))};
  EXPECT_TRUE(chain::HasSignature(node_->heads().newest().note, log))
      << "witnesses sign only what the log has signed";
}

// Found by seed 69991.
TEST_F(HeadsTest, AHeadThatNobodySignsIsReplacedByANewerOne) {
  node_->heads().RequestHead();
  node_.Pass(20'000);
  node_->Submit(1, PutOf(7, 1));
  node_.Turns();
  AcceptAll(node_, ballot_);
  const auto size_asked_after = [this](int rounds) {
    for (int i = 0; i < rounds; ++i) {
      node_->heads().RequestHead();
      node_.Pass(500'000);
    }
    return node_.Said<AskHead>(2).back().size;
  };
  EXPECT_EQ(size_asked_after(4), 3U) << "slow signers get time";
  EXPECT_EQ(size_asked_after(12), 4U);
}

TEST_F(HeadsTest, AnotherHistoryIsNamedAndNeverGathered) {
  node_->heads().RequestHead();
  node_.Pass(20'000);
  SignOwn(Root(5));
  node_.Hear(2, SignedBy(2, 3, Root(6)));
  EXPECT_EQ(node_->heads().newest().size, 0U);
  EXPECT_TRUE(node_->heads().forks().contains(2));
}

TEST_F(HeadsTest, AHeadOfTheOldSignersIsKeptWhenTheyChange) {
  node_.Peer(2).signer_key = chain::DerivePublicKey(SeedOf(20));
  node_.Pass(20'000);
  AcceptAll(node_, ballot_);
  ASSERT_EQ(node_.machine().signers().last_slot, 3U);
  node_.Pass(200'000);
  SignOwn(Root(5));
  Cosigned of_two = SignedBy(2, 4, Root(5));
  of_two.cosignature = chain::Cosign({node_->heads().origin(), 4, Root(5)}, SeedOf(20), 1);
  node_.Hear(2, of_two);
  EXPECT_EQ(node_->heads().kept_heads().size(), 1U)
      << "of the old keys only that of node 1 has signed";
  node_.Hear(3, SignedBy(3, 4, Root(5)));
  ASSERT_EQ(node_->heads().kept_heads().size(), 2U);
  // Who has lost it gets it with the next question.
  node_.Forget();
  node_.Hear(2, AskHead{4, 3});
  node_.Pass(20'000);
  ASSERT_EQ(node_.Said<KeptHead>(2).size(), 1U);
  EXPECT_EQ(node_.Said<KeptHead>(2).front().note, node_->heads().kept_heads().back().note);
}

// A checkpoint may drop the hashes that a head of any other size needs.
TEST_F(HeadsTest, AKeptHeadEndsWithTheBlockOfItsListAndAClientGetsTheNewest) {
  node_.Peer(2).signer_key = chain::DerivePublicKey(SeedOf(20));
  node_.Pass(20'000);
  node_->Submit(1, PutOf(7, 1));
  node_.Turns();
  AcceptAll(node_, ballot_);
  AcceptAll(node_, ballot_);
  ASSERT_EQ(node_.machine().signers().last_slot, 3U);
  ASSERT_EQ(node_.machine().applied(), 4U);
  node_->heads().RequestHead();
  for (const Slot size : {4, 5}) {
    node_.Pass(20'000);
    SignOwn(Root(5));
    node_.Hear(3, SignedBy(3, size, Root(5)));
    EXPECT_EQ(node_->heads().newest().size, size);
    EXPECT_EQ(node_->heads().kept_heads().back().size, 4U);
  }
}

// A question that is never answered must not become a flood.
TEST_F(HeadsTest, AKeptHeadIsTakenAndNothingIsAskedWithoutAPause) {
  node_.Peer(2).signer_key = chain::DerivePublicKey(SeedOf(20));
  node_.Pass(20'000);
  AcceptAll(node_, ballot_);
  chain::Note note{chain::FormatHead({node_->heads().origin(), 4, Root(5)}), {}};
  for (const NodeId id : {1U, 3U}) {
    note.signatures.push_back(chain::MakeCosignatureLine(
        chain::MakeVerifier(node_->heads().origin(), id, chain::DerivePublicKey(SeedOf(id))),
        SignedBy(id, 4, Root(5)).cosignature));
  }
  node_.Hear(3, KeptHead{chain::FormatNote(note)});
  EXPECT_EQ(node_->heads().kept_heads().size(), 2U);
  node_->heads().RequestHead();
  node_.Forget();
  node_.Pass(1'000'000);
  EXPECT_LE(node_.Said<AskHead>(2).size(), 5U);
}

TEST_F(HeadsTest, WhoHasSignedIsAskedAgainWhileAKeptHeadIsMissing) {
  node_.Peer(2).signer_key = chain::DerivePublicKey(SeedOf(20));
  node_.Pass(20'000);
  AcceptAll(node_, ballot_);
  node_.Pass(200'000);
  SignOwn(Root(5));
  node_.Hear(
      2, Cosigned{4, Root(5), chain::Cosign({node_->heads().origin(), 4, Root(5)}, SeedOf(20), 1)});
  node_.Forget();
  node_.Pass(1'000'000);
  EXPECT_FALSE(node_.Said<AskHead>(2).empty()) << "its kept head may have been lost on the way";
}

TEST_F(HeadsTest, ANodeIsReadmittedOnceAMajorityKeepsAHeadThatNamesItsKey) {
  node_.lives[2] = 999;
  node_.Peer(2).signer_key = chain::DerivePublicKey(SeedOf(20));
  const auto accept = [this] {
    for (int i = 0; i < 20; ++i) {
      node_.Hear(2, paxos::Accepted{ballot_, node_.Tip()});
      node_.Hear(3, paxos::Accepted{ballot_, node_.Tip()});
      node_.Pass(10'000);
    }
  };
  accept();
  EXPECT_EQ(node_.machine().signers().signers.at(2),
            (Signer{LifeOf(2), chain::DerivePublicKey(SeedOf(20))}));
  ASSERT_EQ(node_.Tip(), 3U) << "nobody has vouched for the key";
  SignOwn(Root(5));
  node_.Hear(3, SignedBy(3, 4, Root(5)));
  accept();
  ASSERT_EQ(node_->heads().kept_heads().size(), 2U);
  ASSERT_EQ(node_.Tip(), 3U) << "the head would die with the leader's disk";
  node_.Hear(3, KeptHead{node_->heads().kept_heads().back().note});
  accept();
  EXPECT_EQ(node_.machine().incarnations().at(2), 999U);
  EXPECT_EQ(node_.machine().signers().signers.at(2).incarnation, 999U);
}

TEST_F(HeadsTest, ARecoveryNeedsAnOperatorAndNoOldSigners) {
  for (const NodeId id : {2U, 3U}) {
    node_.Peer(id).signer_key = chain::DerivePublicKey(SeedOf(10 * id));
  }
  const auto sign_the_next_list = [this] {
    node_.Pass(20'000);
    node_.Forget();
    AcceptAll(node_, ballot_);
    node_.Pass(200'000);
    SignOwn(Root(5));
    const chain::Head head{node_->heads().origin(), node_.Tip() + 1, Root(5)};
    node_.Hear(2, Cosigned{head.size, head.root, chain::Cosign(head, SeedOf(20), 1)});
  };
  sign_the_next_list();
  sign_the_next_list();
  ASSERT_EQ(node_.machine().signers().last_slot, 4U);
  node_.Pass(3'000'000);
  EXPECT_EQ(node_->heads().kept_heads().size(), 1U);
  EXPECT_EQ(node_->heads().lost_proofs(), (api::LostProofs{{1}, {2, 3}, {}}));
  node_->heads().RequestRecovery();
  sign_the_next_list();
  EXPECT_EQ(node_.Tip(), 5U);
  EXPECT_EQ(node_->heads().lost_proofs(), std::nullopt);
  EXPECT_EQ(node_->heads().kept_heads().size(), 2U);
}

/// Node 2 gets one new key after the other.
class LongProofsTest : public HeadsTest {
 protected:
  void KeepTheNextList() {
    node_.Pass(20'000);
    node_.Forget();
    AcceptAll(node_, ballot_);
    node_.Pass(120'000);
    SignOwn(Root(5));
    node_.Hear(3, SignedBy(3, node_.Tip() + 1, Root(5)));
  }
  void ChangeKeysUpTo(std::size_t changes) {
    for (std::size_t i = KeyChanges(); i < changes; ++i) {
      node_.Peer(2).signer_key = chain::DerivePublicKey(chain::Sha256(std::to_string(i)).bytes);
      KeepTheNextList();
    }
    ASSERT_EQ(KeyChanges(), changes);
    ASSERT_FALSE(node_->heads().signer_history().NeedsKeptHead());
  }
  std::size_t KeyChanges() { return node_->heads().signer_history().KeyChanges(); }
};

TEST_F(LongProofsTest, AnOperatorCanRenewTheKeysOnceTheNodeWarns) {
  ChangeKeysUpTo(chain::kKeyChangesWarnThreshold - 1);
  EXPECT_EQ(node_->heads().LongProofsWarning(), "");
  node_->heads().RequestRecovery();
  EXPECT_FALSE(node_->heads().IsRenewalDue());
  ChangeKeysUpTo(chain::kKeyChangesWarnThreshold);
  EXPECT_NE(node_->heads().LongProofsWarning().find("cairn key recover"), std::string::npos);
  EXPECT_FALSE(node_->heads().IsRenewalDue());
  node_->heads().RequestRecovery();
  KeepTheNextList();
  EXPECT_EQ(KeyChanges(), 0U);
  EXPECT_EQ(node_->heads().LongProofsWarning(), "");
}

TEST_F(LongProofsTest, TheLeaderRenewsTheKeysAtTheLimit) {
  ChangeKeysUpTo(chain::kMaxKeyChanges);
  const Signers before = node_.machine().signers().signers;
  KeepTheNextList();
  EXPECT_EQ(KeyChanges(), 0U);
  EXPECT_EQ(node_.machine().signers().signers, before);
  EXPECT_FALSE(node_->heads().signer_history().NeedsKeptHead());
}

}  // namespace
}  // namespace cairn::replica
