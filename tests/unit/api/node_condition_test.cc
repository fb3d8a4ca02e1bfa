#include "api/node_condition.h"

#include <gtest/gtest.h>

#include "tests/unit/base/common/contains.h"

namespace cairn::api {
namespace {

using Kind = NodeCondition::Kind;

NodeCondition Of(Kind kind) {
  NodeCondition situation{kind, 1, 3, 5, 2, {4, 5}, {2}, {}};
  situation.stuck = {.node = 1, .senders = {3}};
  return situation;
}

TEST(SituationTest, EverySituationIsASentenceOfItsOwn) {
  std::vector<std::string> sentences;
  for (int kind = 0; kind <= static_cast<int>(Kind::kHasLeader); ++kind) {
    const std::string words = Describe(Of(static_cast<Kind>(kind)));
    EXPECT_TRUE(Contains(words, "node")) << words;
    EXPECT_EQ(std::count(sentences.begin(), sentences.end(), words), 0) << words;
    sentences.push_back(words);
  }
}

TEST(SituationTest, WithoutAMajorityThePersonLearnsHowManyNodesAreNeeded) {
  EXPECT_EQ(Describe(Of(Kind::kNoMajority)),
            "no majority: only 2 of 5 nodes are reachable, and 3 are needed");
  EXPECT_TRUE(Contains(Describe(Of(Kind::kMajorityLostData)), "node 2 has lost its data"));
  EXPECT_TRUE(Contains(Describe(Of(Kind::kForming)), "it waits for nodes 4 and 5"));
}

TEST(SituationTest, FullDisksAreNamedWithWhatTheyMean) {
  NodeCondition led = Of(Kind::kHasLeader);
  led.full = {{1, 2, 4}, FullDisks::Effect::kReadsOnly};
  EXPECT_EQ(
      Describe(led),
      "node 3 leads; the disks of nodes 1, 2 and 4 are full: reads continue, writes are refused "
      "until space is freed");
  EXPECT_TRUE(Contains(Describe(FullDisks{{2}, FullDisks::Effect::kStuck}),
                       "reads and writes are refused"));
}

}  // namespace
}  // namespace cairn::api
