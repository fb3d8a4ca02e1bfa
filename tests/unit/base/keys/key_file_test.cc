#include "base/keys/key_file.h"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include "tests/unit/storage/temp_directory.h"

namespace cairn::keys {
namespace {

class KeyFileTest : public ::testing::Test {
 protected:
  KeyFileTest() { EXPECT_TRUE(SaveKeyFile(path_, keys_).ok()); }
  [[nodiscard]] std::string Text() const {
    std::ifstream file(path_);
    return {std::istreambuf_iterator<char>(file), {}};
  }
  [[nodiscard]] std::string Refusal(const std::string& path) const {
    const Result<KeyFile> loaded = LoadKeyFile(path);
    return loaded.ok() ? "" : loaded.status().message();
  }

  storage::TempDirectory directory_;
  const std::string path_ = directory_.Sub("node1.key");
  const KeyFile keys_ = NewKeyFile("node1");
};

TEST_F(KeyFileTest, ReadsWhatItWrote) {
  const Result<KeyFile> loaded = LoadKeyFile(path_);
  ASSERT_TRUE(loaded.ok()) << loaded.status().message();
  EXPECT_EQ(loaded->name, "node1");
  EXPECT_EQ(loaded->link.public_key, keys_.link.public_key);
  EXPECT_EQ(loaded->link.secret.bytes, keys_.link.secret.bytes);
  EXPECT_EQ(loaded->signing_public, keys_.signing_public);
  EXPECT_EQ(loaded->signing_seed.bytes, keys_.signing_seed.bytes);
}

TEST_F(KeyFileTest, NeverOverwritesAKey) {
  const std::string before = Text();
  EXPECT_EQ(SaveKeyFile(path_, NewKeyFile("node1")).code(), Code::kUsage);
  EXPECT_EQ(Text(), before);
}

// Attack 20.
TEST_F(KeyFileTest, AFileThatOthersCanReadIsRefused) {
  struct stat info{};
  ASSERT_EQ(::stat(path_.c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 0777, 0600U);
  for (const mode_t mode : {0640U, 0644U, 0604U, 0444U, 0404U, 0460U, 0620U, 0442U}) {
    ASSERT_EQ(::chmod(path_.c_str(), mode), 0);
    EXPECT_NE(Refusal(path_).find("chmod 600"), std::string::npos) << std::oct << mode;
  }
}

TEST_F(KeyFileTest, TheModesOfCredentialsAreAccepted) {
  for (const mode_t mode : {0400U, 0440U}) {
    ASSERT_EQ(::chmod(path_.c_str(), mode), 0);
    EXPECT_EQ(Refusal(path_), "") << std::oct << mode;
  }
}

// Kubernetes mounts a secret as NAME -> ..data/NAME, where ..data is a link to a folder.
TEST_F(KeyFileTest, ALinkIsFollowedAndItsFileIsChecked) {
  const std::string link = directory_.Sub("link.key");
  std::filesystem::create_directory_symlink(".", directory_.Sub("..data"));
  std::filesystem::create_symlink("..data/node1.key", link);
  EXPECT_EQ(Refusal(link), "");
  ASSERT_EQ(::chmod(path_.c_str(), 0644), 0);
  EXPECT_NE(Refusal(link).find("chmod 600"), std::string::npos);
}

// Attack 20.
TEST_F(KeyFileTest, ALinkOrAFileOfAnotherUserIsRefused) {
  const std::string link = directory_.Sub("link.key");
  std::filesystem::create_symlink(path_, link);
  const uid_t other = ::geteuid() + 1;
  if (::lchown(link.c_str(), other, ::getegid()) != 0) {
    GTEST_SKIP() << "only root can give a file away";
  }
  EXPECT_NE(Refusal(link).find("symbolic link that another user"), std::string::npos);
  ASSERT_EQ(::chown(path_.c_str(), other, ::getegid()), 0);
  EXPECT_NE(Refusal(path_).find("belongs to another user"), std::string::npos);
}

TEST_F(KeyFileTest, WhatIsNoFileIsRefused) {
  EXPECT_NE(Refusal(directory_.path()).find("is not a regular file"), std::string::npos);
  EXPECT_NE(Refusal(directory_.Sub("none")).find("cairn keys new"), std::string::npos);
}

/// X25519 ignores five bits of a secret (RFC 7748, section 5), so a file that differs in them alone
/// holds the same key.
SecretKey Scalar(SecretKey key) {
  key.bytes.front() &= 0xf8;
  key.bytes.back() = (key.bytes.back() & 0x7f) | 0x40;
  return key;
}

TEST_F(KeyFileTest, EveryByteThatChangesAKeyIsNoticed) {
  const std::string text = Text();
  for (std::size_t i = 0; i < text.size(); ++i) {
    std::string changed = text;
    changed[i] = changed[i] == 'A' ? 'B' : 'A';
    std::ofstream(path_) << changed;
    const Result<KeyFile> loaded = LoadKeyFile(path_);
    // A name is free to change; the keys are not.
    EXPECT_TRUE(!loaded.ok() || loaded->name != keys_.name ||
                Scalar(loaded->link.secret).bytes == Scalar(keys_.link.secret).bytes)
        << "at byte " << i;
    std::ofstream(path_) << text.substr(0, i);
    EXPECT_EQ(LoadKeyFile(path_).ok(), text.substr(i) == "\n") << "cut at byte " << i;
  }
}

// Attack 22.
TEST(KeyNameTest, ANameCanNotWriteIntoTheLog) {
  EXPECT_TRUE(CheckName("alice@example.org").ok());
  for (const std::string name : {"", "a b", "a\nb", "\x1b[2J", "\xc3\xa4"}) {
    EXPECT_EQ(CheckName(name).code(), Code::kUsage);
  }
  EXPECT_FALSE(CheckName(std::string(65, 'a')).ok());
}

TEST(KeyTest, TheTextOfAKeyLeadsBackToIt) {
  const PublicKey key = NewLinkKeys().public_key;
  EXPECT_EQ(key.ToBase64().size(), 44U);
  EXPECT_EQ(ParsePublicKey(key.ToBase64()), key);
  EXPECT_EQ(ParsePublicKey(key.ToBase64().substr(1)), std::nullopt);
  EXPECT_EQ(ParsePublicKey(""), std::nullopt);
}

}  // namespace
}  // namespace cairn::keys
