#pragma once
// Node 1 of a cluster of version 3, with the steps that the tests of pruning share.

#include <gtest/gtest.h>

#include <optional>
#include <utility>
#include <vector>

#include "api/compaction.h"
#include "unit/core/replica/one_node.h"

namespace cairn::replica {

class PruningStage : public ::testing::Test {
 protected:
  static constexpr Hash kRight{{1}};
  static constexpr Hash kWrong{{2}};
  static constexpr RetentionPolicy kUntilCompacted{RetentionPolicy::Kind::kCompacted};

  /// Adds a block to the chain with which the node starts, or which Decide brings.
  Slot Append(Request request) {
    const BlockPtr parent = chain_.back();
    chain_.push_back(chain::Seal(parent->slot() + 1, parent->hash, 2000, {std::move(request)}));
    return chain_.back()->slot();
  }
  /// Starts the node, which has applied the whole chain.
  void Start(OneNode::Made made = {}) {
    made.chain = chain_;
    made.decided = chain_.back()->slot();
    node_.emplace(std::move(made));
    for (const NodeId id : {2U, 3U}) {
      node().Peer(id).speaks = node().Peer(id).version = kThirdVersion;
    }
  }
  void Lead(OneNode::Made made = {}) {
    Start(std::move(made));
    ballot_ = node().Lead();
  }
  void Follow(OneNode::Made made = {}) {
    Start(std::move(made));
    ballot_ = node().Follow(2);
    node().Forget();
  }
  /// The follower gets a block, and then hears that it is decided.
  Slot Decide(Request request) {
    const Slot slot = Append(std::move(request));
    node().Hear(2, paxos::Accept{ballot_, slot - 1, chain_.back()});
    node().Turns();
    for (const NodeId id : {2U, 3U}) {
      node().Peer(id).tip = node().Peer(id).decided = slot;
    }
    node().Pass(10'000);
    return slot;
  }
  /// The leader takes a tick, and its followers accept all.
  void Settle() {
    node().Pass(10'000);
    AcceptAll(node(), ballot_);
  }
  /// An admin calls, and node 2 confirms the leader.
  void Manage(const api::ManageCall& call) {
    node()->Manage(++token_, call, {kAdmin});
    node().Pass(20'000);
    node().Hear(2, paxos::ProbeAck{ballot_, node().Said<paxos::Probe>().back().number});
    node().Turns();
  }
  void Submit(Op op, std::string key, std::string value) {
    ++token_;
    node()->Submit(token_, {7, token_, token_, 0, op, std::move(key), std::move(value)});
    Settle();
  }
  void Compact(Revision revision) { Submit(Op::kCompact, "", api::EncodeCompaction(revision)); }
  /// What a peer says of the pending checkpoint. Without a digest it has lost its file.
  void Vote(NodeId peer, const Hash& digest) {
    node().Peer(peer).checkpoint = retention().pending.slot;
    node().Peer(peer).digest = digest;
  }
  /// The node and node 2 have written the pending checkpoint, and node 3 has failed to.
  void TwoAgree(std::uint64_t bytes = 100) {
    node()->transfer().OnCheckpointTaken({retention().pending.slot, kRight, bytes});
    Vote(2, kRight);
    Vote(3, {});
    Settle();
  }

  OneNode& node() { return node_.value(); }
  const kv::Retention& retention() { return node().machine().retention(); }
  const Request& Newest() { return node()->acceptor().log().tip_block().requests.front(); }
  std::string Waits() { return node()->Report().pruning_waits; }

  static constexpr Author kAdmin{{5}};
  std::vector<BlockPtr> chain_ = {
      paxos::Genesis(),
      chain::Seal(1, paxos::Genesis()->hash, 1000,
                  {MakeFormRequest(paxos::Roster(3)), MakeVersionRequest(kThirdVersion)})};
  std::optional<OneNode> node_;
  Ballot ballot_;
  Token token_ = 0;
};

}  // namespace cairn::replica
