#include <gtest/gtest.h>

#include <vector>

#include "base/text/json.h"
#include "tests/unit/net/http/test_client.h"
#include "tests/unit/node/ports/etcd/open_door.h"

namespace cairn::ports::etcd {
namespace {

using net::http::testing::TestClient;
using text::Json;
using HttpReply = TestClient::Answer;

// Keys and values as base64.
constexpr char kA[] = "YQ==";
constexpr char kB[] = "Yg==";
constexpr char kC[] = "Yw==";
constexpr char kD[] = "ZA==";
constexpr char k1[] = "MQ==";
constexpr char k2[] = "Mg==";
constexpr char kToTheEnd[] = "AA==";

/// The parameter says whether the client speaks HTTP/2.
class GatewayTest : public ::testing::TestWithParam<bool> {
 protected:
  HttpReply Post(const std::string& path, const std::string& body) {
    return client_.Ask("POST", path, {}, body);
  }
  /// The answer to a request that is served, without its header; `revision_` has that of the header.
  Json Ask(const std::string& path, const Json& request) {
    const HttpReply reply = Post("/v3/" + path, request.dump());
    EXPECT_EQ(reply.status, 200) << reply.body;
    Json answer = Json::parse(reply.body);
    revision_ = answer["header"].value("revision", "");
    answer.erase("header");
    return answer;
  }
  std::string Keys(const Json& request) {
    std::string keys;
    const Json answer = Ask("kv/range", request);
    for (const Json& entry : answer.value("kvs", Json::array())) {
      keys += entry["key"] == kA ? 'a' : entry["key"] == kB ? 'b' : entry["key"] == kC ? 'c' : 'd';
    }
    return keys + (answer.value("more", false) ? "+" : "") + " " + answer.value("count", "0");
  }
  /// Revisions 2 to 7; a, b and c are left, and b was written twice.
  void PutSome() {
    for (const auto& [key, value] : std::vector<std::pair<std::string, std::string>>{
             {kB, k1}, {kD, k1}, {kC, k1}, {kA, k2}, {kB, k2}}) {
      Ask("kv/put", {{"key", key}, {"value", value}});
    }
    Ask("kv/deleterange", {{"key", kD}});
  }

  testing::OpenDoor door_;
  TestClient client_{door_.port(), {.http2 = GetParam()}};
  std::string revision_;
};

INSTANTIATE_TEST_SUITE_P(Both, GatewayTest, ::testing::Bool(),
                         [](const auto& one) { return one.param ? "Http2" : "Http1"; });

TEST_P(GatewayTest, AnswersHaveTheFormThatClientsKnow) {
  EXPECT_EQ(Ask("kv/put", {{"key", kA}, {"value", k1}}), Json::object());
  EXPECT_EQ(revision_, "2");
  EXPECT_EQ(Ask("kv/range", {{"key", kA}, {"unknown", 1}}).dump(),
            R"({"kvs":[{"key":"YQ==","create_revision":"2","mod_revision":"2","version":"1",)"
            R"("value":"MQ=="}],"count":"1"})");
  EXPECT_EQ(Ask("kv/range", {{"key", kB}}), Json::object());
  EXPECT_EQ(Ask("kv/put", {{"key", kA}, {"value", k2}, {"prevKv", true}})["prev_kv"]["value"], k1);
  EXPECT_EQ(Ask("kv/deleterange", {{"key", kA}, {"prev_kv", true}})["prev_kvs"][0]["version"], "2");
  EXPECT_EQ(Ask("kv/deleterange", {{"key", kA}}), Json::object());
  EXPECT_EQ(revision_, "4") << "a request that changes nothing has no revision";

  const Json header = Json::parse(Post("/v3alpha/kv/range", R"({"key":"YQ=="})").body)["header"];
  EXPECT_EQ(header["raft_term"], "5");
  EXPECT_EQ(header["cluster_id"], "506381209866536711");
  EXPECT_EQ(client_.Ask("GET", "/version", {}, "{}").body,
            R"({"etcdserver":"3.6.5","etcdcluster":"3.6.0","storage":"3.6.0"})");
  EXPECT_EQ(client_.Ask("GET", "/health").body, R"({"health":"true"})");
  EXPECT_EQ(client_.Ask("GET", "/metrics").status, 200);
}

TEST_P(GatewayTest, RangesAreFilteredThenSortedThenCut) {
  PutSome();
  EXPECT_EQ(Keys({{"key", kA}, {"range_end", kToTheEnd}}), "abc 3");
  EXPECT_EQ(Keys({{"key", kA}, {"range_end", kC}}), "ab 2");
  EXPECT_EQ(Keys({{"key", kC}, {"range_end", kA}}), " 0");
  EXPECT_EQ(Keys({{"key", kA}, {"range_end", kToTheEnd}, {"limit", 1}}), "a+ 3");
  EXPECT_EQ(Keys({{"key", kA}, {"range_end", kToTheEnd}, {"limit", 3}}), "abc 3");
  EXPECT_EQ(Keys({{"key", kA}, {"range_end", kToTheEnd}, {"count_only", true}}), " 3");
  EXPECT_EQ(Keys({{"key", kA}, {"range_end", kToTheEnd}, {"sort_order", 2}, {"limit", "2"}}),
            "cb+ 3");
  EXPECT_EQ(Keys({{"key", kA}, {"range_end", kToTheEnd}, {"sort_target", "CREATE"}}), "bca 3");
  EXPECT_EQ(Keys({{"key", kA},
                  {"range_end", kToTheEnd},
                  {"sort_order", "DESCEND"},
                  {"sort_target", "MOD"},
                  {"max_create_revision", 4}}),
            "bc 3");
  EXPECT_EQ(Keys({{"key", kA}, {"range_end", kToTheEnd}, {"min_mod_revision", -1}}), "abc 3");
  EXPECT_EQ(Keys({{"key", kA}, {"range_end", kToTheEnd}, {"max_mod_revision", -1}}), " 3");
  EXPECT_EQ(Keys({{"key", kA}, {"range_end", kToTheEnd}, {"revision", "4"}}), "bcd 3");
  EXPECT_EQ(revision_, "7") << "the header has the present revision";
  EXPECT_EQ(Keys({{"key", kA}, {"range_end", kToTheEnd}, {"revision", "4"}, {"limit", 1}}), "b+ 3");
}

TEST_P(GatewayTest, ATransactionRunsOneBranchAtOneRevision) {
  const Json txn = {
      {"compare", {{{"target", "CREATE"}, {"key", kA}, {"create_revision", 0}}}},
      {"success",
       {{{"request_put", {{"key", kA}, {"value", k1}}}}, {{"request_range", {{"key", kA}}}}}},
      {"failure", {{{"request_delete_range", {{"key", kA}}}}}}};
  Json answer = Ask("kv/txn", txn);
  EXPECT_EQ(revision_, "2");
  EXPECT_EQ(answer["succeeded"], true);
  EXPECT_EQ(answer["responses"][0]["response_put"]["header"], Json({{"revision", "2"}}));
  EXPECT_EQ(answer["responses"][1]["response_range"]["kvs"][0]["value"], k1);
  answer = Ask("kv/txn", txn);
  EXPECT_EQ(revision_, "3");
  EXPECT_FALSE(answer.contains("succeeded"));
  EXPECT_EQ(answer["responses"][0]["response_delete_range"]["deleted"], "1");
}

TEST_P(GatewayTest, ATransactionWithinOneAnswersInItsPlace) {
  PutSome();
  const Json put = {{"request_put", {{"key", kA}, {"value", k1}}}};
  const Json past = {{"request_range", {{"key", kA}, {"revision", 7}}}};
  const Json within = {{"compare", {{{"target", "VERSION"}, {"key", kA}, {"version", 5}}}},
                       {"success", {past}},
                       {"failure", {put, past}}};
  const Json answer =
      Ask("kv/txn", {{"success", {{{"request_txn", within}}, {{"request_range", {{"key", kA}}}}}}});
  EXPECT_EQ(revision_, "8");
  const Json& first = answer["responses"][0]["response_txn"];
  EXPECT_EQ(first["header"], Json::object());
  EXPECT_FALSE(first.contains("succeeded"));
  EXPECT_EQ(first["responses"][1]["response_range"]["kvs"][0]["value"], k2) << "as it was";
  EXPECT_EQ(answer["responses"][1]["response_range"]["kvs"][0]["value"], k1);
}

TEST_P(GatewayTest, AComparisonWithANegativeNumberIsNoComparisonWithALargeOne) {
  for (const auto& [result, holds] : std::vector<std::pair<std::string, bool>>{
           {"EQUAL", false}, {"NOT_EQUAL", true}, {"GREATER", true}, {"LESS", false}}) {
    const Json compare = {{"target", "MOD"}, {"key", kA}, {"mod_revision", -1}, {"result", result}};
    EXPECT_EQ(Ask("kv/txn", {{"compare", {compare}}}).value("succeeded", false), holds) << result;
  }
}

TEST_P(GatewayTest, APutCanKeepTheValueOrTheLease) {
  Ask("lease/grant", {{"TTL", 30}, {"ID", "77"}});
  Ask("kv/put", {{"key", kA}, {"value", k1}, {"lease", "77"}});
  Ask("kv/put", {{"key", kA}, {"value", k2}, {"ignore_lease", true}});
  Json entry = Ask("kv/range", {{"key", kA}})["kvs"][0];
  EXPECT_EQ(entry["lease"], "77");
  EXPECT_EQ(entry["value"], k2);
  Ask("kv/put", {{"key", kA}, {"ignore_value", true}});
  entry = Ask("kv/range", {{"key", kA}})["kvs"][0];
  EXPECT_FALSE(entry.contains("lease"));
  EXPECT_EQ(entry["value"], k2);
}

TEST_P(GatewayTest, LeasesLiveAndEndAsClientsExpect) {
  EXPECT_EQ(Ask("lease/grant", {{"TTL", 30}, {"ID", 77}}).dump(), R"({"ID":"77","TTL":"30"})");
  EXPECT_NE(Ask("lease/grant", {{"TTL", 0}})["ID"], "0");
  Ask("kv/put", {{"key", kA}, {"lease", "77"}});
  EXPECT_EQ(Ask("kv/lease/timetolive", {{"ID", 77}, {"keys", true}}).dump(),
            R"({"ID":"77","TTL":"29","grantedTTL":"30","keys":["YQ=="]})");
  EXPECT_EQ(Ask("lease/timetolive", {{"ID", 78}})["TTL"], "-1");
  EXPECT_EQ(Ask("lease/leases", Json::object())["leases"].size(), 2U);
  Ask("lease/revoke", {{"ID", 77}});
  EXPECT_EQ(Keys({{"key", kA}}), " 0");

  // A stream: a line for each document.
  const std::string lines = Post("/v3/lease/keepalive", R"({"ID":77} {"ID":"78"})").body;
  EXPECT_TRUE(lines.starts_with(R"({"result":{"header":{)")) << lines;
  EXPECT_NE(lines.find("\"ID\":\"77\"}}\n{"), std::string::npos) << "an ended lease has no TTL";
  EXPECT_TRUE(lines.ends_with("\"ID\":\"78\"}}\n")) << lines;
}

std::string Number(int number) {  // as base64
  return std::to_string(10'000 + number).substr(1, 4);
}

// `etcdctl del --prefix` has no limit with which a client could do it in parts.
TEST_P(GatewayTest, ADeleteHasNoLimit) {
  for (int i = 0; i < 5'000; ++i) {
    door_.Put(std::to_string(10'000 + i), "1");
  }
  const Json answer =  // from "10001" on
      Ask("kv/deleterange", {{"key", "MTAwMDE="}, {"range_end", kToTheEnd}, {"prev_kv", true}});
  EXPECT_EQ(answer["deleted"], "4999");
  EXPECT_EQ(answer["prev_kvs"].size(), 4999U);
  EXPECT_EQ(Ask("kv/range", {{"key", kToTheEnd}, {"range_end", kToTheEnd}})["count"], "1");
}

// The result of a transaction has a limit; what it leaves out is read again.
TEST_P(GatewayTest, ATransactionThatWritesAnswersWithAllThatItsRangesHaveFound) {
  const Json all = {{"request_range", {{"key", kToTheEnd}, {"range_end", kToTheEnd}}}};
  const std::string large(200'000, 'x');  // as base64
  for (int i = 0; i < 4; ++i) {
    Ask("kv/put", {{"key", Number(i)}, {"value", large}});
  }
  const auto put = [](const char* key) {
    return Json{{"request_put", {{"key", key}, {"value", k1}}}};
  };
  const auto counts = [](const Json& answer) {
    std::string text;
    for (const Json& response : answer["responses"]) {
      text += response.contains("response_range")
                  ? std::to_string(response["response_range"]["kvs"].size()) + " "
                  : "";
    }
    return text;
  };
  EXPECT_EQ(counts(Ask("kv/txn", {{"success", {all, put(kA)}}})), "4 ");
  EXPECT_EQ(counts(Ask("kv/txn", {{"success", {put(kB), all}}})), "6 ");
  EXPECT_EQ(counts(Ask("kv/txn", {{"success", {put(kC), all, put(kD)}}})), "7 ");
}

TEST_P(GatewayTest, ALargeResponseComesInPiecesAndIsOneDocument) {
  for (int i = 0; i < 12; ++i) {
    door_.Put("large/" + Number(i), std::string(150'000, 'x'));
  }
  const Json all = {{"key", kToTheEnd}, {"range_end", kToTheEnd}, {"prev_kv", true}};
  const HttpReply reply = Post("/v3/kv/range", all.dump());
  EXPECT_FALSE(reply.headers.contains("content-length"));
  const Json range = Json::parse(reply.body);
  EXPECT_EQ(range["count"], "12");
  ASSERT_EQ(range["kvs"].size(), 12U);

  const Json within = {{"success", {{{"request_range", all}}, {{"request_delete_range", all}}}}};
  const Json results = Ask(
      "kv/txn", {{"success", {{{"request_txn", within}}, {{"request_range", all}}}}})["responses"];
  ASSERT_EQ(results.size(), 2U);
  const Json& inner = results[0]["response_txn"]["responses"];
  ASSERT_EQ(inner.size(), 2U);
  EXPECT_TRUE(inner[0]["response_range"]["kvs"] == range["kvs"]);
  EXPECT_TRUE(inner[1]["response_delete_range"]["prev_kvs"] == range["kvs"]);
  EXPECT_EQ(inner[1]["response_delete_range"]["deleted"], "12");
  EXPECT_EQ(results[1].dump(), R"({"response_range":{"header":{"revision":"14"}}})");
}

TEST_P(GatewayTest, ADeadlineEndsACall) {
  door_.Intercept([](const InboundCall& /*call*/) { return testing::NoLeader(); });
  const HttpReply reply =
      client_.Ask("POST", "/v3/kv/put", {{"grpc-timeout", "1m"}}, R"({"key":"YQ=="})");
  EXPECT_EQ(reply.status, 504);
  EXPECT_EQ(Json::parse(reply.body)["code"], 4);
}

TEST_P(GatewayTest, RefusesInTheWordsThatClientsCompare) {
  const std::string put = R"({"request_put":{"key":"YQ=="}})";
  std::string many = put;
  for (int i = 0; i < 128; ++i) {
    many += "," + put;
  }
  struct Case {
    std::string path;
    std::string body;
    int status;
    int code;
    std::string text;
  };
  for (const Case& one : std::vector<Case>{
           {"kv/range", "", 400, 3, "etcdserver: key is not provided"},
           {"kv/range", R"({"key":"YQ==","revision":9})", 400, 11,
            "etcdserver: mvcc: required revision is a future revision"},
           {"kv/put", R"({"key":"YQ==","lease":5})", 404, 5,
            "etcdserver: requested lease not found"},
           {"kv/put", R"({"key":"YQ==","ignore_value":true})", 400, 3, "etcdserver: key not found"},
           {"kv/put", R"({"key":"YQ==","value":"MQ==","ignore_value":true})", 400, 3,
            "etcdserver: value is provided"},
           {"kv/put", R"({"key":")" + std::string(8000, 'A') + "\"}", 400, 3,
            "etcdserver: request is too large"},
           {"kv/txn", R"({"success":[)" + many + "]}", 400, 3,
            "etcdserver: too many operations in txn request"},
           {"kv/txn", R"({"success":[)" + put + "," + put + "]}", 400, 3,
            "etcdserver: duplicate key given in txn request"},
           {"kv/txn",
            R"({"failure":[{"request_delete_range":{"key":"YQ==","range_end":"Yg=="}},)" + put +
                "]}",
            400, 3, "etcdserver: duplicate key given in txn request"},
           {"kv/txn", R"({"success":[{}]})", 400, 3, "etcdserver: key not found"},
           {"kv/txn", R"({"success":[{"request_txn":{"success":[{}]}}]})", 400, 3,
            "etcdserver: key not found"},
           {"kv/txn", R"({"success":[{"request_txn":{"failure":[)" + put + "]}}," + put + "]}", 400,
            3, "etcdserver: duplicate key given in txn request"},
           {"kv/txn", R"({"success":[{"request_range":{"key":"YQ==","revision":2}}]})", 400, 11,
            "etcdserver: mvcc: required revision is a future revision"},
           {"kv/txn", R"({"success":[{"request_put":{"key":"YQ==","ignore_lease":true}}]})", 400, 3,
            "etcdserver: key not found"},
           {"kv/txn",
            R"({"success":[{"request_put":{"key":"YQ==","ignore_lease":true,"lease":1}}]})", 400, 3,
            "etcdserver: lease is provided"},
           {"lease/grant", R"({"TTL":"31536001"})", 400, 11, "etcdserver: too large lease TTL"},
           {"lease/revoke", R"({"ID":5})", 404, 5, "etcdserver: requested lease not found"},
           {"auth/authenticate", "{}", 412, 9, "etcdserver: authentication is not enabled"},
           {"kv/compaction", "{}", 400, 11,
            "etcdserver: mvcc: required revision has been compacted"},
           {"kv/compaction", R"({"revision":2})", 400, 11,
            "etcdserver: mvcc: required revision is a future revision"},
           {"maintenance/downgrade", "{}", 501, 12,
            "etcdserver: maintenance/downgrade is not served by cairn"}}) {
    const HttpReply reply = Post("/v3/" + one.path, one.body);
    EXPECT_EQ(reply.status, one.status) << one.path << one.body;
    const Json error = Json::parse(reply.body);
    EXPECT_EQ(error["error"], one.text);
    EXPECT_EQ(error["message"], one.text);
    EXPECT_EQ(error["code"], one.code);
  }
  Ask("lease/grant", {{"TTL", 30}, {"ID", 77}});
  EXPECT_EQ(Post("/v3/lease/grant", R"({"TTL":30,"ID":77})").status, 412);
}

TEST_P(GatewayTest, RefusesWhatIsNoRequest) {
  for (const char* body :
       {"{", "[]", "5", "}", R"({"key":"*"})", R"({"key":"YQ==","limit":"x"})",
        R"({"key":"YQ==","sort_order":"UPWARDS"})", "{\"key\":\"YQ==\"", "\"\\"}) {
    EXPECT_EQ(Post("/v3/kv/range", body).status, 400) << body;
  }
  EXPECT_EQ(Post("/v2/keys", "").status, 404);
  EXPECT_EQ(Post("/v3/kv/rage", "").status, 501);
  EXPECT_EQ(client_.Ask("GET", "/v3/kv/range").status, 405);
}

TEST_P(GatewayTest, APageOfAStrangerCantWrite) {
  const net::http::Headers page = {{"origin", "http://127.0.0.1:2379"}};
  EXPECT_EQ(client_.Ask("POST", "/v3/kv/put", page, R"({"key":"YQ=="})").status, 403);
  EXPECT_EQ(Keys({{"key", kA}}), " 0");
}

TEST_P(GatewayTest, ReadsBelowACompactionAreOver) {
  PutSome();
  Ask("kv/compaction", {{"revision", 4}, {"physical", true}});
  EXPECT_EQ(revision_, "7") << "a compaction has no revision of its own";
  const Json all = {{"key", kA}, {"range_end", kToTheEnd}};
  Json request = all;
  request["revision"] = 3;
  EXPECT_EQ(Json::parse(Post("/v3/kv/range", request.dump()).body)["error"],
            "etcdserver: mvcc: required revision has been compacted");
  request["revision"] = 4;
  EXPECT_EQ(Keys(request), "bcd 3");
  EXPECT_EQ(
      Post("/v3/kv/range", R"({"key":"YQ==","range_end":"AA==","limit":1,"revision":3})").status,
      400);
  EXPECT_EQ(Post("/v3/kv/compaction", R"({"revision":4})").status, 400) << "it has been done";
  EXPECT_EQ(Keys(all), "abc 3");
}

TEST_P(GatewayTest, AHashIsOfTheKeysAtTheRevision) {
  PutSome();
  const Json before = Ask("maintenance/hashkv", Json::object());
  EXPECT_EQ(before["compact_revision"], "-1");
  EXPECT_EQ(before["hash_revision"], "7");
  EXPECT_EQ(Ask("maintenance/hash", Json::object())["hash"], before["hash"]);
  Ask("kv/put", {{"key", kA}, {"value", k1}});
  EXPECT_NE(Ask("maintenance/hashkv", Json::object())["hash"], before["hash"]);
  EXPECT_EQ(Ask("maintenance/hashkv", {{"revision", 7}}), before);
}

TEST_P(GatewayTest, TheSizeInUseFallsAtACompaction) {
  PutSome();
  EXPECT_EQ(Ask("maintenance/status", Json::object())["dbSizeInUse"], "800");
  Ask("kv/compaction", {{"revision", 7}});
  const Json status = Ask("maintenance/status", Json::object());
  EXPECT_EQ(status["dbSize"], "1000");
  EXPECT_EQ(status["dbSizeInUse"], "100");
}

TEST_P(GatewayTest, TheStatusHasWhatNewerToolsRead) {
  const Json status = Ask("maintenance/status", Json::object());
  EXPECT_EQ(status["version"], "3.6.5");
  EXPECT_EQ(status["storageVersion"], "3.6.0");
  EXPECT_EQ(status["downgradeInfo"], Json::object());
  EXPECT_EQ(Ask("auth/status", Json::object()), Json::object()) << "it is not enabled";
  door_.Intercept([](const InboundCall& /*call*/) { return api::StatusReport(); });
  EXPECT_EQ(Ask("maintenance/status", Json::object())["dbSize"], "1") << "etcdctl divides by it";
}

TEST_P(GatewayTest, OperatorsHearOfNoAlarmAndMayDefragment) {
  EXPECT_EQ(Post("/v3/maintenance/defragment", "{}").body, "{}");
  const Json alarms = Json::parse(Post("/v3/maintenance/alarm", "{}").body);
  EXPECT_TRUE(alarms.contains("header") && alarms.size() == 1) << alarms;
  EXPECT_EQ(Post("/v3/maintenance/alarm", R"({"action":"ACTIVATE"})").status, 501);
}

TEST_P(GatewayTest, EveryMemberHasTheIdThatTheStatusNames) {
  const Json members = Ask("cluster/member/list", Json::object())["members"];
  ASSERT_EQ(members.size(), 2U);
  EXPECT_EQ(members[0]["clientURLs"], Json({"http://a:2"}));
  EXPECT_FALSE(members[1].contains("clientURLs"));
  EXPECT_NE(members[0]["ID"], members[1]["ID"]);
  EXPECT_EQ(Ask("maintenance/status", Json::object())["leader"], members[0]["ID"]);
}

}  // namespace
}  // namespace cairn::ports::etcd
