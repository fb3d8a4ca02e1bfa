#include "client/status_poll.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "client/link/outcome.h"
#include "client/link/wait_times.h"

namespace cairn::client {
namespace {

/// How long to wait for the status of a node whose connection makes no progress.
constexpr Micros kStatusTimeout = 1'000'000;
/// A shorter timeout for a node that refuses the connection, or that no other node can reach.
constexpr Micros kStatusConnectTimeout = 400'000;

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

using NodeReports = std::map<NodeId, NodeReport>;

/// Asks some nodes at once. Unless `awaits_others` is set, it waits only for members once any node
/// has reported.
class StatusRound final : public Task {
 public:
  StatusRound(Loop* loop, Micros timeout, const std::vector<NodeId>& nodes, bool awaits_others,
              Callback<NodeReports> done)
      : loop_(loop), timeout_(timeout), awaits_others_(awaits_others), done_(std::move(done)) {
    for (const NodeId node : nodes) {
      reports_[node] = {node, std::nullopt, "no answer"};
      unanswered_[node] = false;
    }
  }

  std::optional<Micros> Advance(Micros now) override {
    bool is_worth_waiting = false;
    for (auto& [node, is_sent] : unanswered_) {
      Link& link = loop_->links.at(node);
      is_sent = is_sent || loop_->Send(link, api::StatusCall{}, this).ok();
      // A slow name server delays all nodes alike, so don't count its time until a node replies.
      began_ = !has_report_ && link.IsResolving() ? now : began_;
      is_worth_waiting |= now < AwaitedUntil(link);
    }
    if (is_worth_waiting && now < deadline_) {
      return std::min(deadline_, now + kConnectionCheckInterval);
    }
    for (const auto& [node, is_sent] : unanswered_) {
      const Link& link = loop_->links.at(node);
      reports_[node].reason +=
          link.IsResolving() ? ": its host name is not resolved yet" : link.TriedAddresses();
    }
    done_(std::move(reports_));
    return std::nullopt;
  }

  void OnReply(Link& link, api::ClientReply& reply) override {
    if (unanswered_.erase(link.node()) > 0) {
      NodeReport& report = reports_[link.node()];
      HandleStatusReply(reply, link.CheckSender(reply), &report, &has_live_link_);
      has_report_ = has_report_ || report.report.has_value();
    }
  }

 private:
  Micros AwaitedUntil(Link& link) {
    const std::optional<KnownMembers>& members = loop_->view.members;
    if (!awaits_others_ && has_report_ && members && members->table.Find(link.node()) == nullptr) {
      return 0;
    }
    const std::optional<Micros> progress_at = link.ProgressAt();
    const bool is_likely = !has_report_ || has_live_link_[link.node()];
    const bool may_run = link.Connected() || progress_at > Micros{0} || (progress_at && is_likely);
    // A long timeout allows a long round trip, up to the idle time that closes a connection.
    const Micros step_timeout = std::clamp(timeout_ / 5, kStatusTimeout, 3 * kStatusTimeout);
    return may_run ? link.RetryAt(began_, is_likely ? step_timeout : kStatusTimeout)
                   : began_ + kStatusConnectTimeout;
  }

  Loop* const loop_;
  const Micros timeout_;
  const bool awaits_others_;
  const Callback<NodeReports> done_;
  Micros began_ = loop_->now();
  const Micros deadline_ = began_ + timeout_;
  NodeReports reports_;
  std::map<NodeId, bool> unanswered_;     // Whether the call to this node is sent.
  std::map<NodeId, bool> has_live_link_;  // Whether any node reports a live link to this peer.
  bool has_report_ = false;
};

/// Asks the members that are new or have moved, and tries the other address of those that failed to
/// report, or reported from an outdated address.
void PollRemaining(Loop* loop, Micros timeout, NodeReports reports, Callback<NodeReports> done) {
  // A node is asked again if the table has another address or key for it.
  const auto address_and_key = [](const Link& link) {
    return std::pair(config::NodeText(link.address()), link.address().key);
  };
  std::map<NodeId, std::pair<std::string, std::optional<keys::PublicKey>>> polled_address;
  for (const auto& [node, report] : reports) {
    polled_address[node] = address_and_key(loop->links.at(node));
  }
  loop->FollowMembers();
  std::vector<NodeId> ids;
  std::set<NodeId> switched;
  for (auto& [node, link] : loop->links) {
    const Member* const member =
        loop->view.members ? loop->view.members->table.Find(node) : nullptr;
    if (member == nullptr) {
      continue;
    }
    if (polled_address[node] != address_and_key(link)) {
      ids.push_back(node);
    } else if (const std::optional<api::StatusReport>& first = reports.at(node).report;
               (!first || RunsAtOtherAddress(*first, *member)) && link.TryOtherAddress()) {
      ids.push_back(node);
      switched.insert(node);
    }
  }
  auto merge = [loop, switched, reports = std::move(reports),
                done = std::move(done)](NodeReports second) mutable {
    for (auto& [node, report] : second) {
      if (report.report || !switched.contains(node)) {
        reports[node] = std::move(report);
      } else {
        loop->links.at(node).TryOtherAddress();
      }
    }
    loop->FollowMembers();
    done(std::move(reports));
  };
  loop->Start(std::make_unique<StatusRound>(loop, timeout, ids, true, std::move(merge)));
}

}  // namespace

void StartStatusPoll(Loop* loop, Micros timeout, bool with_others,
                     Callback<std::vector<NodeReport>> done) {
  loop->FollowMembers();
  std::vector<NodeId> ids;
  for (const auto& [node, link] : loop->links) {
    // The known member table may be outdated, so always poll the nodes of the cluster file too.
    if (link.is_member() || loop->cluster().Find(node) != nullptr) {
      ids.push_back(node);
    }
  }
  const auto list = [loop, with_others, done = std::move(done)](NodeReports by_node) {
    std::vector<NodeReport> reports;
    for (const auto& [node, link] : loop->links) {
      if (link.is_member() || (with_others && loop->cluster().Find(node) != nullptr)) {
        reports.push_back(
            std::move(by_node.try_emplace(node, NodeReport{node, std::nullopt, "not asked yet"})
                          .first->second));
      }
    }
    done(std::move(reports));
  };
  loop->Start(std::make_unique<StatusRound>(
      loop, timeout, ids, with_others,
      [=](NodeReports first) { PollRemaining(loop, timeout, std::move(first), list); }));
}

}  // namespace cairn::client
