#include "cli/render/members_text.h"

#include <map>
#include <utility>

#include "api/json/members_json.h"
#include "base/common/printable.h"
#include "base/text/text.h"
#include "cli/render/table.h"
#include "health/summary.h"

namespace cairn::cli {
namespace {

std::string ClientAddressText(const MemberAddress& address) {
  return address.host.empty()
             ? "-"
             : Printable(address.host, kMaxHostBytes) + ":" + std::to_string(address.client_port);
}

std::string MemberStateText(const client::MemberState& state, NodeId leader) {
  return !state.connected                                    ? "not connected"
         : state.member.id == leader                         ? "leads"
         : state.member.is_voter() && !state.is_active_voter ? "connected, without its vote"
                                                             : "connected";
}

TableRow MemberRow(const client::MemberState& state, NodeId leader, bool is_reserved) {
  const Member& member = state.member;
  return {std::to_string(member.id) +
              (member.address.name.empty() ? "" : " " + Printable(member.address.name)),
          std::string(MemberRoleName(member.role)),
          ClientAddressText(member.address),
          member.address.peer_port == 0 ? "-" : std::to_string(member.address.peer_port),
          state.supported_version == 0 ? "-" : std::to_string(state.supported_version),
          state.decided ? text::CountText(state.behind) : "-",
          is_reserved ? "needs a key: cairn member add " + std::to_string(member.id)
                      : MemberStateText(state, leader)};
}

}  // namespace

std::string MemberChangeLine(const client::MembershipView& membership) {
  const std::string waits =
      membership.waiting_for.empty() ? "" : " waits for " + membership.waiting_for;
  if (!membership.table.change_pending) {
    return waits.empty() ? "" : "the next change of the voters" + waits + "\n";
  }
  const FormerMember* const leaving = membership.table.LeavingVoter();
  return "the change of slot " + text::CountText(membership.table.voters_changed_slot) +
         " is open" + (waits.empty() ? "" : ": it" + waits) +
         (leaving == nullptr
              ? ""
              : "; node " + std::to_string(leaving->member.id) + " must keep running") +
         "\n";
}

std::string MembershipText(const client::MembershipView& membership) {
  std::vector<TableRow> rows = {
      {"node", "role", "address", "peer port", "version", "behind", "state"}};
  for (const client::MemberState& state : membership.members) {
    rows.push_back(
        MemberRow(state, membership.leader, membership.table.IsReserved(state.member.id)));
  }
  return TableText(rows) + MemberChangeLine(membership) +
         (membership.leader == 0 &&
                  membership.CountActiveVoters() >= QuorumOf(membership.table.CountVoters())
              ? "no node leads, so the state of the links is not known"
              : health::FaultToleranceText(membership)) +
         "\n";
}

text::Json MembershipJson(const client::MembershipView& membership) {
  text::Json json = {
      {"members", nullptr}, {"open_change", nullptr}, {"waits", nullptr}, {"bears", nullptr}};
  if (!membership.is_known) {
    return json;
  }
  json["members"] = text::Json::array();
  for (const client::MemberState& state : membership.members) {
    text::Json entry = json::MemberJson(state.member);
    entry["connected"] = state.connected;
    entry["decided"] = state.decided ? text::Json(*state.decided) : text::Json(nullptr);
    entry["behind"] = state.decided ? text::Json(state.behind) : text::Json(nullptr);
    entry["speaks"] =
        state.supported_version == 0 ? text::Json(nullptr) : text::Json(state.supported_version);
    json["members"].push_back(std::move(entry));
  }
  if (membership.table.change_pending) {
    json["open_change"] = membership.table.voters_changed_slot;
  }
  if (!membership.waiting_for.empty()) {
    json["waits"] = membership.waiting_for;
  }
  json["bears"] = membership.CountTolerableFailures();
  return json;
}

std::string DifferenceLines(const std::vector<client::NodeReport>& reports) {
  std::map<std::string, std::vector<NodeId>> nodes_by_message;
  for (const client::NodeReport& node : reports) {
    if (!node.report) {
      continue;
    }
    for (const std::string& message : node.report->differences) {
      nodes_by_message[message].push_back(node.node);
    }
  }
  std::string lines;
  for (const auto& [message, nodes] : nodes_by_message) {
    lines += text::NodesText(nodes) + ": " + message + "\n";
  }
  return lines;
}

std::string NonMemberLines(const std::vector<client::NodeReport>& others, const Members& table) {
  std::string lines;
  for (const client::NodeReport& node : others) {
    const FormerMember* const removal = table.FindRemoval(node.node);
    lines += "node " + std::to_string(node.node) + " is running, but " +
             (removal == nullptr
                  ? "is not a member"
                  : "was removed at slot " + text::CountText(removal->end_slot) +
                        (removal == table.LeavingVoter() ? "" : ": it may be switched off")) +
             "\n";
  }
  return lines;
}

std::string MembersRecordText(const MembersRecord& record) {
  std::string line = "members:";
  const char* separator = " ";
  for (const Member& member : record.entries) {
    line += separator + ("node " + std::to_string(member.id)) + " (" +
            std::string(MemberRoleName(member.role)) + ") at " + ClientAddressText(member.address);
    separator = ", ";
  }
  return line;
}

}  // namespace cairn::cli
