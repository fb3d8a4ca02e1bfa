#include "client/link/client_link.h"

#include <gtest/gtest.h>
#include <sys/resource.h>

#include <chrono>
#include <thread>

#include "net/codec/client_codec.h"
#include "unit/node/ports/nodes.h"

namespace cairn::client {
namespace {

using ports::testing::Nodes;

constexpr std::chrono::milliseconds kForever = std::chrono::hours(1);
constexpr std::chrono::milliseconds kOnItsWay(20);

std::unique_ptr<ClientLink> Connect(const ports::testing::Nodes::Options& node,
                                    std::uint8_t cluster = 0xaa,
                                    const std::string& name = "alpha") {
  Result<std::unique_ptr<ClientLink>> link =
      ClientLink::Open("127.0.0.1", node.client_port, ports::testing::Nodes::HashOf(cluster), name);
  EXPECT_TRUE(link.ok());
  return std::move(link).value();
}

// Answers each waiting call with the digits of its id.
void AnswerAll(ports::testing::Nodes::Node& node) {
  for (const engine::InboundCall& call : node.calls) {
    node.door->Reply(call.address, api::FaultDone{std::to_string(call.address.call_id)});
  }
  node.calls.clear();
}

std::optional<api::ClientReply> Await(Nodes& nodes, ClientLink& link) {
  std::optional<api::ClientReply> reply;
  (void)nodes.RunUntil([&] {
    AnswerAll(nodes[1]);
    reply = link.Receive(0);
    return reply.has_value();
  });
  return reply;
}

TEST(ClientLinkTest, ACallIsAnsweredByItsId) {
  Nodes nodes(1);
  const auto link = Connect(nodes[1].options);
  for (const std::uint64_t id : {7U, 8U, 9U}) {
    ASSERT_TRUE(link->Send({.id = id, .body = api::Read{"key"}}).ok());
  }
  for (const std::uint64_t id : {7U, 8U, 9U}) {
    const std::optional<api::ClientReply> reply = Await(nodes, *link);
    ASSERT_TRUE(reply.has_value());
    EXPECT_EQ(reply->id, id);
    EXPECT_EQ(std::get<api::FaultDone>(reply->body).words, std::to_string(id));
  }
  EXPECT_TRUE(link->Connected());
}

TEST(ClientLinkTest, AReplyThatCannotBeAcceptedIsNamedAndNotDropped) {
  Nodes nodes(1);
  const auto link = Connect(nodes[1].options);
  ASSERT_TRUE(link->Send({.id = 7, .body = api::RangeCall{}}).ok());
  ASSERT_TRUE(link->Send({.id = 8, .body = api::Read{"key"}}).ok());
  ASSERT_TRUE(nodes.RunUntil([&] {
    link->Flush();
    return nodes[1].calls.size() == 2;
  }));
  const api::RangePart too_long{.entries = std::vector<api::Entry>(kMaxRangeEntries + 1)};
  nodes[1].door->Reply(nodes[1].calls.front().address, too_long);
  nodes[1].calls.erase(nodes[1].calls.begin());
  const api::ClientReply first = Await(nodes, *link).value();
  ASSERT_EQ(first.id, 0U);
  const std::string& words = std::get<api::Answer>(first.body).message;
  EXPECT_NE(words.find("can't accept: its entries do not add up"), std::string::npos) << words;
  EXPECT_EQ(Await(nodes, *link).value().id, 8U);
}

TEST(ClientLinkTest, CallsLeaveTogetherOnceThereIsNothingToBeRead) {
  Nodes nodes(1);
  const auto link = Connect(nodes[1].options);
  ASSERT_TRUE(nodes.RunUntil([&] { return link->Connected(); }));
  for (std::uint64_t id = 0; id < 100; ++id) {
    ASSERT_TRUE(link->Send({.id = id, .body = api::Read{"key"}}).ok());
  }
  EXPECT_EQ(link->unsent(), 100U);
  EXPECT_FALSE(link->Receive(0).has_value());
  EXPECT_EQ(link->unsent(), 0U);
  ASSERT_TRUE(nodes.RunUntil([&] { return nodes[1].calls.size() >= 100; }));
  for (std::uint64_t id = 0; id < 100; ++id) {
    EXPECT_EQ(nodes[1].calls[id].address.call_id, id);
  }
  AnswerAll(nodes[1]);
  ASSERT_TRUE(Await(nodes, *link).has_value());
  ASSERT_TRUE(link->Send({.id = 100, .body = api::Read{"key"}}).ok());
  for (std::uint64_t id = 1; id < 100; ++id) {
    EXPECT_EQ(link->unsent(), 1U);
    const std::optional<api::ClientReply> reply = link->Receive(0);
    ASSERT_TRUE(reply.has_value()) << "they came in one frame";
    EXPECT_EQ(reply->id, id);
  }
  EXPECT_FALSE(link->Receive(0).has_value());
  EXPECT_EQ(link->unsent(), 0U);
}

TEST(ClientLinkTest, RepliesThatCameAreNotWaitedFor) {
  Nodes nodes(1);
  const auto link = Connect(nodes[1].options);
  ASSERT_TRUE(link->Send({.id = 1, .body = api::Hello{}}).ok());
  ASSERT_TRUE(link->Send({.id = 2, .body = api::Hello{}}).ok());
  ASSERT_TRUE(Await(nodes, *link).has_value());
  ClientLink::WaitForAny({link.get()}, kForever);
  EXPECT_TRUE(link->Receive(0).has_value());
}

TEST(ClientLinkTest, CallsAndRepliesThatNeedManyFramesAllArrive) {
  Nodes nodes(1);
  const auto link = Connect(nodes[1].options);
  Request request;
  request.client = 1;
  request.key = "k";
  request.value.assign(net::kBatchBytes / 4, 'v');
  constexpr std::uint64_t kCalls = 40;
  for (std::uint64_t id = 1; id <= kCalls; ++id) {
    request.sequence = id;
    ASSERT_TRUE(link->Send({.id = id, .body = api::Write{request}}).ok());
  }
  api::Answer answer;
  answer.value = request.value;
  std::uint64_t replies = 0;
  EXPECT_TRUE(nodes.RunUntil([&] {
    for (const engine::InboundCall& call : nodes[1].calls) {
      EXPECT_EQ(std::get<api::Write>(call.body).request.sequence, call.address.call_id);
      nodes[1].door->Reply(call.address, answer);
    }
    nodes[1].calls.clear();
    while (const std::optional<api::ClientReply> reply = link->Receive(0)) {
      EXPECT_EQ(reply->id, ++replies);
      EXPECT_EQ(std::get<api::Answer>(reply->body).value, answer.value);
    }
    return replies >= kCalls;
  }));
}

TEST(ClientLinkTest, LinksOfOneContextAreWaitedForTogether) {
  Nodes nodes(2);
  const Result<std::shared_ptr<ClientContext>> context = ClientContext::Open();
  ASSERT_TRUE(context.ok());
  std::vector<std::unique_ptr<ClientLink>> links;
  std::vector<ClientLink*> all;
  for (const NodeId id : {1U, 2U}) {
    auto link = ClientLink::Open("127.0.0.1", nodes[id].options.client_port,
                                 ports::testing::Nodes::HashOf(0xaa), "alpha", context.value());
    ASSERT_TRUE(link.ok());
    links.push_back(std::move(link).value());
    all.push_back(links.back().get());
    ASSERT_TRUE(links.back()->Send({.id = id, .body = api::Hello{}}).ok());
  }
  std::vector<bool> answered(2);
  EXPECT_TRUE(nodes.RunUntil([&] {
    AnswerAll(nodes[1]);
    AnswerAll(nodes[2]);
    ClientLink::WaitForAny(all, std::chrono::milliseconds(1));
    for (std::size_t i = 0; i < links.size(); ++i) {
      answered[i] = answered[i] || links[i]->Receive(0).has_value();
    }
    return answered[0] && answered[1];
  }));
}

// A send may consume the notification of a message that has just arrived; then the descriptor does
// not report it (readiness.h). ZeroMQ does so if its last check is a millisecond old; by then the
// message has arrived, too. A client that trusts the descriptor anyway waits here forever.
TEST(ClientLinkTest, AReplyThatCameBeforeASendIsNotSleptOver) {
  Nodes nodes(1);
  const auto link = Connect(nodes[1].options);
  ASSERT_TRUE(link->Send({.id = 1, .body = api::Hello{}}).ok());
  ASSERT_TRUE(nodes.RunUntil([&] {
    EXPECT_FALSE(link->Receive(0).has_value());
    return !nodes[1].calls.empty();
  }));
  AnswerAll(nodes[1]);
  nodes[1].door->Flush();
  std::this_thread::sleep_for(kOnItsWay);
  ASSERT_TRUE(link->Send({.id = 2, .body = api::Hello{}}).ok());
  std::optional<api::ClientReply> reply;
  while (!reply) {
    ClientLink::WaitForAny({link.get()}, kForever);
    reply = link->Receive(0);
  }
  EXPECT_EQ(reply->id, 1U);
}

TEST(ClientLinkTest, ACallThatCameBeforeAReplyIsNotSleptOver) {
  Nodes nodes(1);
  const auto link = Connect(nodes[1].options);
  ASSERT_TRUE(link->Send({.id = 1, .body = api::Hello{}}).ok());
  ASSERT_TRUE(nodes.RunUntil([&] {
    link->Flush();
    return !nodes[1].calls.empty();
  }));
  ASSERT_TRUE(link->Send({.id = 2, .body = api::Hello{}}).ok());
  link->Flush();
  std::this_thread::sleep_for(kOnItsWay);
  AnswerAll(nodes[1]);
  std::optional<engine::InboundCall> call;
  while (!call) {
    nodes[1].Wait(static_cast<int>(kForever.count()), {});
    call = nodes[1].door->Next();
  }
  EXPECT_EQ(call->address.call_id, 2U);
}

TEST(ClientLinkTest, TheLargestWriteAndItsAnswerPass) {
  Nodes nodes(1);
  const auto link = Connect(nodes[1].options);
  Request request;
  request.client = 1;
  request.sequence = 1;
  request.key.assign(kMaxKeyBytes, 'k');
  request.value.assign(kMaxValueBytes, 'v');
  ASSERT_TRUE(link->Send({.id = 1, .body = api::Write{request}}).ok());
  ASSERT_TRUE(nodes.RunUntil([&] {
    (void)link->Connected();
    return !nodes[1].calls.empty();
  }));
  EXPECT_EQ(std::get<api::Write>(nodes[1].calls.front().body).request, request);
  api::Answer answer;
  answer.value.assign(kMaxValueBytes, 'v');
  nodes[1].door->Reply(nodes[1].calls.front().address, answer);
  nodes[1].calls.clear();
  const std::optional<api::ClientReply> reply = Await(nodes, *link);
  ASSERT_TRUE(reply.has_value());
  EXPECT_EQ(std::get<api::Answer>(reply->body).value, answer.value);
}

TEST(ClientLinkTest, AnotherClustersClientIsAnsweredByBothNames) {
  Nodes nodes(1);
  const auto link = Connect(nodes[1].options, 0xbb, "beta");
  ASSERT_TRUE(link->Send({.id = 5, .body = api::Hello{}}).ok());
  const std::optional<api::ClientReply> reply = Await(nodes, *link);
  ASSERT_TRUE(reply.has_value());
  EXPECT_EQ(reply->id, 5U);
  EXPECT_EQ(reply->genesis, Nodes::HashOf(0xaa));
  const auto& answer = std::get<api::Answer>(reply->body);
  EXPECT_EQ(answer.code, Code::kUsage);
  EXPECT_NE(answer.message.find("\"alpha\""), std::string::npos) << answer.message;
  EXPECT_NE(answer.message.find("\"beta\""), std::string::npos) << answer.message;
  EXPECT_EQ(nodes[1].dropped(), 1U);
}

TEST(ClientLinkTest, ACallOverALimitIsToldWhichOne) {
  Nodes nodes(1);
  const auto link = Connect(nodes[1].options);
  ASSERT_TRUE(link->Send({.id = 5, .body = api::Read{std::string(kMaxKeyBytes + 1, 'k')}}).ok());
  const std::optional<api::ClientReply> reply = Await(nodes, *link);
  ASSERT_TRUE(reply.has_value());
  const auto& answer = std::get<api::Answer>(reply->body);
  EXPECT_EQ(answer.code, Code::kUsage);
  EXPECT_NE(answer.message.find("4097"), std::string::npos) << answer.message;
  Request request;
  request.value.assign(kMaxClientMessageBytes, 'v');
  EXPECT_EQ(link->Send({.id = 6, .body = api::Write{request}}).code(), Code::kUsage)
      << "larger than any message: not even sent";
}

TEST(ClientLinkTest, WithoutANodeACallWaitsHereAndIsSurelyNotSent) {
  ports::testing::Nodes::Options nobody;
  nobody.client_port = net::testing::FreePort();
  const auto link = Connect(nobody);
  for (std::size_t i = 0; i < kMaxOpenRequests; ++i) {
    ASSERT_TRUE(link->Send({.id = i, .body = api::Hello{}}).ok());
  }
  EXPECT_EQ(link->unsent(), kMaxOpenRequests);
  EXPECT_EQ(link->Send({.id = 1, .body = api::Hello{}}).code(), Code::kUnavailable);
  EXPECT_FALSE(link->Connected());
  EXPECT_FALSE(link->Receive(1).has_value());
}

TEST(ClientLinkTest, ARestartedNodeIsFoundAgain) {
  Nodes nodes(1);
  const auto link = Connect(nodes[1].options);
  ASSERT_TRUE(link->Send({.id = 1, .body = api::Hello{}}).ok());
  ASSERT_TRUE(Await(nodes, *link).has_value());
  nodes.Restart(1);
  std::uint64_t id = 1;
  std::optional<api::ClientReply> reply;
  ASSERT_TRUE(nodes.RunUntil([&] {
    (void)link->Send({.id = ++id, .body = api::Hello{}}).ok();
    AnswerAll(nodes[1]);
    reply = link->Receive(1);
    return reply.has_value() && reply->id > 1;
  }));
}

TEST(ClientLinkTest, AThousandClientsAtOnceAreServed) {
  constexpr int kClients = 1000;
  Nodes nodes(1);
  rlimit limit{};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &limit), 0);
  EXPECT_EQ(limit.rlim_cur, limit.rlim_max) << "a node takes all the files that it may have";
  if (limit.rlim_cur < 4 * kClients) {
    GTEST_SKIP() << "this machine allows a process only " << limit.rlim_cur << " files";
  }
  zmq::context_t context(1, 2 * kClients);
  const net::ClientHeader header{
      .version = net::kWireVersion,
      .cluster = {.genesis = ports::testing::Nodes::HashOf(0xaa), .name = "alpha"},
      .node = 1};
  net::CallBatch hello(header);
  std::vector<zmq::socket_t> clients;
  for (int i = 0; i < kClients; ++i) {
    Result<zmq::socket_t> client =
        net::MakeDealer(context, {.send_queue = 10, .max_frame_bytes = net::kMaxReplyFrameBytes},
                        "127.0.0.1", nodes[1].options.client_port);
    ASSERT_TRUE(client.ok()) << client.status().message();
    clients.push_back(std::move(client).value());
  }
  std::vector<bool> sent(kClients);
  std::vector<bool> answered(kClients);
  EXPECT_TRUE(nodes.RunUntil([&] {
    AnswerAll(nodes[1]);
    bool all = true;
    for (int i = 0; i < kClients; ++i) {
      zmq::message_t frame;
      if (!sent[i]) {
        sent[i] = hello.Add(1, api::Hello{}).ok() && hello.Write(net::InFrame(frame)).ok() &&
                  net::TrySend(clients[i], frame);
      } else if (!answered[i]) {
        answered[i] = net::TryReceive(clients[i], frame);
      }
      all = all && answered[i];
    }
    return all;
  }));
  EXPECT_EQ(nodes[1].dropped(), 0U);
}

}  // namespace
}  // namespace cairn::client
