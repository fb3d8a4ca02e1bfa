#include "storage/directory/signing_seed.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include "tests/storage/chains.h"
#include "tests/storage/temp_directory.h"

namespace cairn::storage {
namespace {

class SigningSeedTest : public ::testing::Test {
 protected:
  SigningSeedTest()
      : directory_(DataDirectory::Open(temp_.Sub("node1"), Genesis()->hash, "test", 1).value()) {}

  chain::SignerSeed Seed() { return SigningSeedOf(directory_).value(); }

  TempDirectory temp_;
  DataDirectory directory_;
};

TEST_F(SigningSeedTest, StaysTheSameAndOnlyItsOwnerReadsIt) {
  const chain::SignerSeed seed = Seed();
  EXPECT_NE(seed, chain::SignerSeed{});
  EXPECT_EQ(Seed(), seed);
  struct stat info{};
  ASSERT_EQ(::stat(directory_.Sub("key").c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 0777, 0600U);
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

TEST_F(SigningSeedTest, ADamagedKeyIsReplaced) {
  const chain::SignerSeed seed = Seed();
  FlipBit(directory_.Sub("key"), 20);
  EXPECT_NE(Seed(), seed);
  WriteFile(directory_.Sub("key"), "");
  EXPECT_NE(Seed(), chain::SignerSeed{});
}

}  // namespace
}  // namespace cairn::storage
