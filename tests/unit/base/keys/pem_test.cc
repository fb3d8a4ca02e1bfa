#include "base/keys/pem.h"

#include <gtest/gtest.h>

#include <string>

namespace cairn::keys {
namespace {

const std::string kPemSample = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";

TEST(PemTest, LayoutDoesNotHideACertificate) {
  const PemFile file = SplitPem(
      "\xEF\xBB\xBF-----BEGIN CERTIFICATE-----\r\nAAAA\r\n-----END CERTIFICATE-----\r\n"
      "  -----BEGIN CERTIFICATE----- \n\tAAAA\n  -----END CERTIFICATE-----" +
      kPemSample);
  ASSERT_EQ(file.certificates.size(), 3U);
  for (const PemBlock& block : file.certificates) {
    EXPECT_EQ(block.text, kPemSample);
  }
  EXPECT_EQ(file.certificates[1].line, 4U);
  EXPECT_EQ(file.skipped_line, 0U);
}

TEST(PemTest, OnlyACommentHidesACertificateInSilence) {
  EXPECT_EQ(SplitPem(kPemSample + "# -----BEGIN CERTIFICATE-----\n").skipped_line, 0U);
  for (const char* line :
       {"> -----BEGIN CERTIFICATE-----", "----BEGIN CERTIFICATE----", "-----BEGIN PKCS7-----"}) {
    EXPECT_EQ(SplitPem(kPemSample + line).skipped_line, 4U) << line;
  }
}

TEST(PemTest, EveryTruncationIsSplit) {
  for (std::size_t size = 0; size <= kPemSample.size(); ++size) {
    EXPECT_EQ(SplitPem(kPemSample.substr(0, size)).certificates.size(),
              size < kPemSample.find('\n') ? 0U : 1U);
  }
  EXPECT_EQ(SplitPem(" \n").description, "it is empty");
}

}  // namespace
}  // namespace cairn::keys
