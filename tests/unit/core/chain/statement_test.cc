#include "core/chain/statement.h"

#include <gtest/gtest.h>

#include "tests/unit/core/chain/proof_stage.h"

namespace cairn::chain {
namespace {

Statement StatementIn(const Proof& proof) { return DecodeStatement(proof.statement->body).value(); }

TEST(StatementTest, AllKindsSurviveAFileAndNoCutBodyIsAccepted) {
  const ProofStage stage;
  for (const Proof& proof : {stage.ReceiptWithOutcome(), stage.ProofOfEntries("k", "l"),
                             stage.ProofOfChanges(false), stage.ProofOfChanges(true)}) {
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
  entries.next_key = "key 5";
  EXPECT_EQ(FindKey(entries, "key 0").value(), Sha256("value"));
  EXPECT_EQ(FindKey(entries, "k").status().code(), Code::kNotFound);
  for (const char* outside : {"j", "key 5", "l"}) {
    EXPECT_EQ(FindKey(entries, outside).status().code(), Code::kIntegrity) << outside;
  }
}

TEST(StatementTest, ChangesMustLieWithinTheirRangeAndSpan) {
  const Statement genuine = StatementIn(ProofStage().ProofOfChanges(false));
  std::vector<Statement> wrong(8, genuine);
  wrong[0].question.begin = {};
  wrong[1].question.begin = genuine.next_position;
  wrong[2].revision = 8;
  wrong[3].next_position = {10};
  wrong[4].next_position = {4};
  wrong[5].events[0].key = "kez";
  wrong[6].events.push_back({true, "key", 4});
  wrong[7].events.resize(kMaxStatementItems + 1, genuine.events[0]);
  for (std::size_t i = 0; i < wrong.size(); ++i) {
    EXPECT_FALSE(DecodeStatement(EncodeStatement(wrong[i])).ok()) << i;
  }
}

TEST(StatementTest, NoEventTakesAnotherValue) {
  const ProofStage stage;
  for (Proof proof : {stage.ProofOfChanges(false), stage.ProofOfChanges(true)}) {
    proof.statement->values->front() = "other";
    EXPECT_EQ(CheckProof(proof, stage.trusted()).status().code(), Code::kIntegrity);
  }
}

}  // namespace
}  // namespace cairn::chain
