// The migration of block files into RocksDB: its result, damage, errors, and a power loss at each step.

#include <gtest/gtest.h>

#include <filesystem>
#include <mutex>

#include "storage/directory/identity.h"
#include "storage/directory/open_or_salvage.h"
#include "storage/files/files.h"
#include "storage/ledger/salvage_mark.h"
#include "tests/unit/storage/await_rocksdb.h"
#include "tests/unit/storage/chains.h"
#include "tests/unit/storage/forgetful_file_system.h"
#include "tests/unit/storage/older_release.h"

namespace cairn::storage {
namespace {

using Bytes = ForgetfulFileSystem::Bytes;
using Names = ForgetfulFileSystem::Names;

class LedgerMigrationTest : public ::testing::Test {
 protected:
  static constexpr Slot kLastSlot = 30;

  LedgerMigrationTest() {
    MakeDirectory(path_);
    Ledger::Open(path_, Genesis(), Ours())
        .value()
        ->Commit(Decide(1, {chain_.begin() + 1, chain_.end()}));
    MoveToBlockFile(path_, 1, {2, 3, 25});
    MoveToBlockFile(path_, 2, {20, 21, 4});  // A repair appends an old block to the newest file.
    MoveToBlockFile(path_, 4, {29});
    WriteFile(File(3), "blocks that other blocks have replaced");
  }

  static void MakeDirectory(const std::string& path) {
    std::filesystem::remove_all(path);
    std::filesystem::create_directories(path);
    Identity identity;
    identity.cluster = Genesis()->hash;
    identity.cluster_name = "test";
    identity.node = 1;
    identity.incarnation = 99;
    WriteFile(path + "/identity", FormatIdentity(identity));
  }
  [[nodiscard]] std::string File(std::uint32_t number) const {
    return BlockFilePath(path_ + "/ledger", number);
  }
  /// Opens the ledger as a start does. The node must keep its incarnation.
  static std::unique_ptr<Ledger> Start(const std::string& path) {
    DataDirectory directory = DataDirectory::Open(path, Genesis()->hash, "test", 1).value();
    OpenedLedger opened =
        OpenOrSalvage(&directory, Genesis(), Ours(), [](const std::string&) {}).value();
    EXPECT_FALSE(opened.discarded);
    return std::move(opened.ledger);
  }
  static Status Migrate(Ledger* ledger) {
    return ledger->MigrateBlockFiles([](std::size_t, std::size_t) {});
  }
  void ExpectMigrated(const std::string& path) const {
    const std::unique_ptr<Ledger> ledger = Start(path);
    const Status migrated = Migrate(ledger.get());
    ASSERT_TRUE(migrated.ok()) << migrated.message();
    EXPECT_EQ(ListFiles(path + "/ledger", ".blocks").value(), std::vector<std::string>{});
    EXPECT_EQ(ledger->Check(0, kLastSlot, chain_.back()->hash).blocks, kLastSlot + 1);
  }
  /// The migration finds the damage, and a salvage turns the lost slot into a hole.
  void ExpectHoleAt(Slot slot) {
    const Status damage = Migrate(Start(path_).get());
    ASSERT_EQ(damage.code(), Code::kIntegrity);
    ASSERT_TRUE(MarkForSalvage(path_, damage.message()).ok());
    const std::unique_ptr<Ledger> ledger = Start(path_);
    ASSERT_EQ(ledger->holes().size(), 1U);
    EXPECT_EQ(ledger->holes().front().last, slot);
    EXPECT_EQ(ledger->holes().front().hash, chain_[slot]->hash);
    EXPECT_EQ(ListFiles(path_ + "/ledger", ".blocks").value(), std::vector<std::string>{});
    EXPECT_EQ(ledger->Read(29).value()->hash, chain_[29]->hash);
  }

  const TempDirectory dir_{MemoryDirectory()};
  const std::string path_ = dir_.Sub("node");
  const std::vector<BlockPtr> chain_ = Chain(kLastSlot, std::string(40'000, 'v'));
};

TEST_F(LedgerMigrationTest, MovesEveryBlockIntoRocksDbAndLeavesTheHeadAsItIs) {
  std::unique_ptr<Ledger> ledger = Start(path_);
  const std::uint64_t commits = ledger->commits();
  std::vector<std::size_t> done;
  const auto note = [&done](std::size_t files, std::size_t all) {
    EXPECT_EQ(all, 4U);
    done.push_back(files);
  };
  ASSERT_TRUE(ledger->MigrateBlockFiles(note).ok());
  std::erase(done, 0);
  EXPECT_EQ(done, (std::vector<std::size_t>{1, 2, 3, 4}));
  EXPECT_TRUE(ledger->MigrateBlockFiles([](std::size_t, std::size_t) { FAIL(); }).ok());
  ledger.reset();
  EXPECT_EQ(Start(path_)->commits(), commits);
  ExpectMigrated(path_);
}

TEST_F(LedgerMigrationTest, AReadOnlyLedgerReadsTheBlockFiles) {
  const auto ledger = Ledger::Open(path_, Genesis(), Ours(true)).value();
  EXPECT_EQ(ledger->Check(0, kLastSlot, chain_.back()->hash).blocks, kLastSlot + 1);
  EXPECT_EQ(ledger->ReadRange(2, 3, 9, 50'000).value().size(), 1U) << "the block's length counts";
  EXPECT_TRUE(std::filesystem::exists(File(1)));
}

TEST_F(LedgerMigrationTest, ARottenBlockBecomesAHoleAndItsFileGoesToQuarantine) {
  FlipBit(File(2), 50'000);
  ExpectHoleAt(21);
  EXPECT_TRUE(std::filesystem::exists(path_ + "/quarantine/ledger-1/000002.blocks"));
}

TEST_F(LedgerMigrationTest, ACutFileLosesOnlyItsLastBlock) {
  std::filesystem::resize_file(File(1), 100'000);
  ExpectHoleAt(25);
}

TEST_F(LedgerMigrationTest, AMissingFileIsDamage) {
  std::filesystem::remove(File(2));
  ExpectHoleAt(21);
}

TEST_F(LedgerMigrationTest, NoFileIsDeletedWhileARecordIsMissing) {
  LedgerEditor(path_).Delete(BlockKey(25));
  EXPECT_EQ(Migrate(Start(path_).get()).code(), Code::kIntegrity);
  EXPECT_EQ(ListFiles(path_ + "/ledger", ".blocks")->size(), 4U);
}

TEST_F(LedgerMigrationTest, AKnownHoleDoesNotStopIt) {
  LedgerEditor(path_).Put(HolesKey(),
                          EncodeHoles({{.first = 19, .last = 29, .hash = chain_[29]->hash}}));
  LedgerEditor(path_).Delete(BlockKey(22));
  std::filesystem::remove(File(4));
  const std::unique_ptr<Ledger> ledger = Start(path_);
  EXPECT_TRUE(Migrate(ledger.get()).ok());
  replica::LedgerWrite repair = Decide(1, {chain_.back()});
  repair.blocks.clear();
  repair.repaired = {chain_[29], chain_[22]};
  ledger->Commit(repair);
  EXPECT_TRUE(ledger->holes().empty()) << "the blocks that were in doubt are migrated";
  EXPECT_EQ(ledger->Check(0, kLastSlot, chain_.back()->hash).blocks, kLastSlot + 1);
}

TEST_F(LedgerMigrationTest, AFailedWriteIsNoDamageAndDeletesNoFile) {
  const auto disk = std::make_shared<ForgetfulFileSystem>();
  const std::unique_ptr<rocksdb::Env> env = rocksdb::NewCompositeEnv(disk);
  Ledger::Options options = Ours();
  options.env = env.get();
  auto ledger = Ledger::Open(path_, Genesis(), options).value();
  disk->FailSyncs(".sst");
  EXPECT_EQ(Migrate(ledger.get()).code(), Code::kOther);
  ledger.reset();
  EXPECT_TRUE(std::filesystem::exists(File(1)));
  AwaitRocksDb();
  // A database that met an error keeps its lock.
  std::filesystem::copy(path_, dir_.Sub("next"), std::filesystem::copy_options::recursive);
  ExpectMigrated(dir_.Sub("next"));
}

TEST_F(LedgerMigrationTest, APowerLossAtAnyStepLosesNothing) {
  ForgetfulFileSystem::Image before;
  for (const auto& entry : std::filesystem::directory_iterator(path_ + "/ledger")) {
    before[entry.path()] = ReadFile(entry.path());
  }
  const auto disk = std::make_shared<ForgetfulFileSystem>(before);
  const std::unique_ptr<rocksdb::Env> env = rocksdb::NewCompositeEnv(disk);
  Ledger::Options options = Ours();
  options.env = env.get();
  options.write_buffer_bytes = std::size_t{1} << 20;
  auto ledger = Ledger::Open(path_, Genesis(), options).value();
  std::mutex mutex;
  std::vector<std::pair<std::string, ForgetfulFileSystem::Moment>> steps;
  disk->BeforeEach([&](const std::string& operation) {
    const std::lock_guard<std::mutex> lock(mutex);
    steps.emplace_back(operation, disk->Now());
  });
  ASSERT_TRUE(Migrate(ledger.get()).ok());
  ledger.reset();
  ASSERT_GT(steps.size(), 12U);
  const std::string next = dir_.Sub("next");
  for (const auto& [operation, moment] : steps) {
    for (const auto& [bytes, names] : {std::pair(Bytes::kKept, Names::kKept),
                                       {Bytes::kLost, Names::kKept},
                                       {Bytes::kTorn, Names::kLost}}) {
      SCOPED_TRACE(operation);
      MakeDirectory(next);
      std::filesystem::copy_file(path_ + "/guard", next + "/guard");
      ForgetfulFileSystem::Image after;
      for (const auto& [file, content] : moment.After(bytes, names)) {
        after[next + file.substr(path_.size())] = content;
      }
      Restore(after, next + "/ledger");
      ASSERT_NO_FATAL_FAILURE(ExpectMigrated(next));
    }
  }
}

}  // namespace
}  // namespace cairn::storage
