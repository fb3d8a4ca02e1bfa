#include "base/text/packed.h"

#include <gtest/gtest.h>

#include <string>

namespace cairn::text {
namespace {

TEST(PackedTest, NamesTheCommandThatUnpacksAFile) {
  EXPECT_EQ(AdviceIfPacked("\x28\xb5\x2f\xfd rest"), "is compressed: unpack it with `zstd -dc`");
  EXPECT_EQ(AdviceIfPacked(std::string(257, 'x') + "ustar  " + '\0'),
            "is a tar file: unpack it with `tar -xOf`");
}

TEST(PackedTest, TextAndPartsOfASignatureAreNotPacked) {
  EXPECT_EQ(AdviceIfPacked(""), "");
  EXPECT_EQ(AdviceIfPacked("PK"), "");
  EXPECT_EQ(AdviceIfPacked(std::string(256, ' ') + "mustard"), "");
}

}  // namespace
}  // namespace cairn::text
