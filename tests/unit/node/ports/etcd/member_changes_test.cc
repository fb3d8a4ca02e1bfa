#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "base/text/json.h"
#include "proto/etcd/etcd.pb.h"
#include "tests/unit/net/grpc/grpc_client.h"
#include "tests/unit/net/http/test_client.h"
#include "tests/unit/node/ports/etcd/open_door.h"

namespace cairn::ports::etcd {
namespace {

/// A door whose node has the voters 1 and 2, and does to its table what it is told.
class MemberChangesTest : public ::testing::Test {
 protected:
  using Json = text::Json;
  using Kind = api::ManageCall::Kind;

  MemberChangesTest() {
    report_.replica.decided = 40;
    door_.Intercept([this](const InboundCall& call) -> std::optional<api::ReplyBody> {
      const std::lock_guard lock(mutex_);
      if (const auto* manage = std::get_if<api::ManageCall>(&call.body)) {
        calls_.push_back(*manage);
        return instead_ ? instead_() : Obey(*manage);
      }
      if (!std::holds_alternative<api::StatusCall>(call.body)) {
        return std::nullopt;
      }
      has_reported_open_ = has_reported_open_ || report_.members.table.change_pending;
      return api::ReplyBody(report_);
    });
  }

  Json Post(const std::string& path, const Json& request) {
    return Json::parse(client_.Ask("POST", "/v3/" + path, {}, request.dump()).body);
  }
  Json Change(const std::string& verb, const Json& request) {
    return Post("cluster/member/" + verb, request);
  }
  Json Add(const std::string& url, bool learner = false) {
    return Change("add", {{"peerURLs", Json::array({url})}, {"isLearner", learner}});
  }
  Json IdAt(std::size_t place) { return Change("list", Json::object())["members"][place]["ID"]; }
  /// The code and the text of a refusal.
  static std::string Said(const Json& answer) {
    return std::to_string(answer.value("code", 0)) + " " + answer.value("message", "");
  }
  std::vector<api::ManageCall> TakeCalls() {
    const std::lock_guard lock(mutex_);
    return std::exchange(calls_, {});
  }
  /// From now on the function answers the changes. It may change `report_`.
  void AnswerWith(std::function<api::Answer()> instead) {
    const std::lock_guard lock(mutex_);
    instead_ = std::move(instead);
  }

  [[nodiscard]] std::uint16_t port() const { return door_.port(); }

  api::StatusReport report_ = testing::MemoryNode::ReportForTests();
  bool has_reported_open_ = false;

 private:
  api::Answer Obey(const api::ManageCall& call) {
    std::vector<Member>& all = report_.members.table.entries;
    const auto member = std::ranges::find(all, call.node, &Member::id);
    const Slot slot = ++report_.replica.decided;
    if (call.kind == Kind::kAdd) {
      all.push_back({call.node, call.learner ? MemberRole::kLearner : MemberRole::kJoining, 0, slot,
                     call.address});
    } else if (call.kind == Kind::kPromote) {
      member->role = MemberRole::kVoter;
    } else if (call.kind == Kind::kUpdate) {
      member->address = call.address;
    } else if (call.kind == Kind::kRemove) {
      all.erase(member);
    }
    return {};
  }

  std::mutex mutex_;
  std::vector<api::ManageCall> calls_;
  std::function<api::Answer()> instead_;
  testing::OpenDoor door_;
  net::http::testing::TestClient client_{door_.port(), {.http2 = false}};
};

TEST_F(MemberChangesTest, ALearnerOfTheFileIsUnstartedUntilItIsPromoted) {
  Json added = Add("http://Listed:1", true);
  const Json id = added["member"]["ID"];
  EXPECT_EQ(
      added["member"],
      (Json{{"ID", id}, {"peerURLs", Json::array({"http://listed:1"})}, {"isLearner", true}}));
  EXPECT_EQ(added["members"][2], added["member"]);
  EXPECT_EQ(Said(Post("maintenance/transfer-leadership", {{"targetID", id}})),
            "9 etcdserver: bad leader transferee");
  Json voter = Change("promote", {{"ID", id}})["members"][2];
  EXPECT_EQ(voter["name"], "node7");
  EXPECT_EQ(voter["clientURLs"][0], "http://listed:6");
  EXPECT_FALSE(voter.contains("isLearner"));
  EXPECT_EQ(Said(Change("promote", {{"ID", id}})),
            "9 etcdserver: can only promote a learner member");
  EXPECT_EQ(Said(Post("maintenance/transfer-leadership", {{"targetID", id}})), "0 ");
  EXPECT_EQ(TakeCalls(),
            (std::vector<api::ManageCall>{{.kind = Kind::kAdd,
                                           .node = 7,
                                           .slot = 40,
                                           .address = {"listed", 5, 1, 0, 6},
                                           .learner = true},
                                          {.kind = Kind::kPromote, .node = 7, .if_ready = true},
                                          {.kind = Kind::kLead, .node = 7}}));
}

TEST_F(MemberChangesTest, ANodeThatTheFileLacksGetsTheLowestFreeIdAndPortsLikeThisOne) {
  Add("http://c:1");
  Add("http://a:11");
  const std::vector<api::ManageCall> calls = TakeCalls();
  ASSERT_EQ(calls.size(), 2U);
  EXPECT_EQ(calls[0].node, 3U);
  EXPECT_EQ(calls[0].address, (MemberAddress{"c", 3, 1, 0, 2}));
  EXPECT_EQ(calls[1].node, 4U);
  EXPECT_EQ(calls[1].address, (MemberAddress{"a", 13, 11}));
  for (const std::string host : {"e", "f", "g", "h", "i"}) {
    EXPECT_EQ(Said(Add("http://" + host + ":1")), "0 ");
  }
  EXPECT_EQ(Said(Add("http://j:1")),
            "9 etcdserver: a cluster has at most 9 nodes: remove one first");
}

TEST_F(MemberChangesTest, ThePortsThatANewNodeGetsExistAndAreFree) {
  const std::vector<std::pair<std::string, MemberAddress>> cases = {
      {"http://c:65535", {"c", 65534, 65535}},
      {"http://c:65532", {"c", 65533, 65532}},
      {"http://d:2", {"d", 4, 2}},
      {"http://d:1", {"d", 3, 1}},  // Without an etcd port, because 2 is in use.
      {"http://e:3", {"e", 5, 3}},
      {"http://e:1", {"e", 65535, 1, 0, 2}}};
  for (const auto& [url, address] : cases) {
    EXPECT_EQ(Said(Add(url)), "0 ");
    EXPECT_EQ(TakeCalls().at(0).address, address) << url;
  }
}

TEST_F(MemberChangesTest, AnUpdateKeepsTheIdAndASuccessorHasAnotherOne) {
  const Json id = IdAt(1);
  const Json move = {{"ID", id}, {"peerURLs", Json::array({"http://[::1]:9"})}};
  Json moved = Change("update", move)["members"][1];
  EXPECT_EQ(moved["ID"], id);
  EXPECT_EQ(moved["peerURLs"][0], "http://[::1]:9");
  EXPECT_EQ(TakeCalls().at(0).address, (MemberAddress{"::1", 3, 9}));
  EXPECT_EQ(Change("remove", {{"ID", id}})["members"].size(), 1U);
  EXPECT_NE(Add("http://b:1")["member"]["ID"], id);
  EXPECT_EQ(TakeCalls().at(1).node, 2U);
  for (const char* verb : {"promote", "update", "remove"}) {
    EXPECT_EQ(Said(Change(verb, move)), "5 etcdserver: member not found") << verb;
  }
  EXPECT_TRUE(TakeCalls().empty());
}

TEST_F(MemberChangesTest, AllChangesAreServedOverGrpc) {
  net::grpc::testing::GrpcClient grpc(port());
  const auto call = [&](const std::string& name, const google::protobuf::Message& request,
                        google::protobuf::Message* response) {
    const auto reply = grpc.Call("/etcdserverpb.Cluster/" + name, request.SerializeAsString());
    return reply.code == "0" && response->ParseFromString(reply.messages.at(0))
               ? std::string()
               : reply.code + " " + reply.text;
  };
  etcdserverpb::MemberAddRequest add;
  add.add_peerurls("http://listed:1");
  add.set_islearner(true);
  etcdserverpb::MemberAddResponse added;
  ASSERT_EQ(call("MemberAdd", add, &added), "");
  EXPECT_TRUE(added.member().islearner());

  etcdserverpb::MemberPromoteRequest promote;
  promote.set_id(added.member().id());
  etcdserverpb::MemberPromoteResponse promoted;
  ASSERT_EQ(call("MemberPromote", promote, &promoted), "");
  ASSERT_EQ(promoted.members_size(), 3);
  EXPECT_FALSE(promoted.members(2).islearner());

  etcdserverpb::MemberUpdateRequest update;
  update.set_id(added.member().id());
  update.add_peerurls("http://c:9");
  etcdserverpb::MemberUpdateResponse updated;
  ASSERT_EQ(call("MemberUpdate", update, &updated), "");
  ASSERT_EQ(updated.members_size(), 3);
  EXPECT_EQ(updated.members(2).peerurls(0), "http://c:9");

  etcdserverpb::MemberRemoveRequest removal;
  removal.set_id(added.member().id());
  etcdserverpb::MemberRemoveResponse removed;
  ASSERT_EQ(call("MemberRemove", removal, &removed), "");
  EXPECT_EQ(removed.members_size(), 2);
  EXPECT_EQ(call("MemberRemove", removal, &removed), "5 etcdserver: member not found");
}

TEST_F(MemberChangesTest, BadUrlsNeverReachTheLeader) {
  for (const Json& urls :
       {Json::array(), Json::array({"c"}), Json::array({"http://c:1", "http://d:1"})}) {
    EXPECT_EQ(Said(Change("add", {{"peerURLs", urls}})),
              "3 etcdserver: given member URLs are invalid");
  }
  EXPECT_EQ(Said(Add("https://B:1")), "9 etcdserver: Peer URLs already exists");
  EXPECT_TRUE(TakeCalls().empty());
}

TEST_F(MemberChangesTest, ARefusalOfTheLeaderIsFinalAndHasTheWordsOfEtcd) {
  using Why = api::ChangeRefusal;
  const Json id = IdAt(1);
  for (const auto& [why, code, said] : std::vector<std::tuple<Why, Code, std::string>>{
           {Why::kNoSuchMember, Code::kUsage, "5 etcdserver: member not found"},
           {Why::kLastVoter, Code::kUsage,
            "9 etcdserver: re-configuration failed due to not enough started members"},
           {Why::kChangeInProgress, Code::kUnavailable, "14 etcdserver: unhealthy cluster"},
           {Why::kBehind, Code::kUnavailable,
            "9 etcdserver: can only promote a learner member which is in sync with leader"},
           {Why::kNoClusterKey, Code::kUsage, "9 etcdserver: its own words"},
           {Why::kNone, Code::kUsage, "3 etcdserver: its own words"}}) {
    const api::Answer answer{.code = code, .message = "its own words", .value = {}, .refusal = why};
    AnswerWith([answer] { return api::Answer(answer); });
    EXPECT_EQ(Said(Change("remove", {{"ID", id}})), said);
    EXPECT_EQ(TakeCalls().size(), 1U);
  }
}

TEST_F(MemberChangesTest, ANodeAnswersItsOwnRemovalOnceThatIsDoneAndThenSendsClientsOn) {
  const Json id = IdAt(0);
  AnswerWith([this] {
    report_.members.table.change_pending = !has_reported_open_;
    report_.replica.removed = 41;
    return api::Answer{.code = Code::kUnavailable, .message = "it was removed", .value = {}};
  });
  Json left = Change("remove", {{"ID", id}})["members"];
  EXPECT_FALSE(TakeCalls().empty());
  EXPECT_FALSE(report_.members.table.change_pending) << "a node that hears nobody may be cut off";
  ASSERT_EQ(left.size(), 1U);
  EXPECT_EQ(left[0]["name"], "node2");
  EXPECT_EQ(Said(Change("list", Json::object())), "14 etcdserver: server stopped");
}

}  // namespace
}  // namespace cairn::ports::etcd
