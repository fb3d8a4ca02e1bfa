// Clients that want more than their table in the cluster file allows.

#include "api/transaction_format.h"
#include "tests/attacks/stage.h"

namespace cairn::attacks {
namespace {

TEST(ClientAttackTest, RolesAndPrefixesHoldAtTheNode) {
  Stage stage;
  stage.AddClient("reader", "reader");
  stage.AddClient("writer", "writer", "prefixes = [\"mine/\"]");
  EXPECT_EQ(stage.CodeFor("client", Put(1, 1, "secret", "s")), Code::kOk);
  // Attack 12.
  EXPECT_EQ(stage.CodeFor("reader", Put(2, 1, "secret", "x")), Code::kDenied);
  EXPECT_EQ(stage.CodeFor("reader", api::Read{"secret"}), Code::kOk);
  // Attack 13.
  EXPECT_EQ(stage.CodeFor("writer", Put(3, 1, "mine/1", "m")), Code::kOk);
  EXPECT_EQ(stage.CodeFor("writer", Put(3, 2, "secret", "x")), Code::kDenied);
  EXPECT_EQ(stage.CodeFor("writer", api::Read{"secret"}), Code::kDenied);
  EXPECT_EQ(stage.CodeFor("writer", api::RangeCall{.from = "mine/", .to = "z"}), Code::kDenied);
  EXPECT_EQ(stage.CodeFor("writer", api::RangeCall{.from = "mine/", .to = "mine0"}), Code::kOk);
  EXPECT_EQ(stage.CodeFor("writer", api::RangeCall{.from = "", .view = api::View::kChanges}),
            Code::kDenied);
  // Attack 19.
  EXPECT_EQ(stage.CodeFor("writer", api::FaultCall{api::FaultCall::Kind::kPause}), Code::kDenied);
  EXPECT_EQ(std::get<api::Answer>(stage.CallAs("reader", api::Read{"secret"})).value, "s");
}

api::Write Do(Sequence sequence, Op op, std::string value) {
  Request request = node::testing::PutRequest(sequence, "", std::move(value));
  request.op = op;
  return {request};
}
api::Write Attach(Sequence sequence, api::LeaseId lease, const std::string& key) {
  return Do(sequence, Op::kTxn,
            api::EncodeTransaction({.then = {api::TxnPut{.key = key, .lease = lease}}}));
}

// Attack 13. The end of a lease deletes its keys, whoever attached them, and a keep-alive keeps them.
TEST(ClientAttackTest, WhoHasPrefixesUsesHisOwnLeasesOnly) {
  Stage stage(3);
  stage.AddClient("writer", "writer", "prefixes = [\"mine/\"]");
  const auto leases = [&stage](const std::string& who, const api::LeaseCall& call, NodeId node) {
    return api::DecodeLeases(std::get<api::Answer>(stage.CallAs(who, call, node)).value).size();
  };
  const auto grant = [](api::LeaseId id) { return api::EncodeGrant({.id = id, .seconds = 600}); };
  EXPECT_EQ(stage.CodeFor("client", Do(1, Op::kLease, grant(5))), Code::kOk);
  EXPECT_EQ(stage.CodeFor("client", Attach(2, 5, "theirs")), Code::kOk);
  EXPECT_EQ(stage.CodeFor("writer", Do(1, Op::kLease, grant(6))), Code::kOk);
  Sequence sequence = 1;
  for (NodeId node = 1; node <= 3; ++node) {  // whoever leads, and whoever forwards
    EXPECT_EQ(stage.CodeFor("writer", Attach(++sequence, 5, "mine/a"), node), Code::kNoLease);
    const api::Write revoke = Do(++sequence, Op::kRevoke, api::EncodeRevoke({.id = 5}));
    EXPECT_EQ(stage.CodeFor("writer", revoke, node), Code::kNoLease);
    EXPECT_EQ(leases("writer", {.id = 5, .renew = true}, node), 0U);
    EXPECT_EQ(leases("writer", {}, node), 1U) << "the list has its own one";
    EXPECT_EQ(leases("writer", {.id = 6, .renew = true}, node), 1U);
    EXPECT_EQ(stage.CodeFor("writer", Attach(++sequence, 6, "mine/b"), node), Code::kOk);
    EXPECT_EQ(leases("client", {}, node), 2U);
  }
  EXPECT_EQ(stage.CodeFor("writer", Attach(++sequence, 6, "theirs")), Code::kDenied);
  EXPECT_EQ(stage.CodeFor("client", api::Read{"theirs"}), Code::kOk);
  // Who has access to all keys may end it.
  EXPECT_EQ(stage.CodeFor("client", Do(3, Op::kRevoke, api::EncodeRevoke({.id = 6}))), Code::kOk);
  EXPECT_EQ(stage.CodeFor("client", api::Read{"mine/b"}), Code::kNotFound);
}

// Attack 13.
TEST(ClientAttackTest, WhoHasPrefixesSeesOtherRequestsOfTheChainAsHashes) {
  Stage stage;
  stage.AddClient("reader", "reader", "prefixes = [\"mine/\"]");
  EXPECT_EQ(stage.CodeFor("client", Put(1, 1, "secret", "treasure")), Code::kOk);
  EXPECT_EQ(stage.CodeFor("client", Put(1, 2, "mine/1", "seen")), Code::kOk);
  const api::ReplyBody reply = stage.CallAs("reader", api::ChainCall{.first = 2, .last = 99});
  std::string seen;
  std::size_t hidden = 0;
  for (const BlockPtr& block : std::get<api::ChainPart>(reply).blocks) {
    EXPECT_EQ(block->encoded.find("secret"), std::string::npos);
    EXPECT_EQ(block->encoded.find("treasure"), std::string::npos);
    for (const Request& request : block->requests) {
      hidden += request.op == Op::kHidden ? 1 : 0;
      seen += request.key;
    }
  }
  EXPECT_EQ(hidden, 1U);
  EXPECT_EQ(seen, "mine/1");
}

// Attack 14: the same session id and sequence are another request if somebody else sends them.
TEST(ClientAttackTest, ASessionBelongsToWhoBeganIt) {
  Stage stage;
  stage.AddClient("other", "writer");
  EXPECT_EQ(stage.CodeFor("client", Put(7, 1, "a", "first")), Code::kOk);
  EXPECT_EQ(stage.CodeFor("other", Put(7, 1, "b", "second")), Code::kOk);
  EXPECT_EQ(std::get<api::Answer>(stage.CallAs("client", api::Read{"b"})).value, "second");
  // A retry is still recognized.
  const auto again = std::get<api::Answer>(stage.CallAs("client", Put(7, 1, "a", "first")));
  const auto now = std::get<api::Answer>(stage.CallAs("client", api::Read{"a"}));
  EXPECT_LT(again.revision, now.revision);
}

TEST(ClientAttackTest, TheChainSaysWhoWroteWhat) {
  Stage stage(3);
  stage.AddClient("other", "writer");
  // Whoever leads, two of the three nodes forward it.
  for (NodeId node = 1; node <= 3; ++node) {
    EXPECT_EQ(stage.CodeFor("other", Put(7, node, "k", "v"), node), Code::kOk);
  }
  const auto part =
      std::get<api::ChainPart>(stage.CallAs("client", api::ChainCall{.first = 2, .last = 99}));
  const Author author = keys::AuthorOf(stage.KeysOf("other").own.public_key);
  std::size_t written = 0;
  for (const BlockPtr& block : part.blocks) {
    for (const Request& request : block->requests) {
      written += request.author == author ? 1 : 0;
    }
  }
  EXPECT_EQ(written, 3U);
}

// What a client waits for is what it may read now, not what it once could.
TEST(ClientAttackTest, AWaitingCallIsDeniedWhenItsRightEnds) {
  Stage stage;
  stage.AddClient("reader", "reader");
  const config::NodeAddress& address = *stage.nodes().cluster().Find(1);
  const auto link = client::ClientLink::Open(
      address.host, address.client_port, node::testing::GenesisOf(stage.nodes().cluster())->hash,
      "test", nullptr, stage.KeysOf("reader"));
  ASSERT_TRUE(link.value()->Send({1, api::Hello{}}).ok());
  EXPECT_TRUE(stage.nodes().RunUntil([&] { return link.value()->Receive(0).has_value(); }));
  ASSERT_TRUE(link.value()
                  ->Send({2, api::RangeCall{.view = api::View::kChanges,
                                            .revision = 1,
                                            .wait_ms = api::kMaxWaitMs}})
                  .ok());
  for (int turn = 0; turn < 20; ++turn) {
    (void)link.value()->Receive(0);
    stage.nodes().RunOnce();
  }
  const std::string path = stage.nodes().cluster().path;
  std::ofstream(path, std::ios::app) << "prefixes = [\"mine/\"]\n";
  stage.Reload();
  EXPECT_EQ(stage.CodeFor("client", Put(1, 1, "secret", "s")), Code::kOk);
  std::optional<api::ClientReply> reply;
  ASSERT_TRUE(stage.nodes().RunUntil([&] { return reply || (reply = link.value()->Receive(0)); }));
  const auto* const answer = std::get_if<api::Answer>(&reply->body);
  ASSERT_NE(answer, nullptr) << "the reply has data";
  EXPECT_EQ(answer->code, Code::kDenied);
}

// Attack 21.
TEST(ClientAttackTest, ARemovedClientIsCutOffAndDenied) {
  Stage stage;
  const std::string path = stage.nodes().cluster().path;
  std::ifstream before(path);
  const std::string text{std::istreambuf_iterator<char>(before), {}};
  stage.AddClient("former", "writer");
  const config::NodeAddress& address = *stage.nodes().cluster().Find(1);
  const auto link = client::ClientLink::Open(
      address.host, address.client_port, node::testing::GenesisOf(stage.nodes().cluster())->hash,
      "test", nullptr, stage.KeysOf("former"));
  std::optional<api::ClientReply> reply;
  const auto ask = [&](std::uint64_t id) {
    EXPECT_TRUE(link.value()->Send({id, api::Read{"k"}}).ok());
    EXPECT_TRUE(stage.nodes().RunUntil([&] {
      reply = link.value()->Receive(0);
      return reply.has_value();
    }));
    return std::get<api::Answer>(reply->body).code;
  };
  EXPECT_EQ(ask(1), Code::kNotFound);
  std::ofstream(path) << text;
  stage.Reload();
  EXPECT_TRUE(stage.nodes().RunUntil([&] { return !link.value()->Connected(); }));
  EXPECT_EQ(ask(2), Code::kDenied);
}

}  // namespace
}  // namespace cairn::attacks
