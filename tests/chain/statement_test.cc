#include "chain/statement.h"

#include <gtest/gtest.h>

#include "tests/chain/proof_stage.h"

namespace cairn::chain {
namespace {

Statement StatementIn(const Proof& proof) { return DecodeStatement(proof.statement->body).value(); }

TEST(StatementTest, BothKindsSurviveAFileAndNoCutBodyIsAccepted) {
  const ProofStage stage;
  for (const Proof& proof : {stage.ReceiptWithOutcome(), stage.ProofOfEntries("k", "l")}) {
    EXPECT_EQ(ParseProof(FormatProof(proof)).value(), proof);
    EXPECT_EQ(CheckProof(proof, stage.trusted())->statement, StatementIn(proof));
    const std::string& body = proof.statement->body;
    for (std::size_t size = 0; size < body.size(); ++size) {
      EXPECT_FALSE(DecodeStatement(body.substr(0, size)).ok()) << size;
    }
    EXPECT_FALSE(DecodeStatement(body + '\0').ok());
  }
}

TEST(StatementTest, AnOutcomeShowsOnlyTheKeysThatItNames) {
  const Statement outcome = StatementIn(ProofStage().ReceiptWithOutcome());
  EXPECT_EQ(FindKey(outcome, "key 0").value(), Sha256("value"));
  for (const char* deleted : {"a", "f", "x"}) {
    EXPECT_EQ(FindKey(outcome, deleted).value(), std::nullopt);
  }
  EXPECT_EQ(FindKey(outcome, "c").status().code(), Code::kIntegrity);
  EXPECT_EQ(FindKey(outcome, "z").status().code(), Code::kIntegrity);
  EXPECT_EQ(FindKey({}, "key 0").status().code(), Code::kNotFound);
}

TEST(StatementTest, AKeyIsAbsentOnlyWithinThePart) {
  Statement entries = StatementIn(ProofStage().ProofOfEntries("k", "l"));
  entries.next = "key 5";
  EXPECT_EQ(FindKey(entries, "key 0").value(), Sha256("value"));
  EXPECT_EQ(FindKey(entries, "k").status().code(), Code::kNotFound);
  for (const char* outside : {"j", "key 5", "l"}) {
    EXPECT_EQ(FindKey(entries, outside).status().code(), Code::kIntegrity) << outside;
  }
}

}  // namespace
}  // namespace cairn::chain
