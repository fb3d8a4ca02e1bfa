#include "storage/checkpoints/checkpoint_store.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <thread>
#include <vector>

#include "storage/checkpoints/checkpoint_folder.h"
#include "tests/unit/core/checkpoint/checkpoint_stage.h"
#include "tests/unit/node/fixture.h"

namespace cairn::storage {
namespace {

class CheckpointStoreTest : public ::testing::Test {
 protected:
  using Kind = replica::FileStep::Kind;

  void AddFile() {
    store_.Post({Kind::kBegin, index_});
    for (std::size_t part = index_->part_count(); part-- > 0;) {
      store_.Post({Kind::kPart, index_, part, peer_.ReadPart(part).value()});
    }
    store_.Post({Kind::kFinish, index_});
  }
  std::vector<CheckpointStore::Outcome> AwaitOutcomes() {
    std::vector<CheckpointStore::Outcome> outcomes;
    const auto arrived = [&] {
      outcomes = outcomes.empty() ? store_.TakeOutcomes() : outcomes;
      return !outcomes.empty();
    };
    EXPECT_TRUE(node::testing::Until(arrived, Rest));
    return outcomes;
  }
  static void Rest() { std::this_thread::sleep_for(std::chrono::milliseconds(1)); }

  const TempDirectory temp_;
  const std::string path_ = CheckpointPath(temp_.path(), 30);
  const checkpoint::CheckpointStage stage_{30, 20'000};
  const std::string bytes_ = stage_.File();
  const checkpoint::FileReader peer_ = checkpoint::FileReader::FromString(bytes_).value();
  const checkpoint::IndexPtr index_ = peer_.index();
  const std::shared_ptr<BaseFile> base_ = std::make_shared<BaseFile>();
  CheckpointStore store_{temp_.path(), base_};
};

TEST_F(CheckpointStoreTest, AFileIsReportedWithItsBlockWhenItHasItsName) {
  AddFile();
  const auto outcomes = AwaitOutcomes();
  ASSERT_EQ(outcomes.size(), 1U);
  ASSERT_NE(outcomes[0].block, nullptr) << outcomes[0].status.message();
  EXPECT_EQ(outcomes[0].block->hash, stage_.blocks.back()->hash);
  EXPECT_TRUE(ReadFile(path_) == bytes_);
  EXPECT_EQ(store_.backlog_bytes(), 0U);
  EXPECT_EQ(store_.bytes(), bytes_.size());
}

TEST_F(CheckpointStoreTest, AFailureIsReportedOnceAndTheNextFileBeginsAnew) {
  store_.Post({Kind::kBegin, index_});
  store_.Post({Kind::kPart, index_, 0, "too short"});
  store_.Post({Kind::kPart, index_, 1, "ignored"});
  ASSERT_TRUE(node::testing::Until([&] { return store_.backlog_bytes() == 0; }, Rest));
  const auto failed = AwaitOutcomes();
  ASSERT_EQ(failed.size(), 1U);
  EXPECT_EQ(failed[0].slot, 30U);
  EXPECT_EQ(failed[0].status.code(), Code::kIntegrity);
  EXPECT_TRUE(std::filesystem::is_empty(CheckpointFolder(temp_.path())));
  AddFile();
  EXPECT_NE(AwaitOutcomes().at(0).block, nullptr);
}

TEST_F(CheckpointStoreTest, AFileThatWasDroppedHasNoOutcomeButAMendHasOne) {
  const TempDirectory other;
  ASSERT_TRUE(base_->Set(CheckpointBuilder::Write(other.path(), stage_.source()).value()).ok());
  AddFile();
  store_.Post({Kind::kDrop});
  store_.Post({Kind::kMend, index_, 1, peer_.ReadPart(1).value()});
  const auto outcomes = AwaitOutcomes();
  ASSERT_EQ(outcomes.size(), 1U);
  EXPECT_TRUE(outcomes[0].is_repair);
  EXPECT_TRUE(outcomes[0].status.ok());
  EXPECT_FALSE(store_.is_repairing());
}

TEST_F(CheckpointStoreTest, APeerGetsOnlyVerifiedBytesOfTheFileThatItNames) {
  const auto file = CheckpointBuilder::Write(temp_.path(), stage_.source()).value();
  const Hash& digest = index_->digest();
  EXPECT_TRUE(AnswerFetchPart({30, digest, false, 1}, file.get()).bytes ==
              peer_.ReadPart(1).value());
  EXPECT_TRUE(AnswerFetchPart({30, digest, true, 0}, file.get()).bytes == index_->bytes());
  for (const replica::FetchPart& ask :
       std::vector<replica::FetchPart>{{31, digest, false, 1},
                                       {30, {}, false, 1},
                                       {30, {}, true, 0},
                                       {30, digest, false, index_->part_count()},
                                       {30, digest, true, ~std::uint64_t{0}}}) {
    EXPECT_EQ(AnswerFetchPart(ask, file.get()).bytes, "");
  }
  EXPECT_EQ(AnswerFetchPart({30, digest, false, 1}, nullptr).bytes, "");
  std::string rotten = bytes_;
  rotten[index_->PartOffset(1) + 100] ^= 1;
  WriteFile(path_, rotten);
  EXPECT_EQ(AnswerFetchPart({30, digest, false, 1}, file.get()).bytes, "");
  EXPECT_EQ(file->damaged_parts(), std::vector<std::size_t>{1});
}

}  // namespace
}  // namespace cairn::storage
