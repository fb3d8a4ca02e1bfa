#include "client/status_poll.h"

#include <algorithm>
#include <set>
#include <utility>

namespace cairn::client {
namespace {

/// How long to wait for the status of a node whose connection makes no progress.
constexpr Micros kStatusTimeout = 1'000'000;
/// A shorter timeout for a node that refuses the connection, or that no other node can reach.
constexpr Micros kStatusConnectTimeout = 400'000;
/// How long to wait for one node's reply before checking the next node.
constexpr Micros kStatusReceiveTimeout = 2'000;

void HandleStatusReply(const api::ClientReply& reply, const Status& sender, NodeReport* report,
                       std::map<NodeId, bool>* has_live_link) {
  if (!sender.ok()) {
    report->reason = sender.message();
    report->refused = sender.code();
  } else if (const auto* status = std::get_if<api::StatusReport>(&reply.body)) {
    report->report = *status;
    for (const api::LinkStatus& link : status->links) {
      (*has_live_link)[link.peer] |= link.state == api::LinkState::kUp;
    }
  } else if (const auto* answer = std::get_if<api::Answer>(&reply.body)) {
    report->reason = answer->message;
    report->refused = IsPermanentRefusal(RefusalStatus(*answer)) ? answer->code : Code::kOk;
    report->is_starting = answer->code == Code::kUnavailable;
  }
}

}  // namespace

std::vector<NodeReport> StatusPoll::Run(bool with_others) {
  UpdateLinks(environment_, view_, links_);
  std::vector<NodeId> ids;
  for (const auto& [node, link] : *links_) {
    // The known member table may be outdated, so always poll the nodes of the cluster file too.
    if (link.is_member() || view_->cluster_file->Find(node) != nullptr) {
      ids.push_back(node);
    }
  }
  std::map<NodeId, NodeReport> by_node;
  for (NodeReport& report : Collect(ids, with_others)) {
    const NodeId node = report.node;
    by_node[node] = std::move(report);
  }
  PollRemaining(&by_node);
  std::vector<NodeReport> reports;
  for (const auto& [node, link] : *links_) {
    if (link.is_member() || (with_others && view_->cluster_file->Find(node) != nullptr)) {
      const auto found = by_node.find(node);
      reports.push_back(found != by_node.end() ? std::move(found->second)
                                               : NodeReport{node, std::nullopt, "not asked yet"});
    }
  }
  return reports;
}

void StatusPoll::PollRemaining(std::map<NodeId, NodeReport>* reports) {
  // A node is asked again if the table has another address or key for it.
  const auto address_and_key = [](const Link& link) {
    return std::pair(config::NodeText(link.address()), link.address().key);
  };
  std::map<NodeId, std::pair<std::string, std::optional<keys::PublicKey>>> polled_address;
  for (const auto& [node, report] : *reports) {
    polled_address[node] = address_and_key(links_->at(node));
  }
  UpdateLinks(environment_, view_, links_);
  std::vector<NodeId> ids;
  std::set<NodeId> switched;
  for (auto& [node, link] : *links_) {
    const Member* const member = view_->members ? view_->members->table.Find(node) : nullptr;
    if (member == nullptr) {
      continue;
    }
    if (polled_address[node] != address_and_key(link)) {
      ids.push_back(node);
    } else if (const std::optional<api::StatusReport>& first = reports->at(node).report;
               (!first || RunsAtOtherAddress(*first, *member)) && link.TryOtherAddress()) {
      ids.push_back(node);
      switched.insert(node);
    }
  }
  for (NodeReport& report : Collect(ids, true)) {
    const NodeId node = report.node;
    if (report.report || !switched.contains(node)) {
      (*reports)[node] = std::move(report);
    } else {
      links_->at(node).TryOtherAddress();
    }
  }
  UpdateLinks(environment_, view_, links_);
}

std::vector<NodeReport> StatusPoll::Collect(const std::vector<NodeId>& ids, bool awaits_others) {
  std::vector<NodeReport> reports;
  reports.reserve(ids.size());
  for (const NodeId node : ids) {
    reports.push_back({node, std::nullopt, "no answer"});
  }
  const Micros deadline = environment_->now() + timeout_;
  Micros began = environment_->now();
  std::map<NodeId, std::uint64_t> sent;
  std::set<NodeId> answered;
  std::map<NodeId, bool> has_live_link;  // Whether any node reports a live link to this peer.
  bool has_report = false;
  // A long timeout allows a long round trip, up to the idle time that closes a connection.
  const Micros step_timeout = std::clamp(timeout_ / 5, kStatusTimeout, 3 * kStatusTimeout);
  for (bool worth_waiting = true; worth_waiting && environment_->now() < deadline;) {
    worth_waiting = false;
    for (NodeReport& report : reports) {
      Link& link = links_->at(report.node);
      if (answered.count(report.node) > 0) {
        continue;
      }
      if (sent.count(report.node) == 0) {
        if (const Result<std::uint64_t> id = link.Send(api::StatusCall{}); id.ok()) {
          sent[report.node] = id.value();
        }
      }
      // A slow name server delays all nodes alike, so don't count its time until a node replies.
      if (!has_report && link.IsResolving()) {
        began = environment_->now();
      }
      const std::optional<api::ClientReply> reply =
          link.Receive(std::min(deadline, environment_->now() + kStatusReceiveTimeout));
      const auto id = sent.find(report.node);
      if (reply && id != sent.end() && (id->second == reply->id || reply->id == 0)) {
        HandleStatusReply(*reply, link.CheckSender(*reply), &report, &has_live_link);
        answered.insert(report.node);
        has_report = has_report || report.report.has_value();
      } else if (awaits_others || !has_report || !view_->members ||
                 view_->members->table.Find(report.node) != nullptr) {
        const std::optional<Micros> progress_at = link.ProgressAt();
        const bool likely = !has_report || has_live_link[report.node];
        const bool may_run = link.Connected() || progress_at > Micros{0} || (progress_at && likely);
        const Micros retry_at = link.RetryAt(began, likely ? step_timeout : kStatusTimeout);
        worth_waiting |= environment_->now() < (may_run ? retry_at : began + kStatusConnectTimeout);
      }
    }
  }
  for (NodeReport& report : reports) {
    if (const Link& link = links_->at(report.node); !answered.contains(report.node)) {
      report.reason +=
          link.IsResolving() ? ": its host name is not resolved yet" : link.TriedAddresses();
    }
  }
  return reports;
}

}  // namespace cairn::client
