#include "base/keys/authority.h"

#include <gtest/gtest.h>

namespace cairn::keys {
namespace {

constexpr Validity kLongAgo{1'000'000, 2'000'000};
// Beyond 2049, where X.509 writes times in another form.
constexpr Validity kFarAhead{1'000'000, 4'000'000'000};

Authority NewAuthority() { return Authority::Open(Authority::Create("test", kFarAhead)).value(); }

TEST(AuthorityTest, ReadsWhatItHasIssuedAndNothingElse) {
  const Authority authority = NewAuthority();
  EXPECT_EQ(authority.validity().not_after, kFarAhead.not_after);
  const std::vector<std::string> hosts = {"db1.example", "10.0.0.1", "2001:db8::1"};
  const CertifiedKey made = authority.Issue({"node1", hosts, kLongAgo});
  const std::optional<Subject> read = authority.Verify(made.certificate);
  ASSERT_TRUE(read);
  EXPECT_EQ(read->name, "node1");
  EXPECT_EQ(read->hosts, hosts);
  EXPECT_EQ(read->validity.not_before, kLongAgo.not_before);
  EXPECT_EQ(read->validity.not_after, kLongAgo.not_after);
  EXPECT_FALSE(NewAuthority().Verify(made.certificate)) << "it has the same name, and another key";
  for (const std::string& text : {std::string(), made.key, made.certificate.substr(0, 200)}) {
    EXPECT_FALSE(authority.Verify(text));
  }
}

TEST(AuthorityTest, ARenewalHasNewTimes) {
  const Authority authority = NewAuthority();
  const CertifiedKey made = authority.Issue({"ann", {}, kLongAgo});
  const auto read = authority.Verify(authority.Renew(made.certificate, {"ann", {}, kFarAhead}));
  ASSERT_TRUE(read);
  EXPECT_TRUE(read->hosts.empty());
  EXPECT_EQ(read->validity.not_after, kFarAhead.not_after);
}

TEST(AuthorityTest, SaysWhyItCanNotSign) {
  const CertifiedKey one = Authority::Create("one", kFarAhead);
  const CertifiedKey two = Authority::Create("two", kFarAhead);
  const auto flaw = [](const CertifiedKey& texts) {
    return Authority::Open(texts).status().message();
  };
  EXPECT_EQ(flaw({one.certificate + two.certificate, one.key}), "");
  EXPECT_EQ(flaw({"", one.key}), "the certificate can't be read");
  EXPECT_EQ(flaw({one.certificate, "x"}), "the key can't be read, or has a passphrase");
  EXPECT_EQ(flaw({one.certificate, two.key}), "the key is not that of the first certificate");
  EXPECT_EQ(flaw(NewAuthority().Issue({"ann", {}, kFarAhead})),
            "the certificate may not sign others");
}

TEST(AuthorityTest, AHostHasOneSpelling) {
  EXPECT_EQ(NormalizeCertificateHost("DB1.Example"), "db1.example");
  EXPECT_EQ(NormalizeCertificateHost("FE80:0::1%eth0"), "fe80::1");
  EXPECT_EQ(NormalizeCertificateHost("10.0.0.1"), "10.0.0.1");
}

}  // namespace
}  // namespace cairn::keys
