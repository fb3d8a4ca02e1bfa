#include <gtest/gtest.h>

#include "formats/bolt/file_reader.h"
#include "formats/bolt/file_writer.h"
#include "tests/unit/formats/bolt/snapshot_sample.h"

namespace cairn::bolt {
namespace {

using testing::Buckets;
using testing::FileOf;
using testing::kSamplePageBytes;
using testing::Says;

Result<Buckets> ReadAll(const std::string& bytes) {
  FileReader file(MemoryInput("sample", bytes));
  Buckets found;
  const auto walk = [&](const Element& bucket) {
    auto& elements = found[bucket.key];
    return file.Walk(bucket, [&](const Element& element) {
      elements[element.key] = file.View(element.value).value();
      return Status::Ok();
    });
  };
  Status status = file.Open();
  status = status.ok() ? file.WalkRoot(walk) : status;
  return status.ok() ? Result<Buckets>(found) : status;
}

/// Each value fills a leaf.
Buckets WithLeaves(std::uint64_t count) {
  Buckets buckets = {{"empty", {}}, {"small", {{"a", "1"}, {"b", ""}}}};
  for (std::uint64_t i = 0; i < count; ++i) {
    buckets["large"][OrderedU64(i)] = std::string(2100 + i, static_cast<char>(i));
  }
  return buckets;
}

/// The offsets of the pages of this kind.
std::vector<std::size_t> PagesOf(const std::string& file, PageKind kind) {
  std::vector<std::size_t> pages;
  for (std::size_t at = 0; at < file.size();) {
    Reader r(std::string_view(file).substr(at + 8));
    if (r.U16() == static_cast<std::uint16_t>(kind)) {
      pages.push_back(at);
    }
    r.U16();
    at += (std::size_t{r.U32()} + 1) * kSamplePageBytes;
  }
  return pages;
}

std::string RefusalAfter(std::string file, std::size_t at, const Writer& bytes) {
  const Status status = ReadAll(file.replace(at, bytes.bytes().size(), bytes.bytes())).status();
  EXPECT_EQ(status.code(), Code::kIntegrity);
  return status.message();
}

TEST(BoltFileTest, TreesOfAnyHeightAreReadAsWrittenAndHaveNoOnlyChild) {
  for (const std::uint64_t leaves : {0, 1, 2, 12, 13, 14, 15, 25, 26, 157, 158, 159, 400}) {
    const std::string file = FileOf(WithLeaves(leaves));
    EXPECT_TRUE(ReadAll(file).value() == WithLeaves(leaves)) << leaves;
    EXPECT_EQ(DecodeMeta(file).value().bytes(), file.size());
    for (const std::size_t at : PagesOf(file, PageKind::kBranch)) {
      EXPECT_GE(Reader(std::string_view(file).substr(at + 10)).U16(), 2) << leaves;
    }
  }
}

TEST(BoltFileTest, AFileThatIsCutAnywhereIsRefused) {
  const std::string file = FileOf(WithLeaves(3));
  for (std::size_t bytes = 0; bytes < file.size(); bytes += 37) {
    EXPECT_PRED2(Says, ReadAll(file.substr(0, bytes)).status().message(), "is cut off");
  }
}

TEST(BoltFileTest, PagesInACircleOrOutsideOrOverEachOtherAreRefused) {
  const std::string file = FileOf(WithLeaves(3));
  const std::size_t branch = PagesOf(file, PageKind::kBranch).at(0);
  const std::size_t child = branch + kPageHeaderBytes + kElementBytes + 8;  // the second one
  const std::size_t leaf = PagesOf(file, PageKind::kLeaf).at(0);
  const auto leads_to = [&](std::uint64_t page) {
    return RefusalAfter(file, child, Writer().U64(page));
  };
  EXPECT_PRED2(Says, leads_to(branch / kSamplePageBytes), "reached twice");
  EXPECT_PRED2(Says, leads_to(leaf / kSamplePageBytes), "reached twice");
  EXPECT_PRED2(Says, leads_to(1), "among its meta pages");
  EXPECT_PRED2(Says, leads_to(file.size() / kSamplePageBytes), "outside");
  EXPECT_PRED2(Says, leads_to(2), "neither a leaf nor a branch");
  EXPECT_PRED2(Says, RefusalAfter(file, leaf + 12, Writer().U32(5)), "reached twice");
  EXPECT_PRED2(Says, RefusalAfter(file, leaf + 12, Writer().U32(~0U)), "outside");
  EXPECT_PRED2(Says, RefusalAfter(file, leaf, Writer().U64(77)), "number of another page");
}

TEST(BoltFileTest, ElementsOutsideTheirPageOrOutOfOrderAreRefused) {
  const std::string file = FileOf(WithLeaves(3));
  const std::size_t leaf = PagesOf(file, PageKind::kLeaf).at(1);
  const std::size_t element = leaf + kPageHeaderBytes;
  EXPECT_PRED2(Says, RefusalAfter(file, leaf + 10, Writer().U16(0xffff)), "more elements");
  EXPECT_PRED2(Says, RefusalAfter(file, element + 4, Writer().U32(0)), "overlap");
  for (const std::size_t field : {4, 8, 12}) {
    EXPECT_PRED2(Says, RefusalAfter(file, element + field, Writer().U32(~0U)), "outside");
  }
  EXPECT_PRED2(Says, RefusalAfter(file, element + kElementBytes, Writer().U64(0)), "out of order");
}

TEST(BoltFileTest, ALongChainOfBranchesIsRefused) {
  constexpr std::uint64_t kPages = 100;
  const Meta meta{.page_bytes = kSamplePageBytes, .root = 2, .page_count = kPages};
  std::string file;
  for (std::uint64_t id = 0; id < kPages; ++id) {
    file += id < 2 ? EncodeMeta(id, meta)
                   : EncodePageHeader(id, PageKind::kBranch, 1, 0) +
                         Writer().U64(0).U64(id + 1).bytes();
    file.resize((id + 1) * kSamplePageBytes);
  }
  EXPECT_PRED2(Says, ReadAll(file).status().message(), "more than 20 levels");
}

TEST(BoltFileTest, TheValidMetaWithTheHigherTransactionCounts) {
  std::string file = FileOf(WithLeaves(1));
  Meta wrong = DecodeMeta(file).value();
  wrong.root = 1;
  wrong.txid = 0;
  file.replace(0, kMetaBytes, EncodeMeta(0, wrong));
  EXPECT_TRUE(ReadAll(file).ok());
  wrong.txid = 9;
  file.replace(0, kMetaBytes, EncodeMeta(0, wrong));
  EXPECT_FALSE(ReadAll(file).ok());
  file[kMetaChecksumOffset] ^= 1;
  EXPECT_TRUE(ReadAll(file).ok());
  file[kSamplePageBytes + kMetaChecksumOffset] ^= 1;
  EXPECT_PRED2(Says, ReadAll(file).status().message(), "neither of its two meta pages");
}

TEST(BoltFileTest, ACountOfPagesThatWouldOverflowIsRefused) {
  std::string file = FileOf(WithLeaves(1));
  testing::ChangeMeta(&file, [](Meta* meta) { meta->page_count = std::uint64_t{1} << 55; });
  EXPECT_PRED2(Says, ReadAll(file).status().message(), "the limit is");
}

TEST(EtcdRecordsTest, UnknownFieldsAreSkippedAndBrokenOnesRefused) {
  const auto read = [](const std::string& message) {
    FileReader file(MemoryInput("sample", message));
    return ReadKeyRecord(&file, {0, message.size()});
  };
  const std::string message = EncodeKeyRecord(
      {.key = "k", .value = "value", .revision = 300, .created = 2, .version = 7, .lease = ~0ULL});
  const KeyRecord record = read(message + "\x38\x01\x42\x02zz").value();
  EXPECT_EQ(message.substr(record.value.offset, record.value.bytes), "value");
  EXPECT_EQ(std::tuple(record.revision, record.created, record.version, record.lease),
            std::tuple(300U, 2U, 7U, ~0ULL));
  for (const char* rest : {"\x38", "\x42\x03zz", "\x39\x01", "\x38\x80"}) {
    EXPECT_EQ(read(message + rest).status().code(), Code::kIntegrity) << rest;
  }
}

}  // namespace
}  // namespace cairn::bolt
