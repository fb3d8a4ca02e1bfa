#include "base/text/json_input.h"

#include <gtest/gtest.h>

namespace cairn::text {
namespace {

TEST(JsonInputTest, AMistakeHasAPlaceAndACause) {
  const std::vector<std::tuple<std::string, std::size_t, std::string>> cases = {
      {"{\"a\":[1, ]}", 9, "unexpected ']'"},
      {"{“a”:1}", 1, "invalid literal"},
      {"{\"a\":1\n\n", 6, "end of input"},
      {R"({"a":1,"b":{"a":2},"\u0061":3})", 0, "\"a\" appears twice"},
      {"[1e999]", 5, "JSON: number overflow"},
      {std::string(100'000, '['), 0, "deep"}};
  for (const auto& [text, place, cause] : cases) {
    std::size_t at = 99;
    const std::string message = ParseJson(text, &at).status().message();
    EXPECT_NE(message.find(cause), std::string::npos) << message;
    EXPECT_EQ(at, place) << message;
  }
}

TEST(JsonInputTest, EveryKindOfValueKeepsItsPlace) {
  const std::string text = R"({"z":[null,true,-1,2,0.5,"s",[],{},[{"b":[1]}]],"a":{"c":{}},"m":1})";
  std::size_t at = 0;
  EXPECT_EQ(Dump(ParseJson(text, &at).value()), text);
}

TEST(JsonInputTest, WhatStandsInAStringIsData) {
  std::size_t at = 0;
  EXPECT_EQ(ParseJson(R"({"a":"a","b":"\"a\":“[”"})", &at).value()["b"], "\"a\":“[”");
}

}  // namespace
}  // namespace cairn::text
