#include "health/summary.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "api/readiness.h"
#include "base/text/text.h"
#include "client/catch_up_blocker.h"

namespace cairn::health {
namespace {

using api::ReplicaStatus;

const ReplicaStatus* Find(const std::vector<client::NodeReport>& reports, NodeId node) {
  const api::StatusReport* const report = client::FindReport(reports, node);
  return report == nullptr ? nullptr : &report->replica;
}

bool IsStarting(const std::vector<client::NodeReport>& reports, NodeId node) {
  const auto found = std::ranges::find(reports, node, &client::NodeReport::node);
  return found != reports.end() && found->is_starting;
}

bool HasRefused(const std::vector<client::NodeReport>& reports, NodeId node) {
  const auto found = std::ranges::find(reports, node, &client::NodeReport::node);
  return found != reports.end() && found->refused != Code::kOk;
}

/// Which voters answer, and which do not.
struct Attendance {
  Attendance(const std::vector<client::NodeReport>& reports, const Members& table)
      : total(table.CountVoters()), all_vote(total == table.entries.size()) {
    for (const Member& member : table.entries) {
      if (!member.is_voter()) {
        continue;
      }
      const ReplicaStatus* const found = Find(reports, member.id);
      if (found == nullptr) {
        (IsStarting(reports, member.id)   ? starting
         : HasRefused(reports, member.id) ? refusing
                                          : silent)
            .push_back(member.id);
        continue;
      }
      const ReplicaStatus& status = *found;
      (status.role == api::NodeRole::kLearner ? learners : voters).push_back(member.id);
      if (client::FindReport(reports, member.id)->coded_notes.contains(api::NoteCode::kLostFiles)) {
        lost_files.push_back(member.id);
      } else if (status.role == api::NodeRole::kLearner || status.role == api::NodeRole::kForming) {
        without_vote.push_back(member.id);
      }
      forming = forming || status.role == api::NodeRole::kForming;
      has_chain = has_chain || status.decided > 0;
      // A learner can't say why there is no leader.
      if (newest == nullptr || Rank(*newest) < Rank(status)) {
        newest = &status;
      }
    }
  }
  static std::pair<bool, Ballot> Rank(const ReplicaStatus& status) {
    return std::pair(status.role != api::NodeRole::kLearner, status.ballot);
  }
  [[nodiscard]] std::size_t answering() const { return total - silent.size() - refusing.size(); }
  [[nodiscard]] std::string Count() const {
    return std::to_string(answering()) + " of " + std::to_string(total) +
           (all_vote ? " node" : " voter") + (total == 1 ? " answers" : "s answer");
  }

  std::size_t total;
  bool all_vote;
  std::vector<NodeId> silent;
  std::vector<NodeId> refusing;  // those that belong to another cluster or reject this client
  std::vector<NodeId> starting;  // those that answer without a status
  std::vector<NodeId> learners;  // those that have lost their vote
  std::vector<NodeId> voters;
  std::vector<NodeId> without_vote;  // the learners, and those that have no block yet
  std::vector<NodeId> lost_files;
  const ReplicaStatus* newest = nullptr;
  bool forming = false;
  bool has_chain = false;  // some node has a decided block
};

/// For the case that so many nodes have forgotten the chain that the others are no majority (R7).
std::string TooManyForgot(const Attendance& there) {
  const std::size_t quorum = QuorumOf(there.total);
  const bool one = there.learners.size() == 1;
  std::string words = "no majority that knows the chain: " + text::NodesText(there.learners) +
                      (one ? " has lost its data" : " have lost their data") + " and can't vote";
  words += "; " + std::to_string(there.voters.size()) +
           (there.voters.size() == 1 ? " other answers, " : " others answer, ") +
           std::to_string(quorum) + (quorum == 1 ? " is needed" : " are needed");
  if (there.total - there.learners.size() < quorum) {
    words +=
        ". If none of their older directories can be found, an operator must step in: "
        "stop all nodes and run `cairn recover` on the directories of " +
        (there.voters.empty() ? "the nodes with the most data" : text::NodesText(there.voters));
  }
  return words;
}

/// Nodes that answer, but that the others ignore because the chain has replaced them, or their era is over.
std::vector<NodeId> NotHeeded(const std::vector<client::NodeReport>& reports) {
  std::set<NodeId> nodes;
  for (const client::NodeReport& report : reports) {
    for (const api::LinkStatus& link :
         report.report ? report.report->links : std::vector<api::LinkStatus>()) {
      // Both ends of a link say "other era". The end that has a majority counts.
      const bool is_old =
          link.state == api::LinkState::kReplaced ||
          (link.state == api::LinkState::kOtherEra && report.report->replica.quorum);
      if (is_old && Find(reports, link.peer) != nullptr) {
        nodes.insert(link.peer);
      }
    }
  }
  return {nodes.begin(), nodes.end()};
}

/// The members that count in no quorum.
std::string WithoutVoteText(const std::vector<client::NodeReport>& reports, const Members& table) {
  std::string words;
  for (const Member& member : table.entries) {
    if (!member.is_voter()) {
      words += "; node " + std::to_string(member.id) +
               (member.role == MemberRole::kJoining ? " is joining" : " is a learner") +
               (Find(reports, member.id) == nullptr && !IsStarting(reports, member.id)
                    ? " and does not answer"
                    : "");
    }
  }
  return words;
}

std::string Sentence(const std::vector<client::NodeReport>& reports, const Members& table,
                     NodeId leader) {
  const Attendance there(reports, table);
  const std::size_t quorum = QuorumOf(there.total);
  std::string words;
  if (leader != 0) {
    words = "node " + std::to_string(leader) + " leads; " + there.Count();
  } else if (!there.lost_files.empty()) {
    words = "no leader, and nodes have lost files: keep them running until you have a backup";
  } else if (there.answering() == 0 && !there.refusing.empty()) {
    words = "no node reports its status";
  } else if (there.forming && there.newest->tip == 0 && !there.has_chain) {
    words = (there.voters.size() < quorum ? "no blocks found; if the cluster is forming, it"
                                          : "the cluster is forming, which") +
            (" needs all of its nodes to be up: " + there.Count());
    for (const client::NodeReport& node : reports) {
      if (node.report && node.report->replica.full) {
        words += "; " + client::DescribeFullDisk(*node.report);
      }
    }
  } else if (const std::size_t started = there.answering() - there.starting.size();
             started < quorum) {
    words = "no majority: " + there.Count() +
            (there.starting.empty() ? "" : ", of which " + std::to_string(started) + " can serve") +
            "; " + std::to_string(quorum) + (quorum == 1 ? " is needed" : " are needed");
  } else if (there.voters.size() < quorum) {
    words = TooManyForgot(there);
  } else {
    words = "no leader, though " + there.Count();
    if (!there.newest->words.empty()) {
      words += "; node " + std::to_string(there.newest->node) + " reports: " + there.newest->words;
    }
  }
  if (!there.silent.empty() && there.silent.size() < there.total) {
    words += "; no answer from " + text::NodesText(there.silent);
  }
  if (!there.refusing.empty()) {
    words += "; from another cluster, or rejecting this client: " + text::NodesText(there.refusing);
  }
  if (!there.starting.empty()) {
    words += "; still starting: " + text::NodesText(there.starting);
  }
  if (const std::vector<NodeId> old = NotHeeded(reports); !old.empty()) {
    words += "; from an old cluster or disk, and ignored by the others: " + text::NodesText(old);
  }
  if (leader != 0 && !there.without_vote.empty()) {
    words += "; no vote yet: " + text::NodesText(there.without_vote);
  }
  if (leader != 0 && !there.lost_files.empty()) {
    words += "; files lost at " + text::NodesText(there.lost_files);
  }
  return words + WithoutVoteText(reports, table);
}

void WarnOfDifference(const ReplicaStatus& a, const ReplicaStatus& b, Summary* summary) {
  if (a.tip != b.tip || a.tip_hash == b.tip_hash) {
    return;
  }
  const std::string nodes = "nodes " + std::to_string(a.node) + " and " + std::to_string(b.node);
  const std::string slot = std::to_string(a.tip);
  if (a.decided >= a.tip && b.decided >= b.tip) {
    summary->warnings.push_back(
        "DISAGREEMENT: " + nodes + " both say that slot " + slot +
        " is decided, with different blocks. This must never happen: stop them and run "
        "`cairn verify` on their directories.");
    summary->problem = Status::Integrity(summary->warnings.back());
  } else {
    summary->warnings.push_back("DIFFERENT TIPS: " + nodes + " have different blocks at slot " +
                                slot +
                                "; at least one is not decided, and the leader replaces it.");
  }
}

/// Fails the summary if the node has lost files, or another node's state, history or chain differs.
void CheckDivergence(const api::StatusReport& report, Summary* summary) {
  for (const auto& [code, note] : report.coded_notes) {
    if (code == api::NoteCode::kDivergence || code == api::NoteCode::kStatesDiffer ||
        code == api::NoteCode::kUserClash || code == api::NoteCode::kLostFiles) {
      summary->problem = Status::Integrity(note);
    }
  }
  if (const auto link =
          std::ranges::find(report.links, api::LinkState::kForked, &api::LinkStatus::state);
      link != report.links.end()) {
    const std::string warning =
        "DIFFERENT CHAINS: " + text::NodesText(std::set{report.replica.node, link->peer}) +
        " have different chains, as after a return to old copies of data directories. Keep the "
        "directories, and start the nodes whose chain you give up with empty ones.";
    if (std::ranges::find(summary->warnings, warning) == summary->warnings.end()) {
      summary->warnings.push_back(warning);
    }
    summary->problem = Status::Integrity(warning);
  }
}

/// Fails the summary if the cluster has a leader, but no node is ready.
void RequireReadyNode(const std::vector<client::NodeReport>& reports, Summary* summary) {
  std::string problem;
  for (const client::NodeReport& node : reports) {
    const std::string why = node.report ? api::WhyNotReady(*node.report) : "";
    if (node.report && why.empty()) {
      return;
    }
    if (node.report && (problem.empty() || node.node == summary->leader)) {
      problem = "NO NODE IS READY: node " + std::to_string(node.node) + " reports: " + why + ".";
    }
  }
  if (summary->problem.ok()) {
    summary->warnings.push_back(problem);
    summary->problem = Status::Unavailable(problem);
  }
}

/// Warns if a node of another cluster, made from the same file, answers at an address of this one.
void CompareClusters(const std::vector<client::NodeReport>& reports, Summary* summary) {
  const client::NodeReport* first = nullptr;
  for (const client::NodeReport& report : reports) {
    if (!report.report || !report.report->formed) {
      continue;
    }
    if (first == nullptr) {
      first = &report;
      summary->formed = report.report->formed;
    } else if (*report.report->formed != *first->report->formed) {
      summary->formed.reset();
      summary->warnings.push_back(
          "TWO CLUSTERS: what answers as node " + std::to_string(first->node) +
          " has the block 1 " + first->report->formed->Hex() + ", what answers as node " +
          std::to_string(report.node) + " has " + report.report->formed->Hex() +
          ": compare the addresses in the cluster file.");
      summary->problem = Status::Integrity(summary->warnings.back());
    }
  }
}

/// Reports a member that has lost its directory and tries to form a cluster of other nodes than the founders.
/// It has another genesis block, so it never rejoins by itself.
void CompareFounders(const std::vector<client::NodeReport>& reports, Summary* summary) {
  for (const Member& member : summary->roll.table.entries) {
    const std::string why = client::FindRejoinBlocker(reports, summary->roll, member.id);
    if (why.empty()) {
      continue;
    }
    summary->warnings.push_back("CAN'T REJOIN: " + why + ".");
    if (summary->problem.ok()) {
      summary->problem = Status::Usage(summary->warnings.back());
    }
  }
}

void CompareEras(const std::vector<client::NodeReport>& reports, Summary* summary) {
  std::map<Hash, std::vector<NodeId>> eras;
  for (const client::NodeReport& report : reports) {
    if (report.report && report.report->replica.tip > 0) {
      eras[report.report->era].push_back(report.node);
    }
  }
  if (eras.size() < 2) {
    return;
  }
  std::string words = "DIFFERENT ERAS: ";
  for (const auto& [era, nodes] : eras) {
    words += text::NodesText(nodes) +
             (era.IsZero() ? " of the first era; " : " of era " + era.Hex() + "; ");
  }
  summary->warnings.push_back(
      words +
      "they refuse each other. Stop those that run on directories from before the last `cairn "
      "restore` or `cairn recover`.");
  summary->problem = Status::Integrity(summary->warnings.back());
}

void CompareClients(const std::vector<client::NodeReport>& reports, Summary* summary) {
  std::map<Hash, std::vector<NodeId>> lists;
  for (const client::NodeReport& report : reports) {
    if (report.report && !report.report->clients.IsZero() && report.report->replica.removed == 0) {
      lists[report.report->clients].push_back(report.node);
    }
  }
  if (lists.size() < 2) {
    return;
  }
  std::set<std::string> groups;
  for (const auto& [digest, nodes] : lists) {
    groups.insert(text::NodesText(nodes));
  }
  std::string words = "DIFFERENT CLIENTS: the [[client]] tables differ between these groups: ";
  for (const std::string& group : groups) {
    words += group + (&group == &*groups.rbegin() ? ". " : "; ");
  }
  summary->warnings.push_back(
      words + "Copy the same cluster file to every node, and run `cairn keys reload`.");
  summary->problem = Status::Integrity(summary->warnings.back());
}

void CompareVersions(const std::vector<client::NodeReport>& reports, Summary* summary) {
  ClusterVersion newest = 0;
  for (const client::NodeReport& report : reports) {
    if (report.report && report.report->replica.applied > 0) {
      summary->version = std::max(summary->version, report.report->replica.version);
      newest = std::max(newest, report.report->replica.speaks);
    }
  }
  if (summary->version == 0) {
    return;
  }
  std::vector<NodeId> able;
  std::vector<NodeId> outdated;
  for (const client::NodeReport& report : reports) {
    if (report.report && report.report->replica.speaks >= newest) {
      able.push_back(report.node);
    } else if (report.report && report.report->replica.speaks < summary->version) {
      outdated.push_back(report.node);
    }
  }
  std::string& words = summary->version_words;
  words = "cluster version " + std::to_string(summary->version);
  const std::string can_run = " can run " + std::to_string(newest);
  if (newest > summary->version && able.size() < reports.size()) {
    words += "; only " + text::NodesText(able) + can_run + " so far";
  } else if (newest > summary->version) {
    words += (able.size() == 1 ? "; its node" : "; all " + std::to_string(able.size()) + " nodes") +
             can_run + ": cairn upgrade";
  }
  for (const NodeId node : outdated) {
    summary->warnings.push_back("TOO OLD: the release of node " + std::to_string(node) +
                                " does not support cluster version " +
                                std::to_string(summary->version) +
                                ", so that node takes no block: start it with the new release.");
  }
}

std::string FailuresText(std::size_t count, const std::string& kind) {
  return (count == 0 ? "no" : std::to_string(count)) + kind + (count > 1 ? "s" : "");
}

}  // namespace

Summary Summarize(const std::vector<client::NodeReport>& reports) {
  Summary summary;
  summary.roll = client::BuildMembershipView(reports);
  summary.leader = summary.roll.leader;
  summary.quorum = summary.leader != 0;
  summary.words = Sentence(reports, summary.roll.table, summary.leader);
  const auto refused = std::ranges::find_if(
      reports, [](const client::NodeReport& one) { return one.refused != Code::kOk; });
  summary.problem = refused != reports.end() ? Status(refused->refused, refused->reason)
                    : summary.quorum         ? Status::Ok()
                                             : Status::Unavailable(summary.words);
  RequireReadyNode(reports, &summary);
  CompareClusters(reports, &summary);
  CompareFounders(reports, &summary);
  CompareEras(reports, &summary);
  CompareClients(reports, &summary);
  CompareVersions(reports, &summary);
  for (const client::NodeReport& report : reports) {
    if (report.report && summary.cluster_key.empty()) {
      summary.cluster_key = report.report->cluster_key;
    }
    if (report.report) {
      CheckDivergence(*report.report, &summary);
    }
  }
  for (std::size_t i = 0; i < reports.size(); ++i) {
    for (std::size_t j = i + 1; j < reports.size(); ++j) {
      if (reports[i].report && reports[j].report &&
          reports[i].report->era == reports[j].report->era) {
        WarnOfDifference(reports[i].report->replica, reports[j].report->replica, &summary);
      }
    }
  }
  return summary;
}

std::string FaultToleranceText(const client::MembershipView& membership) {
  const std::size_t voters = membership.table.CountVoters();
  std::vector<NodeId> absent;
  for (const client::MemberState& state : membership.members) {
    if (state.member.is_voter() && !state.is_active_voter) {
      absent.push_back(state.member.id);
    }
  }
  const std::string voters_text = std::to_string(voters) + (voters == 1 ? " voter" : " voters");
  if (absent.empty()) {
    return voters_text + (voters == 1 ? " tolerates " : " tolerate ") +
           FailuresText(membership.CountTolerableFailures(), " failure");
  }
  const std::size_t serving = membership.CountActiveVoters();
  return "without " + text::NodesText(absent) + ", " + std::to_string(serving) + " of " +
         voters_text +
         (serving < QuorumOf(voters)
              ? (serving == 1 ? " is not a majority" : " are not a majority")
              : " tolerate " +
                    FailuresText(membership.CountTolerableFailures(), " further failure"));
}

}  // namespace cairn::health
