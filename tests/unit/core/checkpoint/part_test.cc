#include "core/checkpoint/part.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/chain/sha256.h"

namespace cairn::checkpoint {
namespace {

std::string PartOfRows(const std::vector<Row>& rows) {
  Writer part;
  for (const Row& row : rows) {
    AppendRow(row, &part);
  }
  return part.Take();
}

TEST(PartTest, GivesBackItsRows) {
  const std::string zeros(3, '\0');
  const std::vector<Row> rows = {
      {"a"}, {"b", "head"}, {"c", "", "value"}, {"\xff", "h", zeros, chain::Sha256("abc")}};
  const std::string part = PartOfRows(rows);
  EXPECT_EQ(ParsePart(part).value(), rows);
}

TEST(PartTest, ErasingAValueChangesNoHash) {
  const std::string zeros(3, '\0');
  const Hash whole = ComputePartHash({{"k", "h", "abc"}});
  EXPECT_EQ(ComputePartHash({{"k", "h", zeros, chain::Sha256("abc")}}), whole);
  EXPECT_NE(ComputePartHash({{"k", "h", zeros}}), whole);
}

TEST(PartTest, RefusesWhatNoWriterMakes) {
  const std::string fills(kFullPartBytes - 1, 'x');
  const std::string large(kMaxRowBytes, 'x');
  const std::string long_key(kMaxRowKeyBytes + 1, 'x');
  const std::string good = PartOfRows({{"a", "h", "v"}});
  for (const std::string& part :
       {std::string(), good + "x", good.substr(0, good.size() - 1),
        good.substr(0, good.size() - 1) + "\x02", PartOfRows({{""}}), PartOfRows({{"b"}, {"a"}}),
        PartOfRows({{"a"}, {"a"}}), PartOfRows({{"a", fills}, {"b"}}), PartOfRows({{"a", large}}),
        PartOfRows({{long_key}}), PartOfRows({{"a", "", "v", Hash{}}}),
        PartOfRows({{"a", "", "", Hash{}}})}) {
    EXPECT_EQ(ParsePart(part).status().code(), Code::kIntegrity) << part.size();
  }
  EXPECT_TRUE(ParsePart(PartOfRows({{"a", fills.substr(1)}, {"b", large.substr(1)}})).ok());
}

}  // namespace
}  // namespace cairn::checkpoint
