#include "storage/directory/signing_seed.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <filesystem>

#include "tests/unit/storage/chains.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

class SigningSeedTest : public ::testing::Test {
 protected:
  SigningSeedTest()
      : directory_(DataDirectory::Open(temp_.Sub("node1"), Genesis()->hash, "test", 1).value()) {}

  chain::SignerSeed Seed() { return LoadOrCreateSigningSeed(directory_).value(); }

  TempDirectory temp_;
  DataDirectory directory_;
};

TEST_F(SigningSeedTest, StaysTheSameAndOnlyItsOwnerReadsIt) {
  const chain::SignerSeed seed = Seed();
  EXPECT_NE(seed, chain::SignerSeed{});
  EXPECT_EQ(Seed(), seed);
  for (const char* name : {"key", "key.copy"}) {
    struct stat info{};
    ASSERT_EQ(::stat(directory_.Sub(name).c_str(), &info), 0);
    EXPECT_EQ(info.st_mode & 0777, 0600U);
  }
}

TEST_F(SigningSeedTest, ANewIncarnationHasANewKey) {
  const chain::SignerSeed seed = Seed();
  const std::string old = ReadFile(directory_.Sub("key"));
  ASSERT_TRUE(directory_.Renew().ok());
  const chain::SignerSeed next = Seed();
  EXPECT_NE(next, seed);
  WriteFile(directory_.Sub("key"), old);
  EXPECT_NE(Seed(), seed) << "the key of an earlier life is not used again";
}

TEST_F(SigningSeedTest, EitherFileRepairsTheOther) {
  const chain::SignerSeed seed = Seed();
  for (const char* name : {"key", "key.copy", "key"}) {
    FlipBit(directory_.Sub(name), 20);
    EXPECT_EQ(CheckSigningSeed(directory_).code(), Code::kIntegrity);
    EXPECT_EQ(Seed(), seed);
    EXPECT_TRUE(CheckSigningSeed(directory_).ok());
    WriteFile(directory_.Sub(name), std::string(10'000, 'x'));
    EXPECT_EQ(Seed(), seed);
    std::filesystem::remove(directory_.Sub(name));
    EXPECT_EQ(Seed(), seed);
  }
  EXPECT_TRUE(std::filesystem::exists(directory_.Sub("quarantine/key-1")));
}

TEST_F(SigningSeedTest, AKeyThatIsDamagedTwiceIsReplaced) {
  const chain::SignerSeed seed = Seed();
  FlipBit(directory_.Sub("key"), 20);
  WriteFile(directory_.Sub("key.copy"), "");
  std::string said;
  const auto next =
      LoadOrCreateSigningSeed(directory_, [&said](const std::string& line) { said = line; });
  EXPECT_NE(next.value(), seed);
  EXPECT_NE(next.value(), chain::SignerSeed{});
  EXPECT_NE(said.find("has a new key"), std::string::npos) << said;
}

}  // namespace
}  // namespace cairn::storage
