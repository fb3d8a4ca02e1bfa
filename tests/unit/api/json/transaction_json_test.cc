#include "api/json/transaction_json.h"

#include <gtest/gtest.h>

#include <string>

#include "api/transaction_format.h"
#include "tests/unit/core/kv/random_requests.h"

namespace cairn::json {
namespace {

using text::Json;

TEST(TransactionJsonTest, ComesBackAsItWas) {
  kv::RandomRequests random(1);
  for (int i = 0; i < 300; ++i) {
    const api::Transaction transaction = random.Transaction();
    const auto read = ParseTransaction(Json::parse(text::Dump(TransactionJson(transaction))));
    ASSERT_TRUE(read.ok()) << read.status().message();
    EXPECT_EQ(read.value(), transaction);
  }
}

TEST(TransactionJsonTest, BytesThatAreNoTextAreBase64) {
  const api::Transaction transaction{.then = {api::TxnPut{.key = "\xff", .value = "\xfe"}}};
  const Json json = TransactionJson(transaction);
  EXPECT_EQ(json["then"][0]["put"]["base64"], "/w==");
  EXPECT_EQ(ParseTransaction(json).value(), transaction);
}

TEST(TransactionJsonTest, AFieldThatNobodyReadsIsAnError) {
  for (const auto& [text, words] : std::vector<std::pair<std::string, std::string>>{
           {"[]", "is a JSON object"},
           {R"({"compares":[]})", "no field \"compares\""},
           {R"({"then":{}})", "\"then\" is a list"},
           {R"({"then":[{"put":"a"}]})", "\"value\" is missing"},
           {R"({"then":[{"put":"a","value":"b","prefix":true}]})", "no field \"prefix\""},
           {R"({"then":[{"put":"a","value":"b","keep_value":true}]})", "no field \"value\""},
           {R"({"then":[{"get":"a","limit":-1}]})", "number of 0 or more"},
           {R"({"then":[{"del":"a","to":""}]})", "\"to\" is empty"},
           {R"({"then":[{"del":"a","to":"b","prefix":true}]})", "only one of the fields"},
           {R"({"then":[{"got":"a"}]})", "one of the fields put, get, del and txn"},
           {R"({"compare":[{"key":"a"}]})", "has one of value, version"},
           {R"({"compare":[{"key":"a","value":"1","version":1}]})", "has one of value, version"},
           {R"({"compare":[{"key":"a","value":"1","is":"~"}]})", "one of = != < >"},
           {R"({"compare":[{"key":{"base64":"?"},"value":"1"}]})", "neither a text nor"}}) {
    const auto read = ParseTransaction(Json::parse(text));
    ASSERT_FALSE(read.ok()) << text;
    EXPECT_NE(read.status().message().find(words), std::string::npos) << read.status().message();
  }
}

TEST(TransactionJsonTest, ResultsSayWhatEachOperationFound) {
  const Json json = ResultJson({true, {{2, true, {{"a", "1", 5, 4, 3, 2, 0}}}}});
  EXPECT_EQ(json["succeeded"], true);
  EXPECT_EQ(json["results"][0]["count"], 2);
  EXPECT_EQ(json["results"][0]["entries"][0]["value"], "1");
}

}  // namespace
}  // namespace cairn::json
