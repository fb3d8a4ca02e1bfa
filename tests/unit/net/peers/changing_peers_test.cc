// Peers come, go and move while the network runs, with and without keys.

#include <gtest/gtest.h>

#include <algorithm>

#include "unit/node/ports/nodes.h"

namespace cairn::net {
namespace {

using ports::testing::Nodes;

class ChangingPeersTest : public ::testing::TestWithParam<bool> {
 protected:
  void SetUp() override {
    nodes_.emplace(3, [this](Nodes::Options& options) {
      options.removal_grace = std::chrono::hours(options.self == 1 ? 0 : 1);
      if (GetParam()) {
        options.key = pairs_.at(options.self);
        for (PeerAddress& peer : options.peers) {
          peer.key = pairs_.at(peer.id).public_key;
        }
      }
    });
  }
  Nodes& nodes() { return *nodes_; }
  PeerNetwork& first() { return *nodes()[1].peers; }
  /// As node 1 knew it at its start.
  PeerAddress At(NodeId id) { return nodes()[1].options.peers.at(id - 2); }
  /// Node 3 sends to node 1 until it is told of its removal. Returns the slot; 0 if it never is.
  Slot KnockUntilTold() {
    Slot told = 0;
    EXPECT_TRUE(nodes().RunUntil([&] {
      nodes().Send(3, 1, 1);
      told = nodes()[3].peers->TakeRemoved();
      return told != 0;
    }));
    return told;
  }

 private:
  const std::map<NodeId, keys::LinkKeys> pairs_ = {
      {1, keys::NewLinkKeys()}, {2, keys::NewLinkKeys()}, {3, keys::NewLinkKeys()}};
  std::optional<Nodes> nodes_;
};
INSTANTIATE_TEST_SUITE_P(Keys, ChangingPeersTest, ::testing::Bool());

TEST_P(ChangingPeersTest, OnePeerGoesAndComesAndTheOtherLosesNothing) {
  ASSERT_TRUE(nodes().Reaches(1, 2) && nodes().Reaches(2, 1) && nodes().Reaches(3, 1));
  const std::uint64_t unsent = first().unsent();
  const replica::Stamp marked{1, 77};
  const auto exchange = [&] {
    first().Send({.to = 2, .message = paxos::Fetch{1, 1}}, marked, {});
    nodes()[2].peers->Send({.to = 1, .message = paxos::Fetch{1, 1}}, marked, {});
  };
  exchange();
  first().SetPeers({At(2)});
  EXPECT_EQ(first().peers(), std::vector<NodeId>{2});
  exchange();
  first().SetPeers({At(2), At(3)});
  exchange();
  EXPECT_EQ(first().unsent(), unsent);
  EXPECT_TRUE(nodes().RunUntil([&] {
    return std::ranges::count(nodes()[1].messages, marked, &replica::Inbound::stamp) == 3 &&
           std::ranges::count(nodes()[2].messages, marked, &replica::Inbound::stamp) == 3;
  }));
  EXPECT_TRUE(nodes().Reaches(1, 3) && nodes().Reaches(3, 1));
}

TEST_P(ChangingPeersTest, APeerWithoutAnAddressIsHeardAndNotDialled) {
  first().SetPeers({At(2), {3, "", 0, At(3).key}});
  EXPECT_TRUE(nodes().Reaches(3, 1));
  EXPECT_FALSE(first().Reaches(3));
  EXPECT_EQ(first().peers(), std::vector<NodeId>{2});
}

TEST_P(ChangingPeersTest, APeerIsFoundAtEitherOfItsAddresses) {
  PeerAddress moved = At(2);
  moved.peer_port = testing::FreePort();
  first().SetPeers({moved, At(2)});
  EXPECT_EQ(first().AddressesOf(2), "127.0.0.1:" + std::to_string(moved.peer_port) +
                                        " or 127.0.0.1:" + std::to_string(At(2).peer_port));
  for (const std::uint16_t port : {At(2).peer_port, moved.peer_port, At(2).peer_port}) {
    nodes()[2].options.peer_port = port;
    nodes().Restart(2);
    ASSERT_TRUE(nodes().Reaches(2, 1) && nodes().Reaches(1, 2)) << port;
  }
}

TEST_P(ChangingPeersTest, TheFirstAddressWinsOnceSomebodyListensThere) {
  PeerAddress moved = At(2);
  moved.peer_port = testing::FreePort();
  first().SetPeers({moved, At(2)});
  ASSERT_TRUE(nodes().Reaches(2, 1) && nodes().Reaches(1, 2));
  PeerNetworkOptions options = nodes()[2].options;
  options.peer_port = moved.peer_port;
  const auto successor = PeerNetwork::Open(options).value();
  EXPECT_TRUE(nodes().RunUntil([&] {
    nodes().Send(1, 2, 1);
    successor->Poll();
    successor->Tick();
    return successor->Next().has_value();
  }));
}

TEST_P(ChangingPeersTest, AnAddressThatLeadsToAnotherNodeIsPassedOver) {
  PeerAddress wrong = At(2);
  wrong.peer_port = At(3).peer_port;
  first().SetPeers({wrong, At(3), At(2)});
  for (int round = 0; round < 20; ++round) {
    ASSERT_TRUE(nodes().Reaches(1, 2));
  }
  EXPECT_TRUE(nodes()[3].messages.empty());
}

TEST_P(ChangingPeersTest, ARemovedNodeIsRefusedAndToldAlsoAfterItsRestart) {
  ASSERT_TRUE(nodes().Reaches(3, 1));
  first().SetPeers({At(2)}, {{At(3), nodes()[3].options.incarnation, 42}});
  nodes()[1].messages.clear();
  EXPECT_EQ(KnockUntilTold(), 42U);
  nodes().Restart(3);
  EXPECT_EQ(KnockUntilTold(), 42U);
  EXPECT_TRUE(nodes()[1].messages.empty());
  EXPECT_FALSE(nodes()[3].peers->TakeReplaced());
  EXPECT_TRUE(std::ranges::any_of(nodes()[1].warnings, [](const std::string& line) {
    return line.starts_with("node 3 at 127.0.0.1 was removed at slot 42");
  }));
}

TEST_P(ChangingPeersTest, ANodeThatWasJustRemovedIsToldWithoutAWarning) {
  const std::vector<PeerAddress> known = nodes()[2].options.peers;
  nodes()[2].peers->SetPeers({known.at(0)}, {{known.at(1), nodes()[3].options.incarnation, 42}});
  EXPECT_TRUE(nodes().RunUntil([&] {
    nodes().Send(3, 2, 1);
    return nodes()[3].peers->TakeRemoved() == 42;
  }));
  EXPECT_TRUE(std::ranges::none_of(nodes()[2].warnings, [](const std::string& line) {
    return line.find("still runs") != std::string::npos;
  }));
}

TEST_P(ChangingPeersTest, ARemovedLearnerIsToldToo) {
  first().SetPeers({At(2)}, {{At(3), 0, 7}});
  EXPECT_EQ(KnockUntilTold(), 7U);
}

TEST_P(ChangingPeersTest, AnIdThatIsUsedAgainIsRefusedOnlyInItsOldIncarnation) {
  first().SetPeers({At(2), At(3)}, {{At(3), nodes()[3].options.incarnation, 42}});
  EXPECT_EQ(KnockUntilTold(), 42U);
  EXPECT_TRUE(nodes()[1].messages.empty());
  ++nodes()[3].options.incarnation;
  nodes().Restart(3);
  EXPECT_TRUE(nodes().Reaches(3, 1));
}

}  // namespace
}  // namespace cairn::net
