#include "storage/ledger/torn_tail.h"

#include <gtest/gtest.h>

#include <array>

#include "storage/files/files.h"
#include "tests/unit/storage/chains.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

/// A record that is whole except for its checksum, as a disk leaves it that wrote the pages out of
/// order.
const std::string kTorn = std::string("\x01\x02\x03\x04\x05\x00\x01", 7) + "abcde";

/// The ledger of a stopped node, with a few blocks in its log.
class TornTailTest : public ::testing::Test {
 protected:
  TornTailTest() {
    {
      const auto ledger = Ledger::Open(dir_.path(), Genesis(), Ours());
      EXPECT_TRUE(ledger.ok()) << ledger.status().message();
      const std::vector<BlockPtr> chain = Chain(5);
      for (Slot slot = 1; slot <= 5; ++slot) {
        ledger.value()->Commit(Accept(1, {chain[slot]}));
      }
    }
    const std::vector<std::string> logs = ListFiles(ledger_, ".log").value();
    for (const std::string& name : logs) {
      log_ = ReadFile(ledger_ + "/" + name).empty() ? log_ : name;
    }
    const std::string current = ReadFile(ledger_ + "/CURRENT");
    manifest_ = current.substr(0, current.size() - 1);
  }

  [[nodiscard]] std::vector<TornTail> Find() const {
    const Result<std::vector<TornTail>> tails = FindTornTails(ledger_);
    EXPECT_TRUE(tails.ok()) << tails.status().message();
    return tails.ok() ? tails.value() : std::vector<TornTail>();
  }
  [[nodiscard]] std::string Read(const std::string& name) const {
    return ReadFile(ledger_ + "/" + name);
  }
  void Write(const std::string& name, const std::string& bytes) const {
    WriteFile(ledger_ + "/" + name, bytes);
  }

  TempDirectory dir_{MemoryDirectory()};
  std::string ledger_ = dir_.Sub("ledger");
  std::string log_;
  std::string manifest_;
};

TEST_F(TornTailTest, ASoundLedgerHasNone) { EXPECT_TRUE(Find().empty()); }

TEST_F(TornTailTest, ItIsWhatStandsBehindTheLastWholeWriteOfTheLogAndOfTheManifest) {
  for (const std::string& name : {log_, manifest_}) {
    const std::string sound = Read(name);
    Write(name, sound + kTorn);
    const std::vector<TornTail> tails = Find();
    ASSERT_EQ(tails.size(), 1U) << name;
    EXPECT_EQ(tails[0].name, name);
    EXPECT_EQ(tails[0].intact_bytes, sound.size());
    EXPECT_EQ(tails[0].torn_data, kTorn);
    Write(name, sound);
  }
}

TEST_F(TornTailTest, OnlyTheNewestLogWithSomethingInItCanHaveOne) {
  const std::string sound = Read(log_);
  Write(log_, sound + kTorn);
  Write("999998.log", "");
  EXPECT_EQ(Find().size(), 1U);
  Write("999999.log", sound);
  EXPECT_TRUE(Find().empty());
}

TEST_F(TornTailTest, DamageBeforeALaterWriteIsNone) {
  FlipBit(ledger_ + "/" + log_, 10);
  EXPECT_TRUE(Find().empty());
}

TEST_F(TornTailTest, AManifestThatIsGoneHasNone) {
  std::filesystem::remove(ledger_ + "/" + manifest_);
  EXPECT_TRUE(Find().empty());
}

/// Skips `skipped` bytes, then reads the rest piece by piece.
std::string ReadFrom(rocksdb::FileSystem* files, const std::string& path, std::uint64_t skipped) {
  std::unique_ptr<rocksdb::FSSequentialFile> file;
  EXPECT_TRUE(files->NewSequentialFile(path, {}, &file, nullptr).ok());
  EXPECT_TRUE(file->Skip(skipped).ok());
  std::string all;
  std::array<char, 4> scratch{};
  rocksdb::Slice piece;
  do {
    EXPECT_TRUE(file->Read(scratch.size(), {}, &piece, scratch.data(), nullptr).ok());
    all.append(piece.data(), piece.size());
  } while (!piece.empty());
  return all;
}

TEST(WithoutTornTailsTest, AFileEndsBeforeItsTornWriteAndAllOthersAreWhole) {
  const TempDirectory dir;
  WithoutTornTails files(rocksdb::FileSystem::Default(), {{"torn", 5, "torn"}});
  for (const auto& [name, expected] :
       {std::pair<std::string, std::string>("torn", "sound"), {"other", "soundtorn"}}) {
    const std::string path = dir.Sub(name);
    WriteFile(path, "soundtorn");
    std::uint64_t bytes = 0;
    ASSERT_TRUE(files.GetFileSize(path, {}, &bytes, nullptr).ok());
    EXPECT_EQ(bytes, expected.size());
    EXPECT_EQ(ReadFrom(&files, path, 0), expected);
    EXPECT_EQ(ReadFrom(&files, path, 3), expected.substr(3));
    EXPECT_EQ(ReadFrom(&files, path, 9), "");
  }
}

}  // namespace
}  // namespace cairn::storage
