#include <gtest/gtest.h>

#include "base/common/coding.h"
#include "offline/item_fetcher.h"
#include "tests/unit/formats/backup/backup_stage.h"
#include "unit/client/fake_cluster.h"

namespace cairn::offline {
namespace {

class BaseFetchTest : public ::testing::Test {
 protected:
  BaseFetchTest() {
    fake_.SetAnswers([this](const api::CallBody& body) { return Serve(body); });
  }

  [[nodiscard]] api::BackupPart Serve(const api::CallBody& body) const {
    const auto& call = std::get<api::BackupCall>(body);
    EXPECT_EQ(std::pair(call.base, call.backup), std::pair(index_.slot(), std::uint64_t{77}));
    const bool of_index = call.step == api::BackupCall::Step::kIndex;
    return {Writer().String(of_index ? index_.bytes() : file_.ReadPart(call.first).value()).Take()};
  }
  void ChangesAByte(NodeId node, api::BackupCall::Step step) {
    fake_.nodes[node].answer = [this, step](const api::CallBody& body) -> api::ReplyBody {
      api::BackupPart part = Serve(body);
      part.items[10] ^= std::get<api::BackupCall>(body).step == step ? 1 : 0;
      return part;
    };
  }
  /// On success the frames of the base are those of the stage's file.
  Status Copy() {
    std::string written;
    const auto sink = [&written](std::string_view bytes) {
      written += bytes;
      return Status::Ok();
    };
    backup::FileWriter writer(sink, stage_.StartOf(0, backup::BackupStage::kLast));
    const BackupNodes nodes{
        .order = {2, 3}, .id = 77, .base = {index_.slot(), index_.digest(), index_.bytes().size()}};
    Status status =
        CopyBase(&client_, [this] { return fake_.now; }, nodes, &writer, [](auto...) {});
    const std::size_t bytes = writer.bytes();
    EXPECT_TRUE(writer.Finish("").ok());
    EXPECT_TRUE(!status.ok() || (bytes > index_.file_bytes() &&
                                 stage_.FileWithBase().starts_with(written.substr(0, bytes))));
    return status;
  }

  const backup::BackupStage stage_{"formed", "value", {}, backup::BackupStage::kLarge};
  const checkpoint::FileReader file_ = stage_.Checkpoint();
  const checkpoint::Index& index_ = *file_.index();
  client::FakeCluster fake_{3};
  client::Client client_{fake_.cluster, {}, fake_.MakeEnvironment()};
};

TEST_F(BaseFetchTest, TakesAWrongPartFromTheNextNode) {
  EXPECT_EQ(Copy().message(), "");
  ChangesAByte(2, api::BackupCall::Step::kParts);
  EXPECT_EQ(Copy().message(), "");
  ChangesAByte(3, api::BackupCall::Step::kParts);
  EXPECT_EQ(Copy().code(), Code::kIntegrity);
}

TEST_F(BaseFetchTest, RefusesAnIndexWithAnotherDigest) {
  ChangesAByte(2, api::BackupCall::Step::kIndex);
  EXPECT_EQ(Copy().code(), Code::kIntegrity);
}

}  // namespace
}  // namespace cairn::offline
