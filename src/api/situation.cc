#include "api/situation.h"

#include <set>

namespace cairn::api {
namespace {

std::string Names(const std::vector<NodeId>& nodes) {
  std::string names = nodes.size() == 1 ? "node " : "nodes ";
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    names += (i == 0 ? "" : i + 1 == nodes.size() ? " and " : ", ") + std::to_string(nodes[i]);
  }
  return names;
}

std::string AndFull(const Situation& situation) {
  return situation.full.nodes.empty() ? "" : "; " + Describe(situation.full);
}

std::string DescribeForming(const Situation& situation) {
  // A member whose directory was deleted can't distinguish its restart from a first start.
  if (situation.connected < QuorumOf(situation.nodes)) {
    return "node " + std::to_string(situation.node) +
           " has no blocks, and hears too few nodes to know whether the cluster exists; forming a "
           "new one needs all nodes; it waits for " +
           Names(situation.missing) + AndFull(situation);
  }
  return "the cluster is forming: at the first start all nodes must be up once; " +
         (situation.missing.empty() ? std::string("all are up")
                                    : "it waits for " + Names(situation.missing)) +
         AndFull(situation);
}

std::string DescribeRemoved(const Situation& situation) {
  return "node " + std::to_string(situation.node) + " was removed from the cluster at slot " +
         std::to_string(situation.removed) +
         ": ask another node. It may be switched off once `cairn member list` shows no open "
         "change. To bring it back, add it again and start it with an empty data directory";
}

std::string DescribeNotHeeded(const std::string& node) {
  return "the chain has replaced " + node +
         " as it is in this data directory (by `cairn recover`, or because it had lost its disk): "
         "the other nodes report this and ignore it. Unless the cluster was recovered, it starts "
         "over as soon as the directory that replaced it is silent. Otherwise stop it, move its "
         "data directory away, and start it with the one that the chain knows, or with an empty "
         "one";
}

std::string DescribeReplaced(const Situation& situation) {
  const std::string replaced = "node " + std::to_string(situation.node) + " lost its data, and ";
  const std::size_t voters = situation.connected - situation.forgetful.size() - 1;
  if (situation.other != 0 || voters >= QuorumOf(situation.nodes)) {
    return replaced + "regains its vote after it has caught up" + AndFull(situation);
  }
  return "no majority: " + replaced + "can't vote until " +
         std::to_string(QuorumOf(situation.nodes)) + " intact nodes are up; it reaches " +
         std::to_string(voters) +
         ". Start any node that is down. If too few have kept their data, see `cairn help recover`";
}

std::string DescribeMajorityForgot(const Situation& situation) {
  const bool one = situation.forgetful.size() == 1;
  return "no majority that knows the chain: " + Names(situation.forgetful) +
         (one ? " has lost its data" : " have lost their data") + " and can't vote; " +
         std::to_string(situation.connected - situation.forgetful.size()) + " of " +
         std::to_string(situation.nodes) + " remain and " +
         std::to_string(QuorumOf(situation.nodes)) +
         " are needed. If more nodes can't be brought back with their data, stop all nodes and run "
         "`cairn recover` on the directories that are left";
}

}  // namespace

std::string Describe(const FullDisks& full) {
  const bool one = full.nodes.size() == 1;
  std::string words = (one ? "the disk of " : "the disks of ") + Names(full.nodes) +
                      (one ? " is full" : " are full");
  switch (full.effect) {
    case FullDisks::Effect::kNoWrites:
      return words + ": writes are refused until space is freed";
    case FullDisks::Effect::kReadsOnly:
      return words + ": reads continue, writes are refused until space is freed";
    case FullDisks::Effect::kStuck:
      break;
  }
  return words +
         " and can't take the blocks that were in flight when the leader changed: reads and writes "
         "are refused until space is freed; `cairn get --stale` reads what a node has";
}

std::set<NodeId> StuckLinks::Peers() const {
  std::set<NodeId> peers(senders.begin(), senders.end());
  peers.insert(receivers.begin(), receivers.end());
  return peers;
}

std::string Describe(const StuckLinks& links) {
  std::string text;
  const auto add = [&text](const std::vector<NodeId>& from, const std::vector<NodeId>& to) {
    if (!from.empty() && !to.empty()) {
      text += (text.empty() ? "blocks from " : ", and blocks from ") + Names(from) +
              " do not arrive at " + Names(to);
    }
  };
  add({links.node}, links.receivers);
  add(links.senders, {links.node});
  return text.empty() ? text
                      : text +
                            ", although heartbeats do: check the MTU and the firewalls between "
                            "these nodes";
}

std::string Describe(const Situation& situation) {
  using Kind = Situation::Kind;
  const std::string node = "node " + std::to_string(situation.node);
  const std::string other = "node " + std::to_string(situation.other);
  switch (situation.kind) {
    case Kind::kTooOld:
      return "the release of " + node + " is too old: the cluster was upgraded to version " +
             std::to_string(situation.needed) + ", and it supports versions up to " +
             std::to_string(situation.speaks) +
             ". It accepts no more blocks, and its data is intact. Start it with a newer release";
    case Kind::kRemoved:
      return DescribeRemoved(situation);
    case Kind::kJoining:
      return node +
             " joins the cluster: it learns the chain, and has no vote before it has caught up";
    case Kind::kInstalling:
      return node +
             " lacks blocks that the other nodes have pruned: it fetches their checkpoint, and "
             "then "
             "restarts from it";
    case Kind::kLostChain:
      return node + " was a member, but has lost the chain: it waits for a copy from another node";
    case Kind::kOtherEra:
      return "no majority: " + node + " and " + other +
             " are of different eras, so they refuse each other. One of them runs on a data "
             "directory from before `cairn restore` or `cairn recover`. Stop that one, move its "
             "directory away, and start it with the one that the command made, or with an empty "
             "one";
    case Kind::kNotHeeded:
      return DescribeNotHeeded(node);
    case Kind::kDoubted:
      return other + " says that it remembers more of " + node +
             " than there is in its data directory: it asks again, and does not vote until that is "
             "settled";
    case Kind::kReplaced:
      return DescribeReplaced(situation);
    case Kind::kEmpty:
      return node + " has no blocks, but the cluster exists: it learns the chain from its peers" +
             AndFull(situation);
    case Kind::kBlockOneOpen:
      return node +
             " has block 1 and does not know yet whether it is decided: it asks the other nodes" +
             (situation.missing.empty() ? "" : ", and does not hear " + Names(situation.missing));
    case Kind::kForming:
      return DescribeForming(situation);
    case Kind::kNoMajority:
      return "no majority: only " + std::to_string(situation.connected) + " of " +
             std::to_string(situation.nodes) +
             (situation.connected == 1 ? " nodes is" : " nodes are") + " reachable, and " +
             std::to_string(QuorumOf(situation.nodes)) + " are needed";
    case Kind::kMajorityForgot:
      return DescribeMajorityForgot(situation);
    case Kind::kNoBallotLeft:
      return node +
             " has promised the highest possible ballot because of a false message, so it can no "
             "longer vote. Stop it, move its data directory away and start it with an empty one; "
             "if a majority is affected, stop all nodes and run `cairn recover`";
    case Kind::kLeaderOutOfReach:
      return node + " lost contact with the leader";
    case Kind::kHung:
      return node + " waits for RocksDB to write a table file: check its disk";
    case Kind::kStuckLinks:
      return Describe(situation.stuck);
    case Kind::kNoLeader:
      return "no leader at the moment: " + node + " hears none, and an election needs a majority" +
             AndFull(situation);
    case Kind::kLed:
      break;
  }
  return other + " leads" + AndFull(situation);
}

NodeId PeerOf(const Situation& situation) {
  using Kind = Situation::Kind;
  const Kind kind = situation.kind;
  std::set<NodeId> nodes;
  if (kind == Kind::kLed || kind == Kind::kOtherEra || kind == Kind::kDoubted) {
    nodes.insert(situation.other);
  } else if (kind == Kind::kForming || kind == Kind::kBlockOneOpen) {
    nodes.insert(OnlyNode(situation.missing));
  } else if (kind == Kind::kMajorityForgot) {
    nodes.insert(OnlyNode(situation.forgetful));
  } else if (kind == Kind::kStuckLinks) {
    nodes = situation.stuck.Peers();
  }
  if (kind == Kind::kLed || kind == Kind::kForming || kind == Kind::kNoLeader ||
      kind == Kind::kEmpty || kind == Kind::kReplaced) {
    nodes.insert(OnlyNode(situation.full.nodes));
  }
  nodes.erase(0);
  nodes.erase(situation.node);
  return OnlyNode(nodes);
}

std::string Describe(const LostProofs& lost) {
  const std::size_t all = lost.same.size() + lost.other.size() + lost.silent.size();
  std::string words = std::string(kNoProofs) + "a receipt needs " + std::to_string(QuorumOf(all)) +
                      " of the " + std::to_string(all) + " keys that verifiers know, and ";
  if (lost.other.empty()) {
    words += Names(lost.silent) + (lost.silent.size() == 1 ? " is silent. " : " are silent. ");
  } else {
    words += Names(lost.other) +
             (lost.other.size() == 1 ? " has another key" : " have other keys") + " now. ";
  }
  if (lost.same.size() + lost.silent.size() >= QuorumOf(all)) {
    words += "Start " + Names(lost.silent) + ", if the disk is still there. If not, ";
  } else {
    words += "The data is intact, and old receipts stay valid. ";
  }
  return words + "`cairn key recover` restores proofs, and they will show the recovery";
}

}  // namespace cairn::api
