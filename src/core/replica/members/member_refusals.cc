#include "core/replica/members/member_refusals.h"

#include <algorithm>
#include <array>

#include "base/text/text.h"
#include "core/paxos/quorum.h"

namespace cairn::replica {
namespace {

using api::ChangeRefusal;

api::Answer RefusedChange(ChangeRefusal refusal, const std::string& reason) {
  api::Answer answer;
  const bool is_temporary =
      refusal >= ChangeRefusal::kChangeInProgress && refusal <= ChangeRefusal::kBehind;
  answer.code = is_temporary ? Code::kUnavailable : Code::kUsage;
  answer.message = reason + "; nothing was changed";
  answer.refusal = refusal;
  return answer;
}

std::string FormatMemberName(NodeId node) { return "node " + std::to_string(node); }

std::string FormatMemberCommand(const char* subcommand, NodeId node) {
  return std::string("`cairn member ") + subcommand + " " + std::to_string(node) + "`";
}

std::array<std::uint16_t, 4> PortsOfMember(const MemberAddress& address) {
  return {address.client_port, address.peer_port, address.http_port, address.etcd_port};
}

/// Returns a port that both addresses use on the same host, or 0 if there is none.
std::uint16_t SharedPort(const MemberAddress& first, const MemberAddress& second) {
  for (const std::uint16_t port : PortsOfMember(first)) {
    if (port != 0 && first.host == second.host &&
        std::ranges::count(PortsOfMember(second), port) > 0) {
      return port;
    }
  }
  return 0;
}

/// Clients must be able to write the host into a cluster file and dial it.
bool IsDialable(const MemberAddress& address) {
  const auto is_plain = [](char c) { return c > ' ' && c < 0x7f && c != '"' && c != '\\'; };
  const auto is_duplicate = [&](std::uint16_t port) {
    return port != 0 && std::ranges::count(PortsOfMember(address), port) > 1;
  };
  return !address.host.empty() && address.host.size() <= kMaxHostBytes &&
         std::ranges::all_of(address.host, is_plain) && address.client_port != 0 &&
         address.peer_port != 0 && std::ranges::none_of(PortsOfMember(address), is_duplicate);
}

/// Whether a retransmission or an earlier run of the same command may have created the entry. No
/// call has added a node of the first table.
bool MatchesCall(const Member& member, const api::ManageCall& call) {
  return member.address == call.address && (member.role == MemberRole::kLearner) == call.learner &&
         (!member.is_voter() || member.added_slot != 0);
}

}  // namespace

std::string ClientAddressOf(const MemberAddress& address) {
  return address.host + ":" + std::to_string(address.client_port);
}

std::optional<api::Answer> ValidateAdd(const Members& table, const api::ManageCall& call) {
  const Member* const member = table.Find(call.node);
  if (member != nullptr && MatchesCall(*member, call)) {
    return std::nullopt;
  }
  if (table.IsReserved(call.node) && call.address.key != LinkKey{} &&
      member->address.host == call.address.host &&
      member->address.peer_port == call.address.peer_port) {
    return ValidateAddress(table, call);
  }
  if (member != nullptr) {
    const bool promotes = member->role == MemberRole::kLearner && member->address == call.address;
    const std::string next =
        promotes ? FormatMemberCommand("promote", call.node) + " gives it a vote"
        : table.entries.size() == kMaxNodes
            ? "all 9 ids are, and a cluster has no more nodes: remove one first"
            : "take a free id, or give that node the file's address and key with " +
                  FormatMemberCommand("update", call.node);
    return RefusedChange(ChangeRefusal::kIdInUse,
                         "the id " + std::to_string(call.node) + " is in use, by the " +
                             std::string(MemberRoleName(member->role)) +
                             (member->role == MemberRole::kJoining ? " node at " : " at ") +
                             ClientAddressOf(member->address) + "; " + next);
  }
  if (const FormerMember* const removal = table.FindRemoval(call.node);
      removal != nullptr && call.slot != 0 && removal->end_slot > call.slot) {
    return RefusedChange(
        ChangeRefusal::kNoSuchMember,
        FormatMemberName(call.node) + " was removed at slot " + std::to_string(removal->end_slot) +
            ", after this command began: repeat the command if it is to come back");
  }
  if (call.node == 0 || call.node > kMaxNodes) {
    return RefusedChange(
        ChangeRefusal::kTooManyMembers,
        std::string("a cluster has at most 9 nodes, with the ids 1 to 9: ") +
            (table.entries.size() == kMaxNodes ? "remove one first" : "take a free one of these"));
  }
  const auto has_key = [&](const Member& each) {
    return each.address.key != LinkKey{} || table.IsReserved(each.id);
  };
  if (call.address.key == LinkKey{} && !call.reserves &&
      std::ranges::all_of(table.entries, has_key)) {
    return RefusedChange(ChangeRefusal::kBadAddress,
                         "all members have keys, and " + FormatMemberName(call.node) +
                             " has none: give it one in the cluster file");
  }
  return ValidateAddress(table, call);
}

std::optional<api::Answer> ValidateAddress(const Members& table, const api::ManageCall& call) {
  const MemberAddress& address = call.address;
  if (!IsDialable(address)) {
    return RefusedChange(ChangeRefusal::kBadAddress,
                         FormatMemberName(call.node) +
                             " needs a host's name or address, a client port and a peer port, and "
                             "no port twice: correct its entry in the cluster file");
  }
  if (const Status named = CheckMemberName(address.name, call.node);
      !address.name.empty() && !named.ok()) {
    return RefusedChange(ChangeRefusal::kBadAddress, named.message());
  }
  if (address.key != LinkKey{} && table.IsRetiredKey(address.key)) {
    return RefusedChange(ChangeRefusal::kAddressInUse,
                         "the chain has retired this key of " + FormatMemberName(call.node) +
                             ": compare the cluster file with `cairn member list --toml`, or make "
                             "a new key with `cairn keys new`");
  }
  for (const Member& other : table.entries) {
    if (other.id == call.node) {
      continue;
    }
    if (const std::uint16_t port = SharedPort(address, other.address); port != 0) {
      return RefusedChange(ChangeRefusal::kAddressInUse,
                           "the address " + address.host + ":" + std::to_string(port) +
                               " is in use, by " + FormatMemberName(other.id) + ": give " +
                               FormatMemberName(call.node) + " another one, or move or remove " +
                               FormatMemberName(other.id) + " first");
    }
    if (address.name == other.name()) {
      return RefusedChange(ChangeRefusal::kAddressInUse,
                           "the name is in use, by " + FormatMemberName(other.id) + ": give " +
                               FormatMemberName(call.node) + " another name");
    }
    if (address.key != LinkKey{} && address.key == other.address.key) {
      return RefusedChange(ChangeRefusal::kAddressInUse,
                           "the key is in use, by " + FormatMemberName(other.id) + ": give " +
                               FormatMemberName(call.node) + " a key of its own");
    }
  }
  return std::nullopt;
}

api::Answer RefuseUnknown(NodeId node) {
  return RefusedChange(
      ChangeRefusal::kNoSuchMember,
      "the cluster has no " + FormatMemberName(node) + ": `cairn member list` shows the members");
}

api::Answer RefuseNewerMember(const Member& member) {
  return RefusedChange(
      ChangeRefusal::kNoSuchMember,
      FormatMemberName(member.id) + " was added at slot " + std::to_string(member.added_slot) +
          ", after this command began: look at `cairn member list`, and repeat the "
          "command if it means this node");
}

api::Answer RefuseLastVoter(NodeId node) {
  return RefusedChange(ChangeRefusal::kLastVoter,
                       FormatMemberName(node) +
                           " is the last voter: add another node first, and wait until it votes");
}

api::Answer RefuseSecondChange(Slot open_slot, const std::string& awaited) {
  return RefusedChange(ChangeRefusal::kChangeInProgress,
                       "members change one at a time, and the change of slot " +
                           std::to_string(open_slot) + " is not done: it waits for " + awaited +
                           ". Try again when `cairn member list` shows no open change");
}

api::Answer RefuseBehind(NodeId node, bool is_connected) {
  return RefusedChange(
      ChangeRefusal::kBehind,
      FormatMemberName(node) + (is_connected
                                    ? " is still catching up: try again when it has"
                                    : " is not connected to the leader: start it, and try again"));
}

api::Answer RefuseBeforeReadmission(NodeId node) {
  return RefusedChange(ChangeRefusal::kReadmissionPending,
                       FormatMemberName(node) +
                           " has lost its data directory and has no vote until it is readmitted: "
                           "wait for that, or remove that node first");
}

api::Answer RefuseWithoutQuorum(NodeId node, const Members& after,
                                const std::vector<NodeId>& absent) {
  std::string names;
  for (const NodeId each : absent) {
    names += (names.empty() ? "" : ", ") + FormatMemberName(each);
  }
  return RefusedChange(ChangeRefusal::kNoQuorumLeft,
                       "without " + FormatMemberName(node) + " the cluster would have no quorum: " +
                           std::to_string(after.CountVoters() - absent.size()) +
                           " of the remaining " + std::to_string(after.CountVoters()) +
                           " voters would be connected, and " +
                           std::to_string(paxos::QuorumSize(after)) +
                           " would be needed. First start or remove " + names);
}

api::Answer RefuseUnconfirmedMove(NodeId node, NodeId leader) {
  return RefusedChange(ChangeRefusal::kNoQuorumLeft,
                       "the majority needs " + FormatMemberName(node) +
                           ", and a wrong address or key would cut it off. The cluster file of the "
                           "leader, " +
                           FormatMemberName(leader) +
                           ", does not confirm the new entry: give the file to all nodes, run "
                           "`cairn keys reload`, and restart " +
                           FormatMemberName(node) + " with it first");
}

api::Answer RefuseWithoutProofs() {
  return RefusedChange(
      ChangeRefusal::kChangeInProgress,
      "too few nodes have the keys that verifiers know, so no change of the voters "
      "could be proved: see `cairn status`, and run `cairn key recover` if the keys are gone");
}

api::Answer RefuseWithoutClusterKey(NodeId node, const std::vector<NodeId>& voters) {
  return RefusedChange(ChangeRefusal::kNoClusterKey,
                       FormatMemberName(node) + " gets no vote while the cluster file of " +
                           text::NodesText(voters) +
                           " lacks the cluster key, because a voter that loses its disk could form "
                           "a second cluster: " +
                           std::string(api::kClusterKeyAdvice));
}

}  // namespace cairn::replica
