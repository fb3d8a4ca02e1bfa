#include "node/ports/etcd/snapshot_file.h"

#include <gtest/gtest.h>

#include <map>

#include "base/common/coding.h"

namespace cairn::ports::etcd {
namespace {

class SnapshotFileTest : public ::testing::Test {
 protected:
  using Elements = std::vector<std::pair<std::string, std::string>>;

  /// Takes all pieces, checks the frame, and returns the buckets.
  std::map<std::string, Elements> Finish(Revision revision) {
    EXPECT_TRUE(file_.EndKeys(revision).ok());
    std::string bytes;
    std::set<std::uint64_t> sizes;
    SnapshotFile::Chunk piece;
    for (; !piece.is_last; piece = file_.Next().value()) {
      EXPECT_LE(piece.bytes.size(), SnapshotFile::kChunkBytes);
      bytes += piece.bytes;
      if (!piece.bytes.empty()) {
        sizes.insert(bytes.size() + piece.remaining);
      }
    }
    EXPECT_EQ(sizes, std::set<std::uint64_t>{bytes.size()});
    EXPECT_EQ(piece.bytes, ViewOf(chain::Sha256(bytes).bytes));
    bolt::FileReader reader(bolt::MemoryInput("snapshot", bytes));
    std::map<std::string, Elements> buckets;
    const auto walk = [&](const bolt::Element& bucket) {
      Elements& elements = buckets[bucket.key];
      return reader.Walk(bucket, [&](const bolt::Element& element) {
        elements.emplace_back(element.key, reader.View(element.value).value());
        return Status::Ok();
      });
    };
    EXPECT_TRUE(reader.Open().ok() && reader.WalkRoot(walk).ok());
    return buckets;
  }

  SnapshotFile file_{::testing::TempDir(), /*keys_per_run=*/300};
};

TEST_F(SnapshotFileTest, KeysOfSeveralRunsComeInTheOrderOfRevisions) {
  std::map<Revision, std::uint64_t> places;
  std::map<std::string, std::string> expected;
  for (std::uint64_t i = 0; i < 1000; ++i) {
    const api::Entry entry{.key = OrderedU64(i),
                           .value = std::string(i % 400 == 0 ? 300'000 : i, 'v'),
                           .revision = 2 + i * 37 % 101,
                           .created = 2,
                           .version = i + 1};
    ASSERT_TRUE(file_.AddKeys({entry}).ok());
    expected[bolt::EncodeRecordKey({entry.revision, places[entry.revision]++})] =
        bolt::EncodeKeyRecord(entry);
  }
  EXPECT_TRUE(Finish(102).at("key") == Elements(expected.begin(), expected.end()));
}

TEST_F(SnapshotFileTest, ARevisionAboveAllKeysHasARecordAndIsCompacted) {
  const auto buckets = Finish(9);
  ASSERT_EQ(buckets.at("key").size(), 1U);
  EXPECT_EQ(buckets.at("key")[0].first, bolt::EncodeRecordKey({9, 0, true}));
  const std::string nine = bolt::EncodeRecordKey({9});
  EXPECT_EQ(buckets.at("meta"),
            (Elements{{"finishedCompactRev", nine}, {"scheduledCompactRev", nine}}));
}

TEST_F(SnapshotFileTest, EveryLeaseOfAKeyIsThereEvenIfItHasEndedSince) {
  file_.AddLeases({{.id = 1, .seconds = 10}});
  ASSERT_TRUE(file_
                  .AddKeys({{.key = "a", .revision = 2, .lease = 2},
                            {.key = "b", .revision = 2, .lease = 3}})
                  .ok());
  EXPECT_EQ(file_.UnknownLeases(), (std::vector<api::LeaseId>{2, 3}));
  file_.AddLeases({{.id = 2, .seconds = 20}});
  EXPECT_EQ(Finish(2).at("lease"), (Elements{{OrderedU64(1), bolt::EncodeLeaseRecord({1, 10})},
                                             {OrderedU64(2), bolt::EncodeLeaseRecord({2, 20})},
                                             {OrderedU64(3), bolt::EncodeLeaseRecord({3, 1})}}));
}

}  // namespace
}  // namespace cairn::ports::etcd
