#include "node/ports/authenticate.h"

#include <gtest/gtest.h>

#include "base/keys/login_token.h"
#include "core/chain/sha256.h"

namespace cairn::ports {
namespace {

/// Accepts all certificates, and the token "secret" for the client `name`.
access::CallerTable OpenTable(const std::string& name = "ops") {
  api::Users users{.users = {{std::string(api::kAnyCertificate), {}}}, .revision = 1};
  return {{.clients = {{{1}, {.name = name, .token_hash = chain::Sha256("secret")}}}},
          users,
          access::Startup::kDone,
          1};
}

std::string NameFor(const std::optional<std::string>& common_name,
                    const net::http::Headers& headers = {}) {
  const Result<api::CallerPtr> caller = CallerForCertificate(
      OpenTable(),
      {.host = "DB1:8001",
       .headers = headers,
       .peer = std::make_shared<const net::http::Peer>(net::http::Peer{{common_name, {}}})});
  return caller.ok() ? caller.value()->name : "denied";
}

TEST(AuthenticateTest, ALoginTokenNeedsThePassword) {
  const Hash hash = chain::Sha256("secret");
  for (const std::string name : {"ann.b", "system:nöde 7"}) {
    const std::string token = keys::MakeLoginToken(name, "secret", hash);
    EXPECT_EQ(token.find("secret"), std::string::npos);
    EXPECT_EQ(token.find_first_of(" \xc3"), std::string::npos);
    EXPECT_EQ(CallerForToken(OpenTable(name), token).value()->name, name);
    EXPECT_EQ(CallerForToken(OpenTable(name), "secret").value()->name, name);
    for (const std::string& wrong :
         {keys::MakeLoginToken(name, "guess", hash), token + "0", token + "zz", token.substr(1),
          name + ".", std::string("."), hash.Hex()}) {
      EXPECT_EQ(CallerForToken(OpenTable(name), wrong).status().code(), Code::kDenied) << wrong;
    }
  }
}

TEST(AuthenticateTest, ACertificateHasAnyNameThatIsNotReserved) {
  const std::string by_key = "sha256:" + Hash{}.Hex();
  EXPECT_EQ(NameFor("system:node:worker7"), "system:node:worker7");
  EXPECT_EQ(NameFor(std::nullopt), by_key);
  for (const std::string& name : std::vector<std::string>{
           "", "node1", by_key, "cairn:any-certificate", "a\nb", "\xff", std::string(256, 'a')}) {
    EXPECT_EQ(NameFor(name), "denied") << name;
  }
}

TEST(AuthenticateTest, APageOfAnotherOriginCanNotUseACertificate) {
  const std::string ann = "ann";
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
