// The ZeroMQ sockets between nodes, with and without keys: whatever a peer or a stranger does, memory
// stays bounded, the links come back, and no assertion of libzmq ends the process.

#include <gtest/gtest.h>

#include <algorithm>
#include <list>

#include "base/common/coding.h"
#include "base/common/limits.h"
#include "net/peers/connection_tracker.h"
#include "net/peers/multipart.h"
#include "unit/node/ports/nodes.h"

namespace cairn::net {
namespace {

using ports::testing::Nodes;
using testing::RawConnection;

/// Two nodes, whose keys are those of `node_keys`.
class PeerPair : public ::testing::Test {
 protected:
  void Form(bool with_keys) {
    nodes_.emplace(2, [&](Nodes::Options& options) {
      if (with_keys) {
        options.key = node_keys_.at(options.self);
        options.peers.front().key = node_keys_.at(3 - options.self).public_key;
      }
    });
  }
  Nodes& nodes() { return *nodes_; }
  bool Linked() { return nodes().Reaches(1, 2) && nodes().Reaches(2, 1); }
  /// One turn of this node alone.
  void Turn(NodeId id) {
    nodes()[id].Wait(1, {});
    while (nodes()[id].peers->Next()) {
    }
  }
  bool Warned(NodeId id, const std::string& words) {
    return std::ranges::any_of(nodes()[id].warnings, [&](const std::string& line) {
      return line.find(words) != std::string::npos;
    });
  }

  const std::map<NodeId, keys::LinkKeys> node_keys_ = {{1, keys::NewLinkKeys()},
                                                       {2, keys::NewLinkKeys()}};

 private:
  std::optional<Nodes> nodes_;
};

class PeerSocketsTest : public PeerPair, public ::testing::WithParamInterface<bool> {
 protected:
  void SetUp() override {
    Form(GetParam());
    ASSERT_TRUE(Linked());
  }
  static replica::Outbound Large() {
    Request request = testing::RandomMessages(1).AnyRequest();
    request.op = Op::kPut;
    request.value.assign(kMaxValueBytes, 'v');
    return {.to = 2, .message = paxos::Blocks{{chain::Seal(2, Hash{}, 1, {request})}, 9}};
  }
  bool Arrives(const replica::Outbound& message) {
    nodes()[2].messages.clear();
    const bool arrived = nodes().RunUntil([&] {
      nodes()[1].peers->Send(message, {1, 1}, {});
      return std::ranges::any_of(nodes()[2].messages, [&](const replica::Inbound& got) {
        return got.message.index() == message.message.index();
      });
    });
    nodes()[2].messages.clear();
    return arrived;
  }
  /// Sends the message so often while node 2 takes nothing; returns how often it left.
  std::uint64_t SendToHeldUp(const replica::Outbound& message, std::uint64_t times) {
    const std::uint64_t before = nodes()[1].unsent();
    for (std::uint64_t i = 0; i < times; ++i) {
      nodes()[1].peers->Send(message, {1, 1}, {});
      if (times < 1000 || i % 100 == 0) {
        Turn(1);
      }
    }
    return times - (nodes()[1].unsent() - before);
  }
};
INSTANTIATE_TEST_SUITE_P(Keys, PeerSocketsTest, ::testing::Bool());

TEST_P(PeerSocketsTest, APeerThatTakesNothingIsSentABoundedAmountOnEachLane) {
  const replica::Outbound large = Large();
  ASSERT_TRUE(Arrives(large));
  EXPECT_LE(SendToHeldUp(large, 100), kMaxPeerQueueBytes / kMaxValueBytes + 1);
  const replica::Outbound small{.to = 2, .message = paxos::Fetch{1, 1}};
  const std::uint64_t sent = SendToHeldUp(small, 10'000);
  EXPECT_GT(sent, 1000U) << "the other lane has room of its own";
  EXPECT_LE(sent, kMaxPeerQueueBytes / 4096);
  EXPECT_TRUE(Arrives(large) && Arrives(small));
}

TEST_P(PeerSocketsTest, ARestartAtTheSameAddressRenewsTheCredit) {
  const replica::Outbound large = Large();
  for (int round = 0; round < 3; ++round) {
    ASSERT_TRUE(Arrives(large));
    ASSERT_LT(SendToHeldUp(large, 20), 20U);
    nodes().Restart(2);
    ASSERT_TRUE(Linked());
  }
  EXPECT_TRUE(Arrives(large));
}

TEST_P(PeerSocketsTest, APausedPeerAdmitsNoNewConnection) {
  nodes()[1].peers->Reconnect({});
  for (int turn = 0; turn < 200; ++turn) {
    ASSERT_EQ(SendToHeldUp({.to = 2, .message = paxos::Fetch{1, 1}}, 1), 0U);
    nodes()[2].peers->StayPaused();
  }
  EXPECT_TRUE(Linked());
}

TEST_P(PeerSocketsTest, TwoLivesOfOneNodeAreBothHeardAndNamedByTheirAddresses) {
  PeerNetworkOptions options = nodes()[1].options;
  options.peer_port = testing::FreePort();
  auto twin = PeerNetwork::Open(options).value();
  const auto heard = [&](std::uint64_t life) {
    return std::ranges::count(nodes()[2].messages, life,
                              [](const replica::Inbound& got) { return got.stamp.run_id; }) >= 100;
  };
  nodes()[2].messages.clear();
  ASSERT_TRUE(nodes().RunUntil([&] {
    twin->Poll();
    twin->Tick();
    twin->Send({.to = 2, .message = paxos::Fetch{1, 1}}, {2, 1}, {});
    nodes().Send(1, 2, 1);
    return heard(1) && heard(2);
  }));
  EXPECT_TRUE(nodes()[2].peers->AddressOf(1, 2).starts_with("127.0.0.1:"));
  EXPECT_NE(nodes()[2].peers->AddressOf(1, 1), nodes()[2].peers->AddressOf(1, 2));
  twin.reset();
  EXPECT_TRUE(Linked());
}

// With a limit on the ROUTER's queue, or with ROUTER_HANDOVER, this is what aborts libzmq.
TEST_P(PeerSocketsTest, FloodsThatPingAndVanishWhileTheNodeIsHeldUpAbortNothing) {
  const std::uint64_t before = nodes()[2].dropped();
  for (int round = 0; round < 10; ++round) {
    zmq::context_t context;
    std::list<zmq::socket_t> dealers;
    for (int i = 0; i < 3; ++i) {
      zmq::socket_t& dealer = dealers.emplace_back(context, zmq::socket_type::dealer);
      dealer.set(zmq::sockopt::linger, 20);
      dealer.set(zmq::sockopt::sndhwm, 0);
      dealer.set(zmq::sockopt::immediate, true);
      dealer.set(zmq::sockopt::routing_id, "same");
      dealer.set(zmq::sockopt::heartbeat_ivl, 1);
      dealer.set(zmq::sockopt::heartbeat_timeout, 30'000);
      if (GetParam()) {
        SetDialKeys(dealer, {node_keys_.at(1), node_keys_.at(2).public_key});
      }
      dealer.connect(Endpoint("127.0.0.1", nodes()[2].options.peer_port));
      ASSERT_TRUE(nodes().RunUntil([&] { return EventsOf(dealer).can_send; }));
    }
    for (int i = 0; i < 2000; ++i) {
      for (zmq::socket_t& dealer : dealers) {
        zmq::message_t frame(std::string_view("garbage"));
        EXPECT_TRUE(TrySend(dealer, frame));
      }
    }
  }
  EXPECT_TRUE(nodes().RunUntil([&] { return nodes()[2].dropped() > before; }));
  EXPECT_TRUE(Linked());
}

constexpr std::string_view kReady("\4\x1c\5READY\x0bSocket-Type\0\0\0\6DEALER", 30);

std::string GreetingOf(bool curve) {
  std::string greeting("\xff\0\0\0\0\0\0\0\1\x7f\3\1", 12);
  greeting += curve ? "CURVE" : "NULL";
  greeting.resize(64);
  return greeting;
}

TEST_P(PeerSocketsTest, GarbageAtEveryStageOfTheHandshakeAbortsNothing) {
  testing::RandomMessages random(1);
  const std::string greeting = GreetingOf(GetParam());
  const std::string ready(kReady);
  const std::vector<std::string> beginnings = {
      "",
      std::string("\1\0", 2),                           // ZMTP 1 without a version,
      greeting.substr(0, 10) + std::string("\0\5", 2),  // with one,
      greeting.substr(0, 10) + "\1\5",                  // and ZMTP 2
      greeting,
      greeting + "\4\xc8\5HELLO\1",
      greeting + ready,
      greeting + ready + "\4\5\4PING"};
  for (int i = 0; i < 30; ++i) {
    for (const std::string& beginning : beginnings) {
      RawConnection connection(nodes()[2].options.peer_port);
      connection.Say(beginning);
      Turn(2);
      connection.Say(random.Bytes(300));
    }
  }
  EXPECT_TRUE(Linked());
}

TEST_P(PeerSocketsTest, StrangersAreBoundedInNumberAndCostNoNodeItsConnection) {
  std::list<RawConnection> strangers;
  for (std::size_t i = 0; i < 2 * ConnectionTracker::kMaxUnauthenticated; ++i) {
    strangers.emplace_back(nodes()[2].options.peer_port);
  }
  // The newest stay until the time for their handshake is over.
  ASSERT_TRUE(nodes().RunUntil([&] { return strangers.front().Ended(); }));
  EXPECT_FALSE(strangers.back().Ended());
  const std::uint64_t unsent = nodes()[1].unsent();
  EXPECT_TRUE(nodes().RunUntil([&] {
    nodes().Send(1, 2, 1);
    return nodes()[2].peers->traffic().connections <= ConnectionTracker::kMaxUnauthenticated + 2;
  }));
  EXPECT_EQ(nodes()[1].unsent(), unsent);
}

/// The head of a command, which ZeroMQ allocates before any handshake.
std::string HeadOfCommand(std::size_t bytes) { return "\6" + OrderedU64(bytes); }

TEST_P(PeerSocketsTest, AConnectionThatAnnouncesALargePartIsClosed) {
  RawConnection modest(nodes()[2].options.peer_port);
  RawConnection greedy(nodes()[2].options.peer_port);
  modest.Say(GreetingOf(GetParam()) + HeadOfCommand(kFramePartBytes));
  greedy.Say(GreetingOf(GetParam()) + HeadOfCommand(2 * kFramePartBytes));
  ASSERT_TRUE(nodes().RunUntil([&] { return greedy.Ended(); }));
  EXPECT_FALSE(modest.Ended());
  EXPECT_TRUE(Arrives(Large()));
}

// With keys, an unauthenticated connection ends at its handshake, and so can't send more than a part.
using KeylessPeersTest = PeerPair;

TEST_F(KeylessPeersTest, StrangersAreBoundedInBytes) {
  Form(false);
  ASSERT_TRUE(Linked());
  std::list<RawConnection> strangers;
  for (int i = 0; i < 4; ++i) {
    RawConnection& stranger = strangers.emplace_back(nodes()[2].options.peer_port);
    stranger.Say(GreetingOf(false) + std::string(kReady));
    // ZeroMQ reads on only after the node has approved the handshake.
    ASSERT_TRUE(nodes().RunUntil([&] { return stranger.HasReceived("READY"); }));
  }
  RawConnection modest(nodes()[2].options.peer_port);
  // ZeroMQ holds the parts of a message until its last part arrives, which never happens here.
  const std::string part = "\3" + OrderedU64(kFramePartBytes) + std::string(kFramePartBytes, 'x');
  for (int i = 0; i < 320; ++i) {
    for (RawConnection& stranger : strangers) {
      stranger.Say(part);
    }
  }
  ASSERT_TRUE(
      nodes().RunUntil([&] { return std::ranges::any_of(strangers, &RawConnection::Ended); }));
  EXPECT_FALSE(modest.Ended());
  nodes()[2].messages.clear();
  EXPECT_TRUE(Linked());
}

using PeerKeysTest = PeerPair;

// Attack 2.
TEST_F(PeerKeysTest, AKeyThatAReloadReplacesIsCutOffAndTheNewOneIsAdmitted) {
  Form(true);
  ASSERT_TRUE(Linked());
  const keys::LinkKeys next = keys::NewLinkKeys();
  std::vector<PeerAddress> peers = nodes()[2].options.peers;
  peers.front().key = next.public_key;
  nodes()[2].peers->SetPeers(peers);
  nodes()[2].messages.clear();
  ASSERT_TRUE(nodes().RunUntil([&] {
    nodes().Send(1, 2, 1);
    return Warned(2, node_keys_.at(1).public_key.ToBase64() + " is not in the cluster file");
  }));
  EXPECT_TRUE(nodes()[2].messages.empty());
  nodes()[1].options.key = next;
  nodes().Restart(1);
  EXPECT_TRUE(Linked());
}

// Attack 1, at both ends of a link.
TEST_F(PeerKeysTest, ANodeWithKeysNeitherHearsNorTellsOneWithout) {
  Form(true);
  nodes()[2].options.key.reset();
  nodes().Restart(2);
  ASSERT_TRUE(nodes().RunUntil([&] {
    nodes().Send(1, 2, 1);
    nodes().Send(2, 1, 1);
    return nodes()[1].dropped() >= 10 || !nodes()[1].messages.empty();
  }));
  EXPECT_TRUE(Warned(1, "to the peer port: it has no key"));
  EXPECT_TRUE(nodes()[1].messages.empty());
  EXPECT_TRUE(nodes()[2].messages.empty());
}

TEST_F(PeerKeysTest, PlainLinksLeadFromNoKeysToKeys) {
  Form(false);
  for (const NodeId id : {1U, 2U}) {
    nodes()[id].options.key = node_keys_.at(id);
    nodes()[id].options.peers.front().key = node_keys_.at(3 - id).public_key;
    nodes()[id].options.plain_links = true;
    nodes().Restart(id);
    ASSERT_TRUE(Linked());
  }
  nodes()[1].peers->SetPlainLinks(false);
  EXPECT_TRUE(nodes().Reaches(2, 1));
  nodes()[2].peers->SetPlainLinks(false);
  EXPECT_TRUE(Linked());
}

}  // namespace
}  // namespace cairn::net
