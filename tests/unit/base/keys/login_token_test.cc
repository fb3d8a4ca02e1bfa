#include "base/keys/login_token.h"

#include <gtest/gtest.h>

#include "core/chain/sha256.h"

namespace cairn::keys {
namespace {

TEST(LoginTokenTest, OnlyThePasswordsHashOpensAToken) {
  for (const std::string& password :
       {std::string("x"), std::string("a.b\0\xff\n", 6), std::string(500, 'p')}) {
    const Hash hash = chain::Sha256(password);
    const std::string token = MakeLoginToken("a.name", password, hash);
    EXPECT_EQ(token.find_first_not_of("0123456789abcdef", 7), std::string::npos);
    const auto hash_of = [&hash](std::string_view name) {
      return name == "a.name" ? std::optional(hash) : std::nullopt;
    };
    EXPECT_EQ(DecryptLoginToken(token, hash_of), password);
    EXPECT_NE(DecryptLoginToken(token, [](std::string_view) { return Hash{}; }), password);
    EXPECT_EQ(DecryptLoginToken("b" + token, hash_of), std::nullopt);
    EXPECT_EQ(DecryptLoginToken(token + "0", hash_of), std::nullopt);
  }
}

}  // namespace
}  // namespace cairn::keys
