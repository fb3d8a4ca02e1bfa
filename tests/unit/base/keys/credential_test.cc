#include "base/keys/credential.h"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>

#include "tests/unit/storage/temp_directory.h"

namespace cairn::keys {
namespace {

class CredentialTest : public ::testing::Test {
 protected:
  CredentialTest() {
    std::ofstream(path_) << "the original";
    EXPECT_EQ(::chmod(directory_.path().c_str(), 0755), 0);
    ::setenv("CREDENTIALS_DIRECTORY", directory_.path().c_str(), 1);
  }
  ~CredentialTest() override { ::unsetenv("CREDENTIALS_DIRECTORY"); }

  /// The path or the refusal that an ordinary user gets for a file of this mode.
  [[nodiscard]] std::string Chosen(mode_t mode) const {
    EXPECT_EQ(::chmod(path_.c_str(), mode), 0);
    const uid_t user = ::geteuid();
    EXPECT_EQ(::seteuid(user == 0 ? 65534 : user), 0);
    const Result<std::string> chosen = PathOrCredential(path_, kNodeCredential);
    EXPECT_EQ(::seteuid(user), 0);
    return chosen.ok() ? chosen.value() : chosen.status().message();
  }

  storage::TempDirectory directory_;
  const std::string path_ = directory_.Sub("node1.key");
  const std::string copy_ = directory_.Sub(kNodeCredential);
};

TEST_F(CredentialTest, StandsInOnlyForAFileThatMayNotBeRead) {
  std::ofstream(copy_) << "the copy";
  EXPECT_EQ(Chosen(0), copy_);
  EXPECT_EQ(Chosen(0444), path_);
  EXPECT_EQ(PathOrCredential(directory_.Sub("missing"), kNodeCredential).value(),
            directory_.Sub("missing"));
  ::unsetenv("CREDENTIALS_DIRECTORY");
  EXPECT_EQ(Chosen(0), path_);
}

TEST_F(CredentialTest, OneThatWasNotLoadedNamesTheLineOfTheUnit) {
  const std::string line = "LoadCredential=node.key:" + path_;
  EXPECT_NE(Chosen(0).find(line), std::string::npos);
  std::ofstream(copy_) << "none";
  EXPECT_NE(Chosen(0).find(line), std::string::npos);
}

}  // namespace
}  // namespace cairn::keys
