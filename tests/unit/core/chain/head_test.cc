#include "core/chain/head.h"

#include <gtest/gtest.h>

#include "base/text/text.h"
#include "tests/unit/core/chain/signing.h"

namespace cairn::chain {
namespace {

const Head kHead{MakeOrigin(Sha256("block")), 1'000'000, Sha256("root")};

NoteSignature Line(NodeId node, const std::string& key, std::uint64_t seconds = 100) {
  const SignerSeed seed = SeedOf(key);
  return MakeCosignatureLine(MakeVerifier(kHead.origin, node, DerivePublicKey(seed)),
                             Cosign(kHead, seed, seconds));
}

std::string NoteWith(std::vector<NoteSignature> signatures, const Head& head = kHead) {
  return FormatNote({FormatHead(head), std::move(signatures)});
}

// Printed by sigsum-go.
TEST(HeadTest, CosignsAsOtherProgramsDo) {
  SignerSeed seed{};
  seed[0] = 17;
  Head head{"example.org/log", 10, {}};
  head.root.bytes = {0x1c, 0x0e, 0x47};
  const Verifier witness{"example.org/witness", SignatureType::kCosignature, DerivePublicKey(seed)};
  EXPECT_EQ(
      text::Base64(MakeCosignatureLine(witness, Cosign(head, seed, 1234)).payload),
      "ys8uUAAAAAAAAATSftMzceM8zssdZ9jin9SjwIxzx9iADMf63VqirX2hafol9RsqNqbofIz0LVRqHXI2kpEBSki5"
      "RTXFtxz1vo9+Cg==");
}

TEST(HeadTest, AHeadHasOneForm) {
  const std::string text = FormatHead(kHead);
  EXPECT_EQ(ParseHead(text).value(), kHead);
  for (std::size_t length = 0; length < text.size(); ++length) {
    EXPECT_FALSE(ParseHead(text.substr(0, length)).ok()) << length;
  }
  EXPECT_FALSE(ParseHead(text + "\n").ok());
  EXPECT_FALSE(ParseHead(text + "more\n").ok());
  for (const std::string size :
       {"01000000", "+1000000", " 1000000", "-1", "18446744073709551616"}) {
    std::string other = text;
    other.replace(other.find("1000000"), 7, size);
    EXPECT_FALSE(ParseHead(other).ok()) << size;
  }
}

TEST(HeadTest, AMajorityOfNodesSignsAHead) {
  const Signers signers = SignersOf(5);
  const auto judge = [&](std::vector<NoteSignature> lines) {
    const Result<SignedHead> head =
        VerifyHeadSignatures(NoteWith(std::move(lines)), kHead.origin, signers);
    return head.ok() ? CheckQuorum(head.value(), signers) : head.status();
  };
  EXPECT_TRUE(judge({Line(1, "1"), Line(2, "2"), Line(5, "5")}).ok());
  EXPECT_TRUE(
      judge({Line(1, "1"), Line(2, "2"), Line(5, "5"), MakeLogSignatureLine(kHead, SeedOf("1"))})
          .ok());
  EXPECT_EQ(judge({Line(1, "1"), Line(1, "1"), Line(1, "1", 101), Line(3, "3")}).message(),
            "2 of 5 members signed the head of 1000000 blocks, and 3 must");
  EXPECT_FALSE(judge({Line(1, "1"), Line(2, "2"), Line(7, "7")}).ok());
  EXPECT_FALSE(judge({Line(1, "1"), Line(2, "2"), Line(5, "1")}).ok());  // one under two names
  EXPECT_FALSE(judge({}).ok());
}

TEST(HeadTest, AWrongSignatureOfAMemberSpoilsTheHead) {
  NoteSignature spoiled = Line(4, "4");
  spoiled.payload.back() ^= 1;
  const std::string note = NoteWith({Line(1, "1"), Line(2, "2"), Line(5, "5"), spoiled});
  EXPECT_EQ(VerifyHeadSignatures(note, kHead.origin, SignersOf(5)).status().message(),
            "the signature of node 4 under the head of 1000000 blocks is wrong");
}

TEST(HeadTest, SignaturesHoldForOneHeadOfOneClusterOnly) {
  const std::vector<NoteSignature> lines{Line(1, "1"), Line(2, "2"), Line(3, "3")};
  const Signers signers = SignersOf(5);
  Head other = kHead;
  other.size = 1'000'001;
  EXPECT_FALSE(VerifyHeadSignatures(NoteWith(lines, other), kHead.origin, signers).ok());
  EXPECT_FALSE(VerifyHeadSignatures(NoteWith(lines), MakeOrigin(Sha256("other")), signers).ok());
}

TEST(HeadTest, AWitnessMaySignBesideTheMembers) {
  const SignerSeed seed = SeedOf("witness");
  const Verifier witness{"example.org/w", SignatureType::kCosignature, DerivePublicKey(seed)};
  const std::string note =
      NoteWith({Line(1, "1"), MakeCosignatureLine(witness, Cosign(kHead, seed, 5)),
                MakeLogSignatureLine(kHead, SeedOf("1"))});
  EXPECT_TRUE(HasSignature(note, witness));
  EXPECT_TRUE(
      HasSignature(note, {kHead.origin, SignatureType::kPlain, DerivePublicKey(SeedOf("1"))}));
  EXPECT_FALSE(HasSignature(NoteWith({Line(1, "1")}), witness));
  Head other = kHead;
  other.size = 5;
  EXPECT_FALSE(
      HasSignature(NoteWith({MakeCosignatureLine(witness, Cosign(other, seed, 5))}), witness));
}

TEST(HeadTest, ItsTimeIsTheMedianOfTheSigners) {
  const SignedHead head{kHead, {{1, 7}, {2, 1'000'000}, {3, 9}}};
  EXPECT_EQ(head.MedianTime(), 9U);
}

TEST(HeadTest, AClusterKeyIsAHashWithAName) {
  EXPECT_TRUE(IsOrigin(kHead.origin));
  EXPECT_FALSE(IsOrigin(kHead.origin + "0"));
  EXPECT_FALSE(IsOrigin("cairn/"));
  EXPECT_FALSE(IsOrigin("Cairn/" + kHead.origin.substr(6)));
  EXPECT_FALSE(IsOrigin("cairn/X" + kHead.origin.substr(7)));
}

}  // namespace
}  // namespace cairn::chain
