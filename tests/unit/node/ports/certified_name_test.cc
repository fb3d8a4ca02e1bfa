#include "node/ports/certified_name.h"

#include <gtest/gtest.h>

namespace cairn::ports {
namespace {

std::string NameFor(const net::http::Peer& peer, const net::http::Headers& headers = {}) {
  const Result<std::string> name =
      CertifiedName({.host = "DB1:8001",
                     .headers = headers,
                     .peer = std::make_shared<const net::http::Peer>(peer)});
  return name.ok() ? name.value() : "denied";
}

TEST(CertifiedNameTest, ACertificateNamesOneClientAndNoNode) {
  EXPECT_EQ(NameFor({"ann", 1}), "ann");
  EXPECT_EQ(NameFor({"", 0}), "denied");
  EXPECT_EQ(NameFor({"ann", 2}), "denied");
  EXPECT_EQ(NameFor({"node1", 1}), "denied");
}

TEST(CertifiedNameTest, APageOfAnotherOriginCanNotUseIt) {
  const net::http::Peer ann{"ann", 1};
  EXPECT_EQ(NameFor(ann, {{"sec-fetch-site", "none"}}), "ann");
  EXPECT_EQ(NameFor(ann, {{"sec-fetch-site", "same-origin"}, {"origin", "https://db1:8001"}}),
            "ann");
  for (const char* site : {"same-site", "cross-site", ""}) {
    EXPECT_EQ(NameFor(ann, {{"sec-fetch-site", site}}), "denied") << site;
  }
  for (const char* origin : {"https://localhost:8001", "http://db1:8001", "null", ""}) {
    EXPECT_EQ(NameFor(ann, {{"origin", origin}}), "denied") << origin;
  }
}

}  // namespace
}  // namespace cairn::ports
