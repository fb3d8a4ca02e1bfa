#include "api/node_condition.h"

#include <set>

namespace cairn::api {
namespace {

std::string FormatNodeList(const std::vector<NodeId>& nodes) {
  std::string names = nodes.size() == 1 ? "node " : "nodes ";
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    names += (i == 0 ? "" : i + 1 == nodes.size() ? " and " : ", ") + std::to_string(nodes[i]);
  }
  return names;
}

std::string FullDisksSuffix(const NodeCondition& condition) {
  return condition.full.nodes.empty() ? "" : "; " + Describe(condition.full);
}

std::string DescribeForming(const NodeCondition& condition) {
  // A member whose directory was deleted can't distinguish its restart from a first start.
  if (condition.connected < QuorumOf(condition.voter_count)) {
    return "node " + std::to_string(condition.node) +
           " has no blocks, and hears too few nodes to know whether the cluster exists; forming a "
           "new one needs all nodes; it waits for " +
           FormatNodeList(condition.missing) + FullDisksSuffix(condition);
  }
  return "the cluster is forming: at the first start all nodes must be up once; " +
         (condition.missing.empty() ? std::string("all are up")
                                    : "it waits for " + FormatNodeList(condition.missing)) +
         FullDisksSuffix(condition);
}

std::string DescribeRemoved(const NodeCondition& condition) {
  return "node " + std::to_string(condition.node) + " was removed from the cluster at slot " +
         std::to_string(condition.removed) +
         ": ask another node. It may be switched off once `cairn member list` shows no open "
         "change. To bring it back, add it again and start it with an empty data directory";
}

std::string DescribeForked(const std::string& node, const std::string& other) {
  return node + " has another chain than " + other +
         ", because one of them runs on an old copy of a data directory. Keep the directories of "
         "both, and start the node whose chain you give up with an empty one";
}

std::string DescribeReportedReplaced(const std::string& node) {
  return "the chain has replaced " + node +
         " as it is in this data directory (by `cairn recover`, or because it had lost its disk): "
         "the other nodes report this and ignore it. Unless the cluster was recovered, it starts "
         "over as soon as the directory that replaced it is silent. Otherwise stop it, move its "
         "data directory away, and start it with the one that the chain knows, or with an empty "
         "one";
}

std::string DescribeReplaced(const NodeCondition& condition) {
  const std::string replaced = "node " + std::to_string(condition.node) + " lost its data, and ";
  const std::size_t voters = condition.connected - condition.lost_data.size() - 1;
  if (condition.other != 0 || voters >= QuorumOf(condition.voter_count)) {
    return replaced + "regains its vote after it has caught up" + FullDisksSuffix(condition);
  }
  return "no majority: " + replaced + "can't vote until " +
         std::to_string(QuorumOf(condition.voter_count)) + " intact nodes are up; it reaches " +
         std::to_string(voters) +
         ". Start any node that is down. If too few have kept their data, see `cairn help recover`";
}

std::string DescribeNoMajority(const NodeCondition& condition) {
  return "no majority: only " + std::to_string(condition.connected) + " of " +
         std::to_string(condition.voter_count) +
         (condition.connected == 1 ? " nodes is" : " nodes are") + " reachable, and " +
         std::to_string(QuorumOf(condition.voter_count)) + " are needed";
}

std::string DescribeMajorityLostData(const NodeCondition& condition) {
  const bool is_singular = condition.lost_data.size() == 1;
  return "no majority that knows the chain: " + FormatNodeList(condition.lost_data) +
         (is_singular ? " has lost its data" : " have lost their data") + " and can't vote; " +
         std::to_string(condition.connected - condition.lost_data.size()) + " of " +
         std::to_string(condition.voter_count) + " remain and " +
         std::to_string(QuorumOf(condition.voter_count)) +
         " are needed. If more nodes can't be brought back with their data, stop all nodes and run "
         "`cairn recover` on the directories that are left";
}

}  // namespace

std::string Describe(const FullDisks& full) {
  const bool is_singular = full.nodes.size() == 1;
  std::string message = (is_singular ? "the disk of " : "the disks of ") +
                        FormatNodeList(full.nodes) + (is_singular ? " is full" : " are full");
  switch (full.effect) {
    case FullDisks::Effect::kNoWrites:
      return message + ": writes are refused until space is freed";
    case FullDisks::Effect::kReadsOnly:
      return message + ": reads continue, writes are refused until space is freed";
    case FullDisks::Effect::kStuck:
      break;
  }
  return message +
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
      text += (text.empty() ? "blocks from " : ", and blocks from ") + FormatNodeList(from) +
              " do not arrive at " + FormatNodeList(to);
    }
  };
  add({links.node}, links.receivers);
  add(links.senders, {links.node});
  return text.empty() ? text
                      : text +
                            ", although heartbeats do: check the MTU and the firewalls between "
                            "these nodes";
}

std::string Describe(const NodeCondition& condition) {
  using Kind = NodeCondition::Kind;
  const std::string node = "node " + std::to_string(condition.node);
  const std::string other = "node " + std::to_string(condition.other);
  switch (condition.kind) {
    case Kind::kReleaseTooOld:
      return "the release of " + node + " is too old: the cluster was upgraded to version " +
             std::to_string(condition.required_version) + ", and it supports versions up to " +
             std::to_string(condition.supported_version) +
             ". It accepts no more blocks, and its data is intact. Start it with a newer release";
    case Kind::kRemoved:
      return DescribeRemoved(condition);
    case Kind::kJoining:
      return node +
             " joins the cluster: it learns the chain, and has no vote before it has caught up";
    case Kind::kInstalling:
      return node +
             " lacks blocks that the other nodes have pruned: it fetches their checkpoint, and "
             "then restarts from it";
    case Kind::kLostChain:
      return node + " was a member, but has lost the chain: it waits for a copy from another node";
    case Kind::kOtherEra:
      return "no majority: " + node + " and " + other +
             " are of different eras, so they refuse each other. One of them runs on a data "
             "directory from before `cairn restore` or `cairn recover`. Stop that one, move its "
             "directory away, and start it with the one that the command made, or with an empty "
             "one";
    case Kind::kForked:
      return DescribeForked(node, other);
    case Kind::kReportedReplaced:
      return DescribeReportedReplaced(node);
    case Kind::kSuspected:
      return other + " says that it remembers more of " + node +
             " than there is in its data directory: it asks again, and does not vote until that is "
             "settled";
    case Kind::kReplaced:
      return DescribeReplaced(condition);
    case Kind::kEmpty:
      return node + " has no blocks, but the cluster exists: it learns the chain from its peers" +
             FullDisksSuffix(condition);
    case Kind::kBlockOneUndecided:
      return node +
             " has block 1 and does not know yet whether it is decided: it asks the other nodes" +
             (condition.missing.empty()
                  ? ""
                  : ", and does not hear " + FormatNodeList(condition.missing));
    case Kind::kForming:
      return DescribeForming(condition);
    case Kind::kNoMajority:
      return DescribeNoMajority(condition);
    case Kind::kMajorityLostData:
      return DescribeMajorityLostData(condition);
    case Kind::kBallotsExhausted:
      return node +
             " has promised the highest possible ballot because of a false message, so it can no "
             "longer vote. Stop it, move its data directory away and start it with an empty one; "
             "if a majority is affected, stop all nodes and run `cairn recover`";
    case Kind::kLeaderUnreachable:
      return node + " lost contact with the leader";
    case Kind::kDiskHung:
      return node + " waits for RocksDB to write a table file: check its disk";
    case Kind::kStuckLinks:
      return Describe(condition.stuck);
    case Kind::kNoLeader:
      return "no leader at the moment: " + node + " hears none, and an election needs a majority" +
             FullDisksSuffix(condition);
    case Kind::kHasLeader:
      break;
  }
  return other + " leads" + FullDisksSuffix(condition);
}

NodeId AffectedPeer(const NodeCondition& condition) {
  using Kind = NodeCondition::Kind;
  const Kind kind = condition.kind;
  std::set<NodeId> nodes;
  if (kind == Kind::kHasLeader || kind == Kind::kOtherEra || kind == Kind::kForked ||
      kind == Kind::kSuspected) {
    nodes.insert(condition.other);
  } else if (kind == Kind::kForming || kind == Kind::kBlockOneUndecided) {
    nodes.insert(OnlyNode(condition.missing));
  } else if (kind == Kind::kMajorityLostData) {
    nodes.insert(OnlyNode(condition.lost_data));
  } else if (kind == Kind::kStuckLinks) {
    nodes = condition.stuck.Peers();
  }
  if (kind == Kind::kHasLeader || kind == Kind::kForming || kind == Kind::kNoLeader ||
      kind == Kind::kEmpty || kind == Kind::kReplaced) {
    nodes.insert(OnlyNode(condition.full.nodes));
  }
  nodes.erase(0);
  nodes.erase(condition.node);
  return OnlyNode(nodes);
}

std::string Describe(const LostProofs& lost) {
  const std::size_t signer_count =
      lost.same_key.size() + lost.other_key.size() + lost.unknown_key.size();
  std::string message = std::string(kNoProofsPrefix) + "a receipt needs " +
                        std::to_string(QuorumOf(signer_count)) + " of the " +
                        std::to_string(signer_count) + " keys that verifiers know, and ";
  if (lost.other_key.empty()) {
    message += FormatNodeList(lost.unknown_key) +
               (lost.unknown_key.size() == 1 ? " is silent. " : " are silent. ");
  } else {
    message += FormatNodeList(lost.other_key) +
               (lost.other_key.size() == 1 ? " has another key" : " have other keys") + " now. ";
  }
  if (lost.same_key.size() + lost.unknown_key.size() >= QuorumOf(signer_count)) {
    message +=
        "Start " + FormatNodeList(lost.unknown_key) + ", if the disk is still there. If not, ";
  } else {
    message += "The data is intact, and old receipts stay valid. ";
  }
  return message + "`cairn key recover` restores proofs, and they will show the recovery";
}

}  // namespace cairn::api
