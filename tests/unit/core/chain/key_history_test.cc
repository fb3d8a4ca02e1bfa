#include "core/chain/key_history.h"

#include <gtest/gtest.h>

#include "tests/unit/core/chain/regroup_stage.h"

namespace cairn::chain {
namespace {

TEST(KeyHistoryTest, OnlyValidLinesOfKeysInTheChainRemain) {
  RegroupStage stage;
  KeyHistory keys;
  std::vector<SignerList> lists = {stage.list()};
  stage.Rekey("3b");
  lists.push_back(stage.list());
  for (const SignerList& list : lists) {
    keys.Add(stage.origin(), list);
  }
  Note note = ParseNote(stage.SignedBy({"1", "3"})).value();
  note.signatures.push_back(MakeLogSignatureLine(ParseHead(note.text).value(), SeedOf("2")));
  const std::string intact = FormatNote(note);
  EXPECT_EQ(keys.Check(intact)->note, intact);
  EXPECT_TRUE(keys.Check(intact)->IsSignedByAnyOf(lists));
  EXPECT_FALSE(keys.Check(intact)->IsSignedByMajority(lists.back())) << "a plain line is no vote";

  note.signatures.back().payload.back() ^= 1;
  EXPECT_EQ(keys.Check(FormatNote(note))->note, stage.SignedBy({"1", "3"}));
  const CheckedHead unknown = keys.Check(stage.SignedBy({"1", "2x"})).value();
  EXPECT_EQ(unknown.note, stage.SignedBy({"1"}));
  EXPECT_FALSE(unknown.IsSignedByAnyOf(lists));
  EXPECT_EQ(keys.Check("no note").status().code(), Code::kIntegrity);
}

}  // namespace
}  // namespace cairn::chain
