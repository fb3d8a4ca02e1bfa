#include "core/chain/demands.h"

#include <gtest/gtest.h>

namespace cairn::chain {
namespace {

class DemandsTest : public testing::Test {
 protected:
  /// Returns a part of the prefix "k" whose only entry is its first key. Its head has revision 9.
  static VerifiedProof Entries(const std::string& from, const std::string& next,
                               Revision revision = 9) {
    VerifiedProof part;
    part.statement = Statement{.question = {.kind = Question::Kind::kEntries,
                                            .from = from,
                                            .to = "l",
                                            .revision = revision},
                               .revision = 9,
                               .entries = {{.key = from}},
                               .next_key = next};
    return part;
  }
  static VerifiedProof Changes(SpanPosition begin, SpanPosition next, const StatementEvent& event) {
    VerifiedProof part;
    part.statement =
        Statement{.question = {.kind = Question::Kind::kChanges, .revision = 9, .begin = begin},
                  .revision = 9,
                  .events = {event},
                  .next_position = next};
    return part;
  }
  /// Returns "+" for each group that holds, and the message of each other one.
  static std::string Verdicts(const std::vector<VerifiedProof>& proofs,
                              const Demands& demands = {}) {
    std::vector<const VerifiedProof*> all;
    all.reserve(proofs.size());
    for (const VerifiedProof& proven : proofs) {
      all.push_back(&proven);
    }
    std::string text;
    for (const ProofGroup& group : GroupParts(all)) {
      const Status status = CheckDemands(demands, group);
      text += status.ok() ? "+" : status.message();
    }
    return text;
  }

  const VerifiedProof first_ = Entries("k", "k3");
  const VerifiedProof middle_ = Entries("k3", "k6");
  const VerifiedProof last_ = Entries("k6", "");
};

TEST_F(DemandsTest, ThePartsOfARangeGetOneVerdict) {
  EXPECT_EQ(Verdicts({last_, first_, middle_}, {.newest = true, .prefix = "k"}), "+");
  EXPECT_EQ(Verdicts({first_, last_}), "the part that begins at \"k3\" is missing");
  EXPECT_EQ(Verdicts({first_, middle_}), "the part that begins at \"k6\" is missing");
  EXPECT_EQ(Verdicts({first_, middle_, last_, last_}), "the parts overlap, or one is given twice");
  EXPECT_EQ(Verdicts({first_, Entries("k3", "", 8)}),
            "the parts are of different revisions, 8 and 9");
}

TEST_F(DemandsTest, UnrelatedProofsAreJudgedOneByOne) {
  EXPECT_EQ(Verdicts({Entries("k", ""), Entries("k", "", 8), first_, VerifiedProof()}), "++++");
  EXPECT_EQ(Verdicts({first_, middle_, last_, Entries("k", "k3", 8), Entries("k3", "", 8)}), "++");
}

TEST_F(DemandsTest, APrefixOrAnAbsentKeyMustBeCovered) {
  const std::string uncovered = "the proof does not cover all keys that begin with \"k\"";
  EXPECT_EQ(Verdicts({middle_, last_}, {.prefix = "k"}), uncovered);
  EXPECT_EQ(Verdicts({first_}, {.prefix = "k"}), uncovered);
  EXPECT_EQ(Verdicts({first_}, {.prefix = "k2"}), "+");
  EXPECT_NE(Verdicts({Entries("", "")}, {.prefix = ""}), "+");
  EXPECT_EQ(Verdicts({middle_, last_}, {.absent = {"k4", "k7"}}), "+");
  EXPECT_EQ(Verdicts({middle_, last_}, {.absent = {"k4", "k6"}}),
            "the key \"k6\" exists at revision 9");
  EXPECT_EQ(Verdicts({first_}, {.absent = {"k4"}}), "the proof does not cover the key \"k4\"");
}

TEST_F(DemandsTest, AppendOnlyLooksAtAllPartsFromTheFirstRevision) {
  const Demands append{.append_only = true};
  const std::string advice = "\nto accept a known change, add --accept-change REVISION:KEY";
  const VerifiedProof start = Changes({1, 0}, {5, 1}, {false, "a", 5});
  const VerifiedProof rest = Changes({5, 1}, {}, {false, "b", 6});
  EXPECT_EQ(Verdicts({rest, start}, append), "+");
  EXPECT_EQ(Verdicts({start, Changes({5, 1}, {}, {false, "a", 6})}, append),
            "the key \"a\" was overwritten at revision 6" + advice);
  EXPECT_EQ(Verdicts({start, Changes({5, 1}, {}, {true, "a", 6})}, append),
            "the key \"a\" was deleted at revision 6" + advice);
  EXPECT_EQ(Verdicts({start}, append), "the part that begins at revision 5 is missing");
  EXPECT_NE(Verdicts({rest}, {.prefix = ""}), "+");
  EXPECT_EQ(Verdicts({Changes({2, 0}, {}, {})}, append),
            "the proof begins at revision 2, so it does not show earlier changes; pass all earlier "
            "proofs too, with the audit's first file as --after. If there are none, see "
            "\"Gaps in an audit\" in the manual");
  EXPECT_EQ(Verdicts({last_}, append), "--append-only needs a proof from `cairn history --proof`");
}

}  // namespace
}  // namespace cairn::chain
