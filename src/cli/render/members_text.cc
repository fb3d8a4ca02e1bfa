#include "cli/render/members_text.h"

#include <map>
#include <utility>

#include "api/json/members_json.h"
#include "base/common/printable.h"
#include "base/text/text.h"
#include "cli/render/table.h"

namespace cairn::cli {
namespace {

std::string ClientPlaceText(const MemberAddress& address) {
  return address.host.empty()
             ? "-"
             : Printable(address.host, kMaxHostBytes) + ":" + std::to_string(address.client_port);
}

std::string MemberStateText(const client::MemberState& state, NodeId leader) {
  return !state.connected                        ? "not connected"
         : state.member.id == leader             ? "leads"
         : state.member.votes() && !state.counts ? "connected, without its vote"
                                                 : "connected";
}

TableRow MemberRow(const client::MemberState& state, NodeId leader) {
  const Member& member = state.member;
  return {std::to_string(member.id),
          std::string(NameOfRole(member.role)),
          ClientPlaceText(member.address),
          member.address.peer_port == 0 ? "-" : std::to_string(member.address.peer_port),
          state.speaks == 0 ? "-" : std::to_string(state.speaks),
          state.decided ? text::CountText(state.behind) : "-",
          MemberStateText(state, leader)};
}

std::string FailuresText(std::size_t count, const std::string& kind) {
  return (count == 0 ? "no" : std::to_string(count)) + kind + (count > 1 ? "s" : "");
}

}  // namespace

std::string BearsText(const client::Roll& roll) {
  const std::size_t voters = roll.table.CountVoters();
  std::vector<NodeId> absent;
  for (const client::MemberState& state : roll.members) {
    if (state.member.votes() && !state.counts) {
      absent.push_back(state.member.id);
    }
  }
  const std::string all = std::to_string(voters) + (voters == 1 ? " voter" : " voters");
  if (absent.empty()) {
    return all + (voters == 1 ? " tolerates " : " tolerate ") +
           FailuresText(roll.CountSpare(), " failure");
  }
  const std::size_t serving = roll.CountServing();
  return "without " + text::NodesText(absent) + ", " + std::to_string(serving) + " of " + all +
         (serving < QuorumOf(voters)
              ? (serving == 1 ? " is not a majority" : " are not a majority")
              : " tolerate " + FailuresText(roll.CountSpare(), " further failure"));
}

std::string ChangeLine(const client::Roll& roll) {
  const std::string waits = roll.waits.empty() ? "" : " waits for " + roll.waits;
  if (!roll.table.open) {
    return waits.empty() ? "" : "the next change of the voters" + waits + "\n";
  }
  const FormerMember* const leaving = roll.table.Leaving();
  return "the change of slot " + text::CountText(roll.table.voters_changed) + " is open" +
         (waits.empty() ? "" : ": it" + waits) +
         (leaving == nullptr
              ? ""
              : "; node " + std::to_string(leaving->member.id) + " must keep running") +
         "\n";
}

std::string RollText(const client::Roll& roll) {
  std::vector<TableRow> rows = {
      {"node", "role", "address", "peer port", "version", "behind", "state"}};
  for (const client::MemberState& state : roll.members) {
    rows.push_back(MemberRow(state, roll.leader));
  }
  return TableText(rows) + ChangeLine(roll) +
         (roll.leader == 0 && roll.CountServing() >= QuorumOf(roll.table.CountVoters())
              ? "no node leads, so the state of the links is not known"
              : BearsText(roll)) +
         "\n";
}

text::Json RollJson(const client::Roll& roll) {
  text::Json json = {
      {"members", nullptr}, {"open_change", nullptr}, {"waits", nullptr}, {"bears", nullptr}};
  if (!roll.is_known) {
    return json;
  }
  json["members"] = text::Json::array();
  for (const client::MemberState& state : roll.members) {
    text::Json one = json::MemberJson(state.member);
    one["connected"] = state.connected;
    one["decided"] = state.decided ? text::Json(*state.decided) : text::Json(nullptr);
    one["behind"] = state.decided ? text::Json(state.behind) : text::Json(nullptr);
    one["speaks"] = state.speaks == 0 ? text::Json(nullptr) : text::Json(state.speaks);
    json["members"].push_back(std::move(one));
  }
  if (roll.table.open) {
    json["open_change"] = roll.table.voters_changed;
  }
  if (!roll.waits.empty()) {
    json["waits"] = roll.waits;
  }
  json["bears"] = roll.CountSpare();
  return json;
}

std::string DifferenceLines(const std::vector<client::NodeReport>& reports) {
  std::map<std::string, std::vector<NodeId>> sayers;
  for (const client::NodeReport& node : reports) {
    if (!node.report) {
      continue;
    }
    for (const std::string& sentence : node.report->differences) {
      sayers[sentence].push_back(node.node);
    }
  }
  std::string lines;
  for (const auto& [sentence, nodes] : sayers) {
    lines += text::NodesText(nodes) + ": " + sentence + "\n";
  }
  return lines;
}

std::string NonMemberLines(const std::vector<client::NodeReport>& others, const Members& table) {
  std::string lines;
  for (const client::NodeReport& node : others) {
    const FormerMember* const removal = table.RemovalOf(node.node);
    lines +=
        "node " + std::to_string(node.node) + " is running, but " +
        (removal == nullptr ? "is not a member"
                            : "was removed at slot " + text::CountText(removal->until) +
                                  (removal == table.Leaving() ? "" : ": it may be switched off")) +
        "\n";
  }
  return lines;
}

std::string MembersRecordText(const MembersRecord& record) {
  std::string words = "members:";
  const char* separator = " ";
  for (const Member& member : record.all) {
    words += separator + ("node " + std::to_string(member.id)) + " (" +
             std::string(NameOfRole(member.role)) + ") at " + ClientPlaceText(member.address);
    separator = ", ";
  }
  return words;
}

}  // namespace cairn::cli
