// Head version 4: no program meets a block that it does not know.

#include <gtest/gtest.h>

#include "base/common/limits.h"
#include "storage/salvage/readable_chain.h"
#include "storage/salvage/salvage.h"
#include "tests/unit/storage/chains.h"
#include "tests/unit/storage/forgetful_file_system.h"
#include "tests/unit/storage/ledger_editor.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

class LedgerGateTest : public ::testing::Test {
 protected:
  [[nodiscard]] std::unique_ptr<Ledger> Open(const Ledger::Options& options = Ours()) const {
    return Ledger::Open(dir_.path(), Genesis(), options).value();
  }
  [[nodiscard]] BlockPtr Gate(ClusterVersion version) const {
    return chain::Seal(2, first_->hash, 2000, {MakeVersionRequest(version)});
  }
  /// The format versions of the head and of the guard's two records.
  [[nodiscard]] std::vector<int> Formats() const {
    const std::string guard = ReadFile(dir_.Sub("guard"));
    return {LedgerEditor(dir_.path()).Get(HeadKey()).at(0), guard.at(8), guard.at(4096 + 8)};
  }
  [[nodiscard]] Status SalvageIt() const {
    return Salvage(dir_.path(), Genesis(), Ours(), [](const std::string&) {}).status();
  }

  TempDirectory dir_{MemoryDirectory()};
  BlockPtr first_ = Extend(Genesis());
};

TEST_F(LedgerGateTest, TheVersionRisesWithTheFirstNewerBlockAndStaysWhenItIsReplaced) {
  Open()->Commit(Accept(1, {first_, Extend(first_, std::string(kMaxValueBytesAtFirst, 'v'))}));
  EXPECT_EQ(Formats(), (std::vector{4, 2, 2}));
  EXPECT_EQ(Open()->version(), kFirstVersion);
  Open()->Commit(Accept(2, {Gate(kSecondVersion)}));
  Open()->Commit(Accept(3, {Extend(first_)}));
  Open()->BeginAnew(99);
  EXPECT_EQ(Open()->version(), kSecondVersion);
}

TEST_F(LedgerGateTest, NoPowerLossLeavesTheBlockWithoutItsHead) {
  using Disk = ForgetfulFileSystem;
  std::vector<Disk::Moment> moments;
  std::string guard;
  {
    const auto disk = std::make_shared<Disk>();
    const std::unique_ptr<rocksdb::Env> env = rocksdb::NewCompositeEnv(disk);
    Ledger::Options options = Ours();
    options.env = env.get();
    const std::unique_ptr<Ledger> ledger = Open(options);
    ledger->Commit(Accept(1, {first_}));
    guard = ReadFile(dir_.Sub("guard"));
    disk->BeforeSync([&] { moments.push_back(disk->Now()); });
    ledger->Commit(Accept(1, {Gate(kSecondVersion)}));
    disk->BeforeSync([] {});
    moments.push_back(disk->Now());
  }
  std::map<Slot, int> tips;
  for (const Disk::Moment& moment : moments) {
    for (const Disk::Bytes bytes : {Disk::Bytes::kLost, Disk::Bytes::kTorn, Disk::Bytes::kKept}) {
      Restore(moment.After(bytes, Disk::Names::kKept), dir_.Sub("ledger"));
      WriteFile(dir_.Sub("guard"), guard);
      const std::unique_ptr<Ledger> ledger = Open(Ours(true));
      ++tips[ledger->head().tip];
      EXPECT_EQ(ledger->version(), ledger->head().tip == 2 ? kSecondVersion : kFirstVersion);
    }
  }
  EXPECT_GT(tips[1], 0);
  EXPECT_GT(tips[2], 0);
}

TEST_F(LedgerGateTest, ASalvageKeepsVersionAndEra) {
  const Hash era = first_->hash;
  Open()->Commit(Accept(1, {first_, Gate(kSecondVersion)}));
  Open()->SetEra(era);
  ASSERT_TRUE(SalvageIt().ok());
  const std::unique_ptr<Ledger> ledger = Open();
  EXPECT_EQ(ledger->version(), kSecondVersion);
  EXPECT_EQ(ledger->era(), era);
}

TEST_F(LedgerGateTest, ALaterClusterVersionIsRefusedByEveryReaderEvenBesideOlderHeads) {
  Open()->Commit(Accept(1, {first_}));
  Open()->Commit(Accept(1, {Gate(kNewestVersion + 1)}));
  const auto expect_refused = [](const Status& status) {
    EXPECT_EQ(status.code(), Code::kUsage);
    EXPECT_NE(status.message().find("cluster version 7, and this program runs versions up to 6"),
              std::string::npos)
        << status.message();
  };
  expect_refused(Ledger::Open(dir_.path(), Genesis(), Ours()).status());
  std::filesystem::rename(dir_.Sub("ledger"), dir_.Sub("aside"));
  expect_refused(Ledger::Open(dir_.path(), Genesis(), Ours()).status());  // by the guard alone
  std::filesystem::rename(dir_.Sub("aside"), dir_.Sub("ledger"));
  std::filesystem::remove(dir_.Sub("guard"));
  expect_refused(Ledger::Open(dir_.path(), Genesis(), Ours()).status());
  expect_refused(SalvageIt());
  expect_refused(ReadableChain::Open(dir_.Sub("ledger"), {.genesis = Genesis()->hash}).status());
  EXPECT_FALSE(std::filesystem::exists(dir_.Sub("quarantine")));
}

}  // namespace
}  // namespace cairn::storage
