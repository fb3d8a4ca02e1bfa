#include "base/text/json_input.h"

#include <gtest/gtest.h>

namespace cairn::text {
namespace {

TEST(JsonInputTest, AMistakeHasAPlaceAndACause) {
  const std::vector<std::tuple<std::string, std::size_t, std::string>> cases = {
      {"{\"a\":[1, ]}", 9, "comma"},       {"{“a”:1}", 1, "curly"},
      {"{\"a\":1\n\n", 6, "end of input"}, {R"({"a":1,"b":{"a":2},"a":3})", 19, "twice"},
      {"[1e999]", 0, "too large"},         {std::string(100'000, '['), kMaxJsonDepth, "deep"}};
  for (const auto& [text, place, cause] : cases) {
    std::size_t at = 99;
    const std::string message = ParseJson(text, &at).status().message();
    EXPECT_NE(message.find(cause), std::string::npos) << message;
    EXPECT_EQ(at, place) << message;
  }
}

TEST(JsonInputTest, WhatStandsInAStringIsData) {
  std::size_t at = 0;
  EXPECT_EQ(ParseJson(R"({"a":"a","b":"\"a\":“[”"})", &at).value()["b"], "\"a\":“[”");
}

}  // namespace
}  // namespace cairn::text
