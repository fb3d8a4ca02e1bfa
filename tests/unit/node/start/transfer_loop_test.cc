#include "node/start/transfer_loop.h"

#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <thread>

#include "core/replica/transfer/startup_transfer.h"
#include "node/node_options.h"
#include "tests/unit/base/common/contains.h"
#include "tests/unit/node/fixture.h"
#include "tests/unit/storage/chains.h"
#include "tests/unit/storage/ledger_editor.h"

namespace cairn::start {
namespace {

constexpr Slot kNewest = 10;

/// Node 2, which has the whole chain. It answers when it has got the blocks 1 and 2 itself.
class Peer {
 public:
  Peer(const config::Cluster& cluster, std::vector<BlockPtr> chain) : chain_(std::move(chain)) {
    storage::Identity identity;
    identity.cluster = chain_[0]->hash;
    identity.cluster_name = cluster.name;
    identity.node = 2;
    identity.incarnation = 22;
    auto network = net::PeerNetwork::Open(node::MakePeerOptions(cluster, identity));
    EXPECT_TRUE(network.ok()) << network.status().message();
    network_ = std::move(network).value();
  }

  void Turn() {
    const std::array<net::Port*, 1> ports = {network_.get()};
    net::WaitFor(ports, 0, {});
    while (const auto message = network_->Next()) {
      if (const auto* fetch = std::get_if<paxos::Fetch>(&message->message)) {
        asked_ = *fetch;
      } else if (const auto* blocks = std::get_if<paxos::Blocks>(&message->message)) {
        served = blocks->blocks.size();
      }
    }
    if (served == 0) {
      Say(paxos::Fetch{1, 2});
    } else if (asked_) {
      const auto first = chain_.begin() + static_cast<std::ptrdiff_t>(asked_->from);
      const auto end = chain_.begin() + static_cast<std::ptrdiff_t>(asked_->last + 1);
      Say(paxos::Blocks{{first, end}, kNewest, true});
      asked_.reset();
    }
  }

  std::size_t served = 0;  ///< Blocks that node 1 has sent.

 private:
  void Say(replica::Message message) {
    network_->Send({1, std::move(message)}, replica::Stamp{22, 1, 1}, replica::SeenStamp{});
  }

  std::vector<BlockPtr> chain_;
  std::unique_ptr<net::PeerNetwork> network_;
  std::optional<paxos::Fetch> asked_;
};

/// Node 1 of a cluster, of whose ten blocks its disk has lost those of slots 3 to 5.
struct Torn {
  explicit Torn(NodeId nodes) : cluster(node::testing::MakeCluster(dir, nodes)) {
    {
      node::testing::ChainMaker maker(path, cluster);
      maker.PutUpTo(kNewest);
      chain = maker.chain();
      maker.Write(kNewest);
    }
    {
      storage::LedgerEditor editor(path);
      for (Slot slot = 3; slot <= 5; ++slot) {
        editor.Delete(storage::BlockKey(slot));
      }
      editor.Put(storage::HolesKey(), storage::EncodeHoles({{3, 5, chain[5]->hash}}));
    }
    auto opened = storage::DataDirectory::Open(path, chain[0]->hash, cluster.name, 1);
    EXPECT_TRUE(opened.ok()) << opened.status().message();
    directory.emplace(std::move(opened).value());
    storage::Ledger::Options options = storage::Ours();
    options.incarnation = directory->identity().incarnation;
    auto made = storage::Ledger::Open(path, chain[0], options);
    EXPECT_TRUE(made.ok()) << made.status().message();
    ledger = std::move(made).value();
  }

  /// `beside` runs again and again on a thread of its own meanwhile.
  Status Fetch(Slot needed, const std::function<void()>& beside = [] {}) {
    std::atomic<bool> over = false;
    std::thread others([&] {
      while (!over) {
        beside();
      }
    });
    const auto say = [this](const std::string& line) { said += line + "\n"; };
    std::set<NodeId> senders;
    Status status = RunTransfer({needed}, cluster, {}, *directory, ledger.get(), say, &senders);
    over = true;
    others.join();
    return status;
  }

  storage::TempDirectory dir;
  std::string path = dir.Sub("node1");
  config::Cluster cluster;
  std::vector<BlockPtr> chain;
  std::optional<storage::DataDirectory> directory;
  std::unique_ptr<storage::Ledger> ledger;
  std::string said;
};

TEST(TransferLoopTest, WhatTheReplayNeedsIsFetchedAndOthersAreServedMeanwhile) {
  Torn torn(2);
  Peer peer(torn.cluster, torn.chain);
  const Status fetched = torn.Fetch(5, [&] { peer.Turn(); });
  EXPECT_TRUE(fetched.ok()) << fetched.message();
  EXPECT_TRUE(torn.ledger->holes().empty());
  EXPECT_EQ(torn.ledger->Check(0, kNewest, torn.ledger->tip_hash()).blocks, kNewest + 1);
  EXPECT_EQ(peer.served, 2U);
  EXPECT_TRUE(Contains(torn.said, "are lost and needed for the state")) << torn.said;
  EXPECT_TRUE(Contains(torn.said, "the blocks that were lost are back")) << torn.said;
}

TEST(TransferLoopTest, AHoleBelowWhatIsNeededIsLeftToTheRunningNode) {
  Torn torn(2);
  EXPECT_TRUE(replica::StartupTransfer::LacksBlocks(torn.ledger->holes(), 5));
  EXPECT_FALSE(replica::StartupTransfer::LacksBlocks(torn.ledger->holes(), 6));
}

TEST(TransferLoopTest, WithoutAnotherNodeItSaysWhatAPersonCanPutBack) {
  Torn torn(1);
  const Status alone = torn.Fetch(5);
  EXPECT_EQ(alone.code(), Code::kIntegrity);
  EXPECT_TRUE(Contains(alone, "slots 3 to 5 of ")) << alone.message();
  EXPECT_TRUE(Contains(alone, "restore a copy")) << alone.message();
}

TEST(TransferLoopTest, AClientIsToldWhyNothingIsServed) {
  Torn torn(2);
  const config::NodeAddress& address = torn.cluster.nodes[0];
  const auto link = client::ClientLink::Open(address.host, address.client_port, torn.chain[0]->hash,
                                             torn.cluster.name);
  ASSERT_TRUE(link.ok()) << link.status().message();
  ASSERT_TRUE(link.value()->Send({1, api::Read{"key"}}).ok());
  std::optional<api::ClientReply> reply;
  // The peer that has the blocks is silent until then.
  std::optional<Peer> peer;
  const Status fetched = torn.Fetch(5, [&] {
    if (!reply) {
      reply = link.value()->Receive(10);
    } else if (!peer) {
      peer.emplace(torn.cluster, torn.chain);
    } else {
      peer->Turn();
    }
  });
  EXPECT_TRUE(fetched.ok()) << fetched.message();
  ASSERT_TRUE(reply.has_value());
  const auto& answer = std::get<api::Answer>(reply->body);
  EXPECT_EQ(answer.code, Code::kUnavailable);
  EXPECT_TRUE(Contains(answer.message, "is fetching blocks that its disk has lost"))
      << answer.message;
}

}  // namespace
}  // namespace cairn::start
