#include "core/checkpoint/index.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/chain/sha256.h"
#include "core/checkpoint/index_parser.h"

namespace cairn::checkpoint {
namespace {

/// A part and what an index says of it, right or wrong.
struct Listed {
  explicit Listed(const std::vector<Row>& rows)
      : key(rows.front().key), hash(ComputePartHash(rows)) {
    for (const Row& row : rows) {
      AppendRow(row, &part);
    }
    length = part.bytes().size();
  }
  Listed With(std::string other_key, std::size_t other_length) const {
    Listed changed = *this;
    changed.key = std::move(other_key);
    changed.length = other_length;
    return changed;
  }

  std::string key;
  Hash hash;
  std::size_t length = 0;
  Writer part;
};

std::string IndexOfParts(const std::vector<Listed>& parts, ClusterVersion version = 2) {
  Writer w;
  w.U32(version).U64(7).U32(static_cast<std::uint32_t>(parts.size()));
  for (const Listed& part : parts) {
    w.String(part.key).Digest(part.hash);
  }
  for (const Listed& part : parts) {
    w.U32(static_cast<std::uint32_t>(part.length));
  }
  return w.Take();
}

class IndexTest : public testing::Test {
 protected:
  /// Integrity unless the bytes are an index with that slot and the digest of index_.
  [[nodiscard]] Result<IndexPtr> ParseAs(const std::string& bytes, Slot slot) const {
    Result<IndexPtr> index = ParseIndex(bytes);
    const Status same =
        index.ok() ? index.value()->CheckSlotAndDigest(slot, index_->digest()) : index.status();
    return same.ok() ? std::move(index) : same;
  }

  const std::string full_ = std::string(kFullPartBytes, 'x');
  const Listed first_{{{"b"}, {"d", full_}}};
  const Listed last_{{{"f", "head", "abc"}}};
  const std::string bytes_ = IndexOfParts({first_, last_});
  const IndexPtr index_ = ParseIndex(bytes_).value();
};

TEST_F(IndexTest, FindsThePartOfAKeyAndItsPlace) {
  EXPECT_EQ(index_->slot(), 7U);
  EXPECT_EQ(index_->version(), 2U);
  for (const char* key : {"", "a", "b", "e\xff"}) {
    EXPECT_EQ(index_->FindPart(key), 0U) << key;
  }
  for (const char* key : {"f", "g", "\xff"}) {
    EXPECT_EQ(index_->FindPart(key), 1U) << key;
  }
  EXPECT_EQ(index_->PartOffset(1), kFileHeader.size() + first_.length);
  EXPECT_EQ(index_->offset(), index_->PartOffset(1) + last_.length);
}

TEST_F(IndexTest, TheDigestCoversAllButTheLengths) {
  for (std::size_t at = 0; at < bytes_.size() - 8; ++at) {
    std::string changed = bytes_;
    changed[at] ^= 1;
    EXPECT_EQ(ParseAs(changed, 7).status().code(), Code::kIntegrity) << at;
  }
  EXPECT_FALSE(ParseAs(bytes_, 8).ok());
  const Result<IndexPtr> longer =
      ParseAs(IndexOfParts({first_, last_.With("f", last_.length + 1)}), 7);
  ASSERT_TRUE(longer.ok());
  EXPECT_EQ(longer.value()->CheckPart(1, last_.part.bytes()).code(), Code::kIntegrity);
}

TEST_F(IndexTest, RefusesWhatBreaksABound) {
  std::vector<std::string> wrong = {
      bytes_ + "x",
      IndexOfParts({}),
      IndexOfParts({last_}, 0),
      IndexOfParts({first_, first_}),
      IndexOfParts({first_, last_.With("a", last_.length)}),
      IndexOfParts({last_.With("", 100)}) + "x",
      IndexOfParts({last_.With(std::string(kMaxRowKeyBytes + 1, 'x'), 100)}),
      IndexOfParts({last_.With("f", 0)}),
      IndexOfParts({last_.With("f", kMaxPartBytes + 1)}),
      IndexOfParts({first_.With("b", kFullPartBytes - 1), last_}),
      Writer().U32(2).U64(7).U32(~0U).Raw(full_).Take()};
  for (std::size_t size = 0; size < bytes_.size(); ++size) {
    wrong.push_back(bytes_.substr(0, size));
  }
  for (std::size_t i = 0; i < wrong.size(); ++i) {
    EXPECT_EQ(ParseIndex(wrong[i]).status().code(), Code::kIntegrity) << i;
  }
}

TEST_F(IndexTest, PiecesOfAnySizeGiveTheSameIndex) {
  for (std::size_t size = 1; size <= bytes_.size(); ++size) {
    IndexParser parser(bytes_.size());
    while (parser.bytes_added() < bytes_.size()) {
      ASSERT_TRUE(parser.Add(bytes_.substr(parser.bytes_added(), size)).ok()) << size;
    }
    const IndexPtr index = parser.Finish().value();
    EXPECT_EQ(index->digest(), index_->digest()) << size;
    EXPECT_EQ(index->FirstKey(1), "f");
    EXPECT_EQ(index->PartOffset(1), index_->PartOffset(1));
    EXPECT_EQ(index->file_bytes(), index_->file_bytes());
  }
}

TEST_F(IndexTest, TheFirstWrongPieceIsRefused) {
  const std::string start = bytes_.substr(0, kIndexHeaderBytes);
  EXPECT_TRUE(IndexParser(bytes_.size()).Add(start).ok());
  EXPECT_FALSE(IndexParser(kMaxIndexBytes).Add(start).ok()) << "two parts need less";
  EXPECT_FALSE(IndexParser(bytes_.size()).Add(bytes_ + "x").ok());
  const std::string many = Writer().U32(2).U64(7).U32(200'000).Take();
  EXPECT_FALSE(IndexParser(kMaxIndexBytes + 1).Add(many).ok());
  IndexParser parser(10'000'000);
  ASSERT_TRUE(parser.Add(many).ok());
  EXPECT_EQ(parser.Add(std::string(4, '\0')).code(), Code::kIntegrity);
}

TEST_F(IndexTest, TakesAPartOnlyWholeAndInItsPlace) {
  const std::string& part = last_.part.bytes();
  EXPECT_TRUE(index_->CheckPart(0, first_.part.bytes()).ok());
  EXPECT_TRUE(index_->CheckPart(1, part).ok());
  EXPECT_FALSE(index_->CheckPart(0, part).ok());
  EXPECT_FALSE(index_->CheckPart(2, part).ok());
  for (std::size_t bit = 0; bit < part.size() * 8; ++bit) {
    std::string changed = part;
    changed[bit / 8] = static_cast<char>(changed[bit / 8] ^ (1 << bit % 8));
    EXPECT_EQ(index_->CheckPart(1, changed).code(), Code::kIntegrity) << bit;
  }
}

TEST_F(IndexTest, RefusesAPartWithTheRightHashThatDoesNotFitItsNeighbours) {
  const std::string almost(kFullPartBytes - 2, 'x');
  for (const Listed& part :
       {first_.With("a", first_.length), Listed({{"b"}, {"f", full_}}), Listed({{"b", almost}})}) {
    EXPECT_FALSE(
        ParseIndex(IndexOfParts({part, last_})).value()->CheckPart(0, part.part.bytes()).ok());
  }
}

TEST_F(IndexTest, ZerosDoNotPassForAValueThoughTheDigestIsTheSame) {
  const std::string zeros(3, '\0');
  const Listed erased({{"f", "head", zeros, chain::Sha256("abc")}});
  const Result<IndexPtr> index = ParseAs(IndexOfParts({first_, erased}), 7);
  ASSERT_TRUE(index.ok());
  EXPECT_EQ(index.value()->CheckPart(1, erased.part.bytes()).message(),
            "part 1 of the checkpoint at slot 7 is damaged: a value is erased");
}

}  // namespace
}  // namespace cairn::checkpoint
