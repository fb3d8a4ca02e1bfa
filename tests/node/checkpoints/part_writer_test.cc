#include "node/checkpoints/part_writer.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <thread>
#include <vector>

#include "node/checkpoints/base_keeper.h"
#include "storage/checkpoints/checkpoint_folder.h"
#include "tests/checkpoint/checkpoint_stage.h"
#include "tests/node/fixture.h"

namespace cairn::node {
namespace {

class PartWriterTest : public ::testing::Test {
 protected:
  using Kind = replica::FileStep::Kind;

  void AddFile() {
    writer_.Add({Kind::kBegin, index_});
    for (std::size_t part = index_->parts(); part-- > 0;) {
      writer_.Add({Kind::kPart, index_, part, peer_.ReadPart(part).value()});
    }
    writer_.Add({Kind::kFinish, index_});
  }
  std::vector<PartWriter::Outcome> AwaitOutcomes() {
    std::vector<PartWriter::Outcome> outcomes;
    const auto arrived = [&] {
      outcomes = outcomes.empty() ? writer_.TakeOutcomes() : outcomes;
      return !outcomes.empty();
    };
    EXPECT_TRUE(testing::Until(arrived, Rest));
    return outcomes;
  }
  static void Rest() { std::this_thread::sleep_for(std::chrono::milliseconds(1)); }

  const storage::TempDirectory temp_;
  const std::string path_ = storage::CheckpointPath(temp_.path(), 30);
  const checkpoint::CheckpointStage stage_{30, 20'000};
  const std::string bytes_ = stage_.File();
  const checkpoint::FileReader peer_ = checkpoint::FileReader::Of(bytes_).value();
  const checkpoint::IndexPtr index_ = peer_.index();
  PartWriter writer_{temp_.path()};
};

TEST_F(PartWriterTest, AFileIsReportedWithItsBlockWhenItHasItsName) {
  AddFile();
  const auto outcomes = AwaitOutcomes();
  ASSERT_EQ(outcomes.size(), 1U);
  ASSERT_NE(outcomes[0].block, nullptr) << outcomes[0].status.message();
  EXPECT_EQ(outcomes[0].block->hash, stage_.blocks.back()->hash);
  EXPECT_TRUE(storage::ReadFile(path_) == bytes_);
  EXPECT_EQ(writer_.backlog(), 0U);
}

TEST_F(PartWriterTest, AFailureIsReportedOnceAndTheNextFileBeginsAnew) {
  writer_.Add({Kind::kBegin, index_});
  writer_.Add({Kind::kPart, index_, 0, "too short"});
  writer_.Add({Kind::kPart, index_, 1, "ignored"});
  ASSERT_TRUE(testing::Until([&] { return writer_.backlog() == 0; }, Rest));
  const auto failed = AwaitOutcomes();
  ASSERT_EQ(failed.size(), 1U);
  EXPECT_EQ(failed[0].slot, 30U);
  EXPECT_EQ(failed[0].status.code(), Code::kIntegrity);
  EXPECT_TRUE(std::filesystem::is_empty(storage::CheckpointFolder(temp_.path())));
  AddFile();
  EXPECT_NE(AwaitOutcomes().at(0).block, nullptr);
}

TEST_F(PartWriterTest, AFileThatWasDroppedHasNoOutcomeButAMendHasOne) {
  const storage::TempDirectory other;
  const auto base = storage::NewCheckpoint::Write(other.path(), stage_.source()).value();
  AddFile();
  writer_.Add({Kind::kDrop});
  writer_.Add({Kind::kMend, index_, 1, peer_.ReadPart(1).value()}, base);
  const auto outcomes = AwaitOutcomes();
  ASSERT_EQ(outcomes.size(), 1U);
  EXPECT_TRUE(outcomes[0].of_mend);
  EXPECT_TRUE(outcomes[0].status.ok());
  EXPECT_FALSE(writer_.mends());
}

TEST_F(PartWriterTest, APeerGetsOnlyVerifiedBytesOfTheFileThatItNames) {
  const auto file = storage::NewCheckpoint::Write(temp_.path(), stage_.source()).value();
  const Hash& digest = index_->digest();
  EXPECT_TRUE(PartFor({30, digest, false, 1}, file.get()).bytes == peer_.ReadPart(1).value());
  EXPECT_TRUE(PartFor({30, digest, true, 0}, file.get()).bytes == index_->bytes());
  for (const replica::FetchPart& ask :
       std::vector<replica::FetchPart>{{31, digest, false, 1},
                                       {30, {}, false, 1},
                                       {30, {}, true, 0},
                                       {30, digest, false, index_->parts()},
                                       {30, digest, true, ~std::uint64_t{0}}}) {
    EXPECT_EQ(PartFor(ask, file.get()).bytes, "");
  }
  EXPECT_EQ(PartFor({30, digest, false, 1}, nullptr).bytes, "");
  std::string rotten = bytes_;
  rotten[index_->OffsetOf(1) + 100] ^= 1;
  storage::WriteFile(path_, rotten);
  EXPECT_EQ(PartFor({30, digest, false, 1}, file.get()).bytes, "");
  EXPECT_EQ(file->damaged(), std::vector<std::size_t>{1});
}

}  // namespace
}  // namespace cairn::node
